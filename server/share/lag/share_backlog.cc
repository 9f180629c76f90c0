// SPDX-License-Identifier: Apache-2.0
#include "server/share/lag/share_backlog.h"

#include <algorithm>
#include <utility>

#include "protocol/base/clock.h"
#include "server/config/group_config.h"
#include "server/metadata/metadata_source.h"
#include "server/share/lag/leader_offsets.h"

namespace gneiss::server {
namespace {

TimestampMs ShareResetTimestamp(const SharePartitionConfig& config, TimestampMs now) {
  if (config.offset_reset == ShareOffsetReset::kLatest) return LeaderOffsetQuery::kLatest;
  if (config.offset_reset == ShareOffsetReset::kEarliest) return LeaderOffsetQuery::kEarliest;
  return std::max<TimestampMs>(now - config.offset_reset_duration.count(), 0);
}

// Nothing below `lowest` will be delivered.
std::optional<ShareBacklog> ShareBacklogOf(const ShareLag& lag, const LeaderOffset& lowest) {
  if (lag.high_watermark < 0 || !lowest) return std::nullopt;
  const std::int64_t start = *lowest < 0 ? lag.high_watermark : std::max(*lowest, lag.start_offset);
  const std::int64_t span = std::max<std::int64_t>(lag.high_watermark - start, 0);
  return ShareBacklog{Offset(start), lag.lag < 0 ? span : std::min(lag.lag, span)};
}

}  // namespace

std::vector<std::optional<ShareBacklog>> ReadShareBacklogs(
    const ShareLagSources& sources, const BrokerConfig& config,
    const std::vector<SharePartitionKey>& keys, std::chrono::milliseconds timeout) {
  if (keys.empty()) return {};
  const TimePoint deadline = Clock::System().Now() + timeout;
  const auto lags = AwaitResults<ShareLag>(
      deadline, [&](auto done) { ReadShareLags(sources, keys, std::move(done)); });

  const MetadataImagePtr image = sources.metadata.image();
  const TimestampMs now = Clock::System().WallMs();
  std::vector<LeaderOffsetQuery> queries;
  for (std::size_t i = 0; i < lags.size(); ++i) {
    queries.push_back({keys[i].topic_id, keys[i].partition, LeaderOffsetQuery::kEarliest});
    if (lags[i].start_offset >= 0) continue;
    queries.back().timestamp =
        ShareResetTimestamp(ResolveSharePartitionConfig(config, *image, keys[i].group_id), now);
  }
  const auto lowest = AwaitResults<LeaderOffset>(
      deadline, [&](auto done) { ListLeaderOffsets(sources, queries, std::move(done)); });

  std::vector<std::optional<ShareBacklog>> backlogs(keys.size());
  for (std::size_t i = 0; i < lowest.size(); ++i) backlogs[i] = ShareBacklogOf(lags[i], lowest[i]);
  return backlogs;
}

}  // namespace gneiss::server
