// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_schema.h"

namespace gneiss::server {

inline constexpr char kRegistryCompatibilityKey[] = "schema.registry.compatibility.level";
inline constexpr char kRegistryListenersKey[] = "schema.registry.listeners";
inline constexpr char kRegistryTopicKey[] = "schema.registry.topic";
inline constexpr char kRegistryReplicationFactorKey[] = "schema.registry.topic.replication.factor";

// Sorted by name.
inline constexpr ConfigKey kRegistryKeys[] = {
    {kRegistryCompatibilityKey, ConfigType::kString, "BACKWARD",
     "NONE|BACKWARD|BACKWARD_TRANSITIVE|FORWARD|FORWARD_TRANSITIVE|FULL|FULL_TRANSITIVE", !kDynamic,
     "", "Compatibility level where the registry's own config sets none"},
    {kRegistryListenersKey, ConfigType::kList, "", "", !kDynamic, "",
     "Where the Schema Registry is served, as http://host:port or https://host:port; empty: off"},
    {kRegistryTopicKey, ConfigType::kString, "_schemas", "", !kDynamic, "",
     "The topic that stores the schemas"},
    {kRegistryReplicationFactorKey, ConfigType::kShort, "3", "1..", !kDynamic, "",
     "Replication factor of that topic when it is created; at most the number of brokers"},
};

}  // namespace gneiss::server
