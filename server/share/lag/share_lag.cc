// SPDX-License-Identifier: Apache-2.0
#include "server/share/lag/share_lag.h"

#include <cstddef>
#include <utility>

#include "server/share/lag/leader_offsets.h"

namespace gneiss::server {
namespace {

ShareLag ShareLagOf(const ShareStateResult& summary, const LeaderOffset& end) {
  const auto& [error, message, state] = summary;
  ShareLag lag{error, message, state.start_offset, state.leader_epoch};
  if (error != protocol::ErrorCode::kNone) return lag;
  lag.high_watermark = end.value_or(-1);
  if (state.start_offset < 0 || state.delivery_complete_count < 0) return lag;
  if (!end) lag.error = end.error();
  if (lag.high_watermark < 0) return lag;
  // An administrator may have set any start offset.
  const std::int64_t span = lag.high_watermark - state.start_offset;
  lag.lag = span < 0 ? span : span - state.delivery_complete_count;
  return lag;
}

}  // namespace

void ReadShareLags(const ShareLagSources& sources, std::vector<SharePartitionKey> keys,
                   std::move_only_function<void(std::vector<ShareLag>)> done) {
  std::vector<ShareStateRequest> requests;
  std::vector<LeaderOffsetQuery> queries;
  for (SharePartitionKey& key : keys) {
    queries.push_back({key.topic_id, key.partition});
    requests.push_back({.operation = ShareStateOperation::kReadSummary, .key = std::move(key)});
  }
  auto combine = [finish = std::move(done)](const std::vector<ShareStateResult>& summaries,
                                            const std::vector<LeaderOffset>& ends) mutable {
    std::vector<ShareLag> lags(ends.size());
    for (std::size_t i = 0; i < lags.size(); ++i) lags[i] = ShareLagOf(summaries[i], ends[i]);
    finish(std::move(lags));
  };
  // In this order, so that a busy group's start offset is not ahead of the high watermark.
  sources.persister.SubmitAll(
      std::move(requests), [sources, latest = std::move(queries), then = std::move(combine)](
                               std::vector<ShareStateResult> summaries) mutable {
        ListLeaderOffsets(sources, latest, std::bind_front(std::move(then), std::move(summaries)));
      });
}

}  // namespace gneiss::server
