// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "server/metadata/metadata_image.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

// The partition as broker 1 leads it, with a copy on broker 2 and min.insync.replicas=2.
inline PartitionPtr WithInSync(const Partition& partition, std::vector<BrokerId> isr) {
  PartitionImage image;
  image.replicas = {BrokerId(1), BrokerId(2)};
  image.isr = std::move(isr);
  image.leader_epoch = partition.leader_epoch;
  Partition replicated = partition;
  replicated.replicas = ReplicaSet::Create({.tp = partition.tp,
                                            .topic_id = {},
                                            .log = partition.log,
                                            .terms = {.self = BrokerId(1)},
                                            .propose = [](const auto&) {}},
                                           image, 2, TimePoint());
  return std::make_shared<const Partition>(std::move(replicated));
}

}  // namespace gneiss::server
