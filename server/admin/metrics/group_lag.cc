// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/group_lag.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/group/group_coordinator.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

std::optional<records::BatchHeader> ReadBatchHeader(const engine::PartitionLog& log, Offset offset,
                                                    const engine::LogOffsets& offsets) {
  const engine::ReadLimits one_batch{.bytes_max = 1,
                                     .upper_bound = offsets.high_watermark,
                                     .at_least_one_batch = true,
                                     .tier = engine::ReadTier::kAll};
  const Result<engine::ReadView> view = log.Read(std::max(offset, offsets.log_start), one_batch);
  if (!view || view->batches.empty()) return std::nullopt;
  const auto batch = records::RecordBatchView::Parse(view->batches.front().view());
  if (!batch) return std::nullopt;
  return batch->header();
}

std::optional<double> AgeReader::AgeAt(const engine::PartitionLog& log, Offset offset,
                                       const engine::LogOffsets& offsets) {
  if (offset >= offsets.high_watermark) return 0;
  if (clock_.Now() >= deadline_) {
    ++unread_;
    return std::nullopt;
  }
  TimestampMs time = kNoTimestamp;
  if (const Offset next = std::max(offset, offsets.log_start); next < offsets.local_start) {
    time = log.RemoteTimestampNear(next).value_or(kNoTimestamp);
  } else if (const auto batch = ReadBatchHeader(log, offset, offsets)) {
    time = batch->TimeOf(0);
  }
  if (time == kNoTimestamp) return std::nullopt;
  return static_cast<double>(std::max<TimestampMs>(0, now_ms_ - time)) / 1000;
}

GroupLag ReadGroupLag(const GroupCoordinator& coordinator, const PartitionTable& partitions,
                      Clock& clock, std::span<const GroupMetrics> groups,
                      const GroupLagLimits& limits) {
  GroupLag lag;
  AgeReader reader(clock, limits.read_time_max);
  for (const GroupMetrics& group : groups) {
    const std::size_t room = limits.partitions_max - lag.partitions.size();
    if (room == 0) break;
    for (GroupPosition& position : coordinator.Positions(group.group, room)) {
      PartitionLag& row = lag.partitions.emplace_back(PartitionLag{.group = group.group,
                                                                   .tp = std::move(position.tp),
                                                                   .committed = position.committed,
                                                                   .records = {},
                                                                   .seconds = {}});
      const PartitionPtr partition = partitions.FindReplica(row.tp.topic, row.tp.partition);
      if (partition == nullptr) continue;
      const engine::LogOffsets offsets = partition->log->offsets();
      row.records = std::max<std::int64_t>(0, offsets.high_watermark - row.committed);
      row.seconds = reader.AgeAt(*partition->log, row.committed, offsets);
    }
  }
  lag.unread = reader.unread();
  return lag;
}

}  // namespace gneiss::server
