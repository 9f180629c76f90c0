// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "server/net/dispatch/api_table.h"

namespace gneiss::server {

// The APIs of the controller listeners, by rising key.
std::span<const ServedApi> ControllerApis();

}  // namespace gneiss::server
