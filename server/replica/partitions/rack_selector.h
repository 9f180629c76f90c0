// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/broker_config.h"
#include "server/config/setting_hints.h"

namespace gneiss::server {

// Whether leaders send consumers to a replica in their own rack.
inline bool SelectsReplicasByRack(const BrokerConfig& config) {
  const auto selector = config.static_values.find("replica.selector.class");
  return selector != config.static_values.end() && selector->second == kRackAwareSelector;
}

}  // namespace gneiss::server
