// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/group_lag.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "server/coordinator/group/group_coordinator.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"
#include "server/share/lag/leader_offsets.h"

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

void AddRemoteLag(const ShareLagSources& sources, std::chrono::milliseconds timeout,
                  GroupLag& lag) {
  const MetadataImagePtr image = sources.metadata.image();
  std::vector<LeaderOffsetQuery> queries;
  std::vector<PartitionLag*> rows;
  for (PartitionLag& row : lag.partitions) {
    const auto topic = row.records ? nullptr : image->FindTopic(row.tp.topic);
    if (topic == nullptr) continue;
    queries.push_back({topic->id, row.tp.partition});
    rows.push_back(&row);
  }
  if (queries.empty()) return;
  const auto ends = AwaitResults<LeaderOffset>(Clock::System().Now() + timeout, [&](auto done) {
    ListLeaderOffsets(sources, queries, std::move(done));
  });
  for (const auto& [row, end] : std::views::zip(rows, ends)) {
    if (end.value_or(-1) < 0) continue;
    row->records = std::max<std::int64_t>(0, *end - row->committed.value());
    if (row->records == 0) row->seconds = 0;
  }
}

}  // namespace gneiss::server
