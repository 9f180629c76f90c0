// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <glog/logging.h>

#include "engine/api/partition_log.h"

// What a partition's log asserts in every build. A violation is a bug of ours, and going on would
// spread it to clients and replicas. What comes from a peer or from the disk is refused or
// corrected before it gets here.
namespace gneiss::engine {

// `next_offset`: the one that the next append gets.
inline void CheckOffsetOrder(const TopicPartition& tp, const LogOffsets& offsets,
                             Offset next_offset) {
  CHECK_LE(offsets.log_start, offsets.last_stable) << "partition=" << tp;
  CHECK_LE(offsets.last_stable, offsets.high_watermark) << "partition=" << tp;
  CHECK_LE(offsets.high_watermark, offsets.log_end) << "partition=" << tp;
  CHECK_LE(offsets.log_end, next_offset) << "partition=" << tp;
}

// Batches are committed in the order of their offsets, without gaps. The first batch of a follower
// may begin below its log start.
inline void CheckContinuesLog(const TopicPartition& tp, const AppendResult& batch, Offset log_end) {
  CHECK_LE(batch.base_offset, log_end) << "partition=" << tp;
  CHECK_GE(batch.last_offset, log_end) << "partition=" << tp;
}

}  // namespace gneiss::engine
