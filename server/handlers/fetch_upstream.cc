// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/fetch_upstream.h"

#include <utility>
#include <vector>

#include "server/base/isolation_level.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/proxy/proxy.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

boost::asio::awaitable<void> CopyFetch::Begin(RequestContext& ctx,
                                              std::span<const FetchItem> items) {
  if (!MayAskUpstream(ctx)) co_return;
  const Upstream& upstream = *ctx.broker().upstream();
  std::vector<UpstreamOffsetQuery> queries;
  bool has_records = false;
  for (const FetchItem& item : items) {
    if (item.partition == nullptr) continue;
    const Partition& partition = *item.partition;
    const Offset from = item.target->fetch_offset;
    const Offset end = partition.log->offsets().high_watermark;
    has_records = has_records || from < end;
    if (!IsCopy(item) || !partition.leads) continue;
    if (!partition.config->link.IsMirror()) upstream.proxy().StartCache(partition);
    if (from < end) continue;
    const CopyProgress progress = upstream.proxy().ProgressOf(partition);
    if (progress.is_stopped) continue;
    if (from < progress.upstream_end) {
      if (upstream.client().is_connected()) upstream_ends_[partition.tp] = progress.upstream_end;
    } else if (from > progress.upstream_end) {
      queries.push_back({.partition = item.partition});
    }
  }
  // Records that are here do not wait for an upstream that is down.
  if (queries.empty() || (has_records && !upstream.client().is_connected())) co_return;
  const UpstreamOffsets ends =
      co_await ListUpstreamOffsets(ctx, std::move(queries), kReadUncommitted);
  for (const auto& [tp, end] : ends) {
    if (!end.must_retry && end.offset >= Offset(0)) upstream_ends_[tp] = end.offset;
  }
}

Offset CopyFetch::UpstreamEndOf(const FetchItem& item) const {
  const auto found = upstream_ends_.find(item.partition->tp);
  return found == upstream_ends_.end() ? kNoOffset : found->second;
}

void CopyFetch::AllowOffsetsAhead(std::span<FetchItem> items) const {
  for (FetchItem& item : items) {
    if (!IsCopy(item)) continue;
    const Offset end = UpstreamEndOf(item);
    item.may_be_ahead = end == kNoOffset || item.target->fetch_offset <= end;
  }
}

void CopyFetch::HideLocalEnds(std::span<const FetchItem> items,
                              std::span<FetchedPartition> answers) const {
  for (std::size_t i = 0; i < items.size(); ++i) {
    FetchedPartition& answer = answers[i];
    const Offset from = items[i].target->fetch_offset;
    if (!IsCopy(items[i]) || answer.error != ErrorCode::kNone) continue;
    if (from != answer.high_watermark || from >= UpstreamEndOf(items[i])) continue;
    if (answer.last_stable_offset == from) answer.last_stable_offset = from + 1;
    answer.high_watermark = from + 1;
  }
}

}  // namespace gneiss::server
