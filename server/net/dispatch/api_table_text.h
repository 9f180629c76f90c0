// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "server/net/dispatch/api_table.h"

namespace gneiss::server {

// Kafka's APIs as they are served, as a table in Markdown for docs/protocol-support.md.
std::string ApiTableText(std::span<const ServedApi> apis);

}  // namespace gneiss::server
