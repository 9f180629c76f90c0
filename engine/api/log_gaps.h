// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/partition_log.h"
#include "protocol/records/record_batch.h"

// Where a leader's log has a gap after compaction, a follower stores an empty batch with the leader
// epoch of the batch that follows. So an epoch may start earlier there than it really did. That is
// the safe side for replicas, which truncate by it, but a consumer would report a truncation.
namespace gneiss::engine {

bool IsGapBatch(const records::BatchHeader& batch);

// Whether `holds` for each batch of [from, end); it stops at the first for which not. Blocks.
Result<bool> AllHeaders(const PartitionLog& log, Offset from, Offset end,
                        const std::function<bool(const records::BatchHeader&)>& holds);
// Whether each offset of [from, end) has a record. Blocks.
Result<bool> HasAllRecords(const PartitionLog& log, Offset from, Offset end);

// The leader epoch of the record or gap before `end`.
inline LeaderEpoch EpochBefore(const PartitionLog& log, Offset end) {
  return end > Offset(0) ? log.EpochAt(end - 1) : kNoLeaderEpoch;
}

// As PartitionLog::EndOffsetForEpoch, but the next epoch starts with its first real batch. Reads
// the log. Nothing: with ReadTier::kMemory, if that would block.
std::optional<EpochEnd> EndOfEpochForConsumer(const PartitionLog& log, LeaderEpoch epoch,
                                              ReadTier tier);

// For a consumer whose read with `limits` was empty. If the next batch begins at or after the upper
// bound, as it may after a repair, returns an empty batch that takes the consumer there.
Result<ReadView> ReadGap(const PartitionLog& log, Offset from, const ReadLimits& limits);

// For a follower that would take them for the start of an epoch, as Kafka's do. A view with nothing
// else keeps them, so that the follower advances.
void RemoveGapBatches(ReadView& view);

}  // namespace gneiss::engine
