// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>

#include "protocol/endpoint_types.h"
#include "protocol/messages/describe_cluster.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The brokers that are in no ISR, and have no replica of an offline partition. It names no topic.
// REQUIRES: the client has Alter on the cluster, with which it may unregister any broker.
inline protocol::DescribeClusterResponse DescribeRemovableBrokers(const MetadataImage& image) {
  std::set<BrokerId> needed;
  for (const auto& [name, topic] : image.topics()) {
    for (const PartitionImage& partition : topic->partitions) {
      const auto& ids = partition.leader < BrokerId(0) ? partition.replicas : partition.isr;
      needed.insert(ids.begin(), ids.end());
    }
  }
  protocol::DescribeClusterResponse response;
  response.endpoint_type = protocol::kRemovableBrokerEndpoints;
  for (const auto& [id, broker] : image.brokers()) {
    if (!needed.contains(id)) response.brokers.emplace_back().broker_id = id.value();
  }
  return response;
}

}  // namespace gneiss::server
