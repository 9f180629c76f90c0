// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/records/record_batch.h"
#include "server/coordinator/group/protocol/coordinator_metrics.h"

namespace gneiss::server {

class GroupCoordinator;
class PartitionTable;
struct ShareLagSources;

// Of the batch that contains `offset`, or of the next one. Not for event loops.
std::optional<records::BatchHeader> ReadBatchHeader(const engine::PartitionLog& log, Offset offset,
                                                    const engine::LogOffsets& offsets);

// Reads the age of records, in seconds, until a time limit.
class AgeReader {
 public:
  AgeReader(Clock& clock, std::chrono::nanoseconds time_max)
      : clock_(clock), now_ms_(clock.WallMs()), deadline_(clock.Now() + time_max) {}

  std::optional<double> AgeAt(const engine::PartitionLog& log, Offset offset,
                              const engine::LogOffsets& offsets);
  std::size_t unread() const { return unread_; }

 private:
  Clock& clock_;
  const TimestampMs now_ms_;
  const TimePoint deadline_;
  std::size_t unread_ = 0;
};

// How far a group is behind in one partition.
struct PartitionLag {
  std::string group;
  TopicPartition tp;
  Offset committed;
  // From the committed offset to the high watermark. No value if that is unknown.
  std::optional<std::int64_t> records;
  // The age of the first record that is not consumed, by its own timestamp; 0 when there is none.
  // Without a value: not read, see GroupLag::unread, or the record has no timestamp.
  std::optional<double> seconds;
};

struct GroupLag {
  std::vector<PartitionLag> partitions;
  std::size_t unread = 0;  // those whose age there was no time to look up
};

struct GroupLagLimits {
  std::size_t partitions_max = 0;
  std::chrono::nanoseconds read_time_max{0};
};

// The lags of `groups`, in their order. Followers count: the coordinator is rarely the leader.
// Ages are those of batches, whose records were sent within a producer's linger.ms. Reads files:
// not for event loops.
GroupLag ReadGroupLag(const GroupCoordinator& coordinator, const PartitionTable& partitions,
                      Clock& clock, std::span<const GroupMetrics> groups,
                      const GroupLagLimits& limits);
// Adds the records of partitions without a replica here, by asking their leaders. Blocks.
void AddRemoteLag(const ShareLagSources& sources, std::chrono::milliseconds timeout, GroupLag& lag);

}  // namespace gneiss::server
