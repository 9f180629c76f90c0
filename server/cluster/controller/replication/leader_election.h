// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/cluster/controller/replication/partition_change.h"

namespace gneiss::server {

struct ElectedLeader {
  BrokerId leader = kNoBrokerId;
  bool is_unclean = false;  // from neither the ISR nor the ELR
};

// The leader for the target state of a change. Threads: any.
ElectedLeader ElectLeader(const PartitionChange& change);

// Whether the broker takes part in unclean recovery. One that is not registered is assumed to: it
// may be restarting, and may have the longest log.
bool SupportsUncleanRecovery(const MetadataImage& image, BrokerId broker);

// Whether the longest log is elected for the partition. Its last known ELR is then that of KIP-966,
// the replicas that have left the ISR or the ELR by an unclean shutdown. Otherwise it is the last
// leader, as in Kafka.
bool UsesUncleanRecovery(const MetadataImage& image, const PartitionImage& partition);

}  // namespace gneiss::server
