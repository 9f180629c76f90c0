// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "server/config/config_schema.h"
#include "server/tools/client_config.h"

namespace gneiss::tools {

using ClientKeys = std::map<std::string, server::ConfigKey>;

// The settings of Kafka 4.4's Java client, except the serializers, which the tools choose.
ClientKeys ClientKeysOf(ClientKind kind);

}  // namespace gneiss::tools
