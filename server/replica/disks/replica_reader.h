// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/disk_health.h"
#include "server/cluster/member/peer_calls.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// Reads another broker's replica, leader or follower, with a Fetch that does not count as
// replication. Java brokers serve it too. It needs Read on the topic. Blocks.
Result<engine::ReplicaBatches> ReadReplica(PeerCalls& peers, BrokerId replica,
                                           const PartitionPtr& partition, Offset from,
                                           bool read_committed);

// Whether that replica returns all batches from this one's local log start offset up to its own
// high watermark.
Status ReadWholeReplica(PeerCalls& peers, BrokerId replica, const PartitionPtr& partition);

}  // namespace gneiss::server
