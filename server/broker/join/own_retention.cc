// SPDX-License-Identifier: Apache-2.0
#include "server/broker/join/own_retention.h"

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/base/text.h"
#include "server/config/effective_config.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kDeciding[] = {"cleanup.policy", "retention.bytes", "retention.ms"};

}  // namespace

ConfigMap OwnRetention(const BrokerConfig& config, const MetadataImage& alone,
                       const MetadataImage& cluster) {
  BrokerConfig before = config;  // but for its number
  if (!alone.brokers().empty()) before.node_id = alone.brokers().begin()->first;
  const std::vector<ConfigEntry> here = DescribeTopicConfigs(before, alone, {});
  const std::vector<ConfigEntry> there = DescribeTopicConfigs(config, cluster, {});
  ConfigMap own;
  for (std::size_t i = 0; i < here.size(); ++i) {
    if (!IsAmong(kDeciding, here[i].name) || here[i].value == there[i].value) continue;
    own[here[i].name] = here[i].value.value_or("");
  }
  return own;
}

}  // namespace gneiss::server
