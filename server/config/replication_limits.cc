// SPDX-License-Identifier: Apache-2.0
#include "server/config/replication_limits.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>

#include "protocol/base/process_limits.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"

namespace gneiss::server {
namespace {

double RateOf(const std::optional<std::string>& setting) {
  return setting ? ConfigDouble(*setting) : std::numeric_limits<double>::infinity();
}

}  // namespace

int DefaultReplicaFetchers() { return std::clamp(static_cast<int>(UsableCores()) / 8, 1, 8); }

ReplicationLimits ReplicationLimitsOf(const BrokerConfig& config, const MetadataImage& image) {
  const auto rate = [&](const char* name) {
    return RateOf(BrokerSettingIfGiven(config, image, name));
  };
  const auto fetchers = BrokerSettingIfGiven(config, image, "num.replica.fetchers");
  return {.leader_rate = rate("leader.replication.throttled.rate"),
          .follower_rate = rate("follower.replication.throttled.rate"),
          .links_per_leader =
              fetchers ? static_cast<int>(ConfigInteger(*fetchers)) : DefaultReplicaFetchers()};
}

}  // namespace gneiss::server
