// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/log_gaps.h"
#include "engine/api/partition_log.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

inline engine::Replication ReplicationOf(const PartitionImage& partition) {
  return partition.replicas.size() > 1 ? engine::Replication::kReplicated
                                       : engine::Replication::kNone;
}

// Gives the log its role in the image's leader epoch, and returns whether it leads. One that is to
// lead follows while a truncation is being written, and the call has to be repeated.
inline Result<bool> AssumeRole(engine::PartitionLog& log, const PartitionImage& image, bool leads) {
  if (leads) {
    // Followers refuse batches of a later epoch than their leader's.
    if (image.replicas.size() > 1 && EpochBefore(log, log.offsets().log_end) > image.leader_epoch) {
      return Fail(Errc::kInvalidArgument,
                  "its log has a later leader epoch than the metadata, which may be from a backup");
    }
    const Status led = log.BecomeLeader(image.leader_epoch, ReplicationOf(image));
    if (led) return true;
    if (led.error().code != Errc::kWouldBlock) return std::unexpected(led.error());
  }
  GNEISS_RETURN_IF_ERROR(log.BecomeFollower(image.leader_epoch));
  return false;
}

}  // namespace gneiss::server
