// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config_parser.h"
#include "server/config/properties.h"

namespace gneiss::server {

// Reads what the broker listens on and what it tells clients, and checks what other settings say of
// listeners. Those of a controller are left out, with a warning.
Status ReadListeners(const Properties& properties, ParsedBrokerConfig& parsed);
// The same for those of controller.listener.names. REQUIRES: ReadListeners has succeeded.
Status ReadControllerListeners(const Properties& properties, ControllerConfig& controller);

// As the setting `listeners` has them.
std::string ListenersText(const std::vector<ListenerConfig>& listeners);

}  // namespace gneiss::server
