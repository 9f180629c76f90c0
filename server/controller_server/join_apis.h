// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "server/net/dispatch/api_table.h"

namespace gneiss::server {

// The APIs of a JoinListener, by rising key, with the permissions that a controller requires.
std::span<const ServedApi> JoinApis();

}  // namespace gneiss::server
