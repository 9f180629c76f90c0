// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// What of replication may change while the broker runs.
struct ReplicationLimits {
  // Bytes per second, infinite where nothing is set.
  double leader_rate = 0;    // leader.replication.throttled.rate
  double follower_rate = 0;  // follower.replication.throttled.rate
  int links_per_leader = 1;  // num.replica.fetchers
};
ReplicationLimits ReplicationLimitsOf(const BrokerConfig& config, const MetadataImage& image);
int DefaultReplicaFetchers();  // by the cores

}  // namespace gneiss::server
