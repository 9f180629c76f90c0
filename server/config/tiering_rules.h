// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_change.h"

// Kafka's rules for the configs of a tiered topic (KIP-405, KIP-950). Pure.
namespace gneiss::server {

// remote.log.storage.system.enable
bool HasTieredStorage(const BrokerConfig& broker);

// Whether a topic with these configs of its own has remote.storage.enable=true.
bool WantsTiering(const ConfigMap& configs);

// `before` is empty for a new topic. REQUIRES: each single value is valid.
ConfigResult<void> CheckTiering(const ConfigMap& before, const ConfigMap& after,
                                const BrokerConfig& broker);

}  // namespace gneiss::server
