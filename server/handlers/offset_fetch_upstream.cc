// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_fetch_upstream.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

UpstreamOverlay::UpstreamOverlay(RequestContext& ctx, const MetadataImage& image)
    : ctx_(ctx),
      image_(image),
      config_(MayAskUpstream(ctx) ? &ctx.broker().upstream()->client().config() : nullptr) {}

void UpstreamOverlay::ApplyToTopic(const std::string& group, FetchedOffsets& fetched) {
  if (!Covers(group, fetched)) return;
  const auto is_here = [this](const FetchedOffset& one) { return IsCommittedHere(one); };
  if (std::ranges::all_of(fetched.offsets, is_here)) return;
  if (ReadTopicLink(image_, fetched.offsets.front().tp.topic).IsCopy()) Apply(group, fetched);
}

void UpstreamOverlay::ApplyToAll(const std::string& group, FetchedOffsets& fetched) {
  if (!Covers(group, fetched)) return;
  if (config_->cache_topics.empty() && config_->mirror_topics.empty()) return;
  if (const auto upstream = groups_.find(group); upstream != groups_.end()) {
    std::set<TopicPartition> listed;
    for (const FetchedOffset& one : fetched.offsets) listed.insert(one.tp);
    for (const auto& [tp, position] : upstream->second.partitions) {
      if (!listed.contains(tp)) fetched.offsets.push_back({.tp = tp});
    }
    std::ranges::sort(fetched.offsets, {}, &FetchedOffset::tp);
  }
  Apply(group, fetched);
}

boost::asio::awaitable<void> UpstreamOverlay::Fetch(PositionStability stability) {
  groups_ = co_await FetchUpstreamPositions(ctx_, std::exchange(needed_, {}), stability);
}

bool UpstreamOverlay::Covers(const std::string& group, const FetchedOffsets& fetched) const {
  return config_ != nullptr && fetched.error == ErrorCode::kNone && group != kUpstreamGroup &&
         config_->groups.Matches(group);
}

bool UpstreamOverlay::IsCommittedHere(const FetchedOffset& fetched) const {
  if (fetched.is_unstable) return true;
  if (!fetched.offset || fetched.offset->is_copied) return false;
  const Uuid& topic_id = fetched.offset->topic_id;  // may be that of a cache that was replaced
  return topic_id.IsZero() || image_.FindTopic(topic_id) != nullptr;
}

void UpstreamOverlay::Apply(const std::string& group, FetchedOffsets& fetched) {
  const auto upstream = groups_.find(group);
  if (upstream == groups_.end()) {
    needed_.insert(group);
    return;
  }
  if (upstream->second.must_retry) fetched = {ErrorCode::kCoordinatorLoadInProgress, {}};
  for (FetchedOffset& one : fetched.offsets) {
    const auto found = upstream->second.partitions.find(one.tp);
    if (found == upstream->second.partitions.end() || IsCommittedHere(one)) continue;
    one.offset =
        CommittedOffset{.offset = found->second.offset, .metadata = found->second.metadata};
    one.is_unstable = found->second.is_unstable;
  }
}

}  // namespace gneiss::server
