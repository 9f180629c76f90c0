// SPDX-License-Identifier: Apache-2.0
#include "server/share/lag/share_lag.h"

#include <algorithm>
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

// Shows the state as its leader will load it, so that a group without workers has its lag too.
void ApplyTruncation(const LeaderOffset& epoch_end, ShareStateResult& summary) {
  if (!epoch_end) summary.error = epoch_end.error();
  ShareState& state = summary.state;
  if (!epoch_end || *epoch_end < 0 || state.start_offset < 0) return;
  state.start_offset = std::min(state.start_offset, *epoch_end);
  if (state.delivery_complete_count > *epoch_end - state.start_offset)
    state.delivery_complete_count = 0;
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
  auto combine = [finish = std::move(done)](std::vector<ShareStateResult> summaries,
                                            const std::vector<LeaderOffset>& ends) mutable {
    std::vector<ShareLag> lags(summaries.size());
    std::size_t next_epoch_end = lags.size();
    for (std::size_t i = 0; i < lags.size(); ++i) {
      if (summaries[i].state.log_epoch >= 0) ApplyTruncation(ends[next_epoch_end++], summaries[i]);
      lags[i] = ShareLagOf(summaries[i], ends[i]);
    }
    finish(std::move(lags));
  };
  // In this order, so that a busy group's start offset is not ahead of the high watermark.
  sources.persister.SubmitAll(
      std::move(requests), [sources, asked = std::move(queries), then = std::move(combine)](
                               std::vector<ShareStateResult> summaries) mutable {
        for (std::size_t i = 0; i < summaries.size(); ++i) {
          if (summaries[i].state.log_epoch < 0) continue;
          asked.push_back({.topic_id = asked[i].topic_id,
                           .partition = asked[i].partition,
                           .end_of = LeaderEpoch(summaries[i].state.log_epoch)});
        }
        ListLeaderOffsets(sources, asked, std::bind_front(std::move(then), std::move(summaries)));
      });
}

}  // namespace gneiss::server
