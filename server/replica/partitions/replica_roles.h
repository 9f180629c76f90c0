// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "server/metadata/metadata_image.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// ReplicaRoles is told which part this broker has in partitions that other brokers have, too.
// Threads: that which applies metadata changes, after the log has been told (BecomeLeader,
// BecomeFollower).
class ReplicaRoles {
 public:
  virtual ~ReplicaRoles() = default;

  // This broker leads the partition, or its image or its topic's settings have changed since. Null:
  // there is no other replica.
  virtual std::shared_ptr<ReplicaSet> BecomeLeader(const Partition& partition,
                                                   const PartitionImage& image) = 0;
  // It follows the leader that the image names; there may be none at present.
  virtual void BecomeFollower(const PartitionPtr& partition, const PartitionImage& image) = 0;
  // It has no part in it any more.
  virtual void Forget(const TopicPartition& tp, const Uuid& topic_id) = 0;
};

}  // namespace gneiss::server
