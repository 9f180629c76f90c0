// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/tools/cluster.h"

namespace gneiss::tools {

// The kinds of things that have a configuration, by their numbers on the wire.
enum class ConfigKind : std::int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32,
};

// Where a value comes from, likewise.
enum class ConfigSource : std::int8_t {
  kUnknown = 0,
  kTopic = 1,
  kBroker = 2,
  kDefaultBroker = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kBrokerLogger = 6,
  kClientMetrics = 7,
  kGroup = 8,
};
std::string_view ToString(ConfigSource source);  // "DYNAMIC_TOPIC_CONFIG"

using ConfigEntry = protocol::DescribeConfigsResponse::DescribeConfigsResourceResult;
using ConfigChange = protocol::IncrementalAlterConfigsRequest::AlterableConfig;

ConfigChange ConfigToSet(const std::string& name, const std::string& value);
ConfigChange ConfigToDelete(const std::string& name);

enum class Synonyms { kWithout, kWith };

// The values of one thing, in the broker's order; throws if it has none. An empty name of a broker
// stands for what all brokers share.
std::vector<ConfigEntry> DescribeConfig(Cluster& cluster, ConfigKind kind, const std::string& name,
                                        Synonyms synonyms);

// The values of `keys` for those `topics` that exist.
std::map<std::string, Settings> DescribeTopicConfigs(Cluster& cluster,
                                                     const std::vector<std::string>& topics,
                                                     const std::vector<std::string>& keys);

void AlterConfig(Cluster& cluster, ConfigKind kind, const std::string& name,
                 std::vector<ConfigChange> changes);

// In one request. A topic that does not exist is no error.
void AlterTopicConfigs(Cluster& cluster,
                       const std::map<std::string, std::vector<ConfigChange>>& changes);

// The names of all topics, or of the client metrics or groups that have a configuration.
std::vector<std::string> ListConfigured(Cluster& cluster, ConfigKind kind);

}  // namespace gneiss::tools
