// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_fetch_upstream.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/proxy/proxy.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

namespace {

// A mirror stores all offsets of a group at once, so one shows that the others do not exist.
bool HasCopiedOffset(const FetchedOffsets& fetched) {
  return std::ranges::any_of(fetched.offsets, [](const FetchedOffset& one) {
    return one.offset && one.offset->is_copied;
  });
}

}  // namespace

UpstreamOverlay::UpstreamOverlay(RequestContext& ctx, const MetadataImage& image,
                                 TopicErrors missing_copies)
    : ctx_(ctx),
      image_(image),
      config_(MayAskUpstream(ctx) ? &ctx.broker().upstream()->client().config() : nullptr),
      missing_copies_(std::move(missing_copies)) {}

void UpstreamOverlay::ApplyToTopic(const std::string& group, FetchedOffsets& fetched) {
  if (!Covers(group, fetched)) return;
  const auto is_here = [this](const FetchedOffset& one) { return IsCommittedHere(one); };
  if (std::ranges::all_of(fetched.offsets, is_here)) return;
  const std::string topic = fetched.offsets.front().tp.topic;
  if (const TopicLink link = ReadTopicLink(image_, topic); link.IsCopy()) {
    FetchedOffsets stored;
    if (link.IsMirror()) {
      std::vector<TopicPartition> all;
      const auto mirror = image_.FindTopic(topic);
      for (std::int32_t i = 0; mirror != nullptr && i < std::ssize(mirror->partitions); ++i)
        all.push_back({topic, PartitionId(i)});
      stored = ctx_.broker().groups().FetchOffsets(group, all, {});
    }
    if (const auto* positions = Find(group, HasCopiedOffset(stored), fetched))
      Apply(*positions, fetched);
  } else if (ErrorOfMissingCopy(missing_copies_, topic) == ErrorCode::kLeaderNotAvailable) {
    fetched = {ErrorCode::kCoordinatorLoadInProgress, {}};
  }
}

void UpstreamOverlay::ApplyToAll(const std::string& group, FetchedOffsets& fetched) {
  if (!Covers(group, fetched)) return;
  if (config_->cache_topics.empty() && config_->mirror_topics.empty()) return;
  // The link need not have rights in a group that uses only local topics.
  if (groups_.contains(group) && groups_[group].is_denied && !fetched.offsets.empty()) return;
  if (const auto* positions = Find(group, HasAllStored(fetched), fetched)) {
    std::set<TopicPartition> listed;
    for (const FetchedOffset& one : fetched.offsets) listed.insert(one.tp);
    for (const auto& [tp, position] : positions->partitions) {
      if (!listed.contains(tp)) fetched.offsets.push_back({.tp = tp});
    }
    std::ranges::sort(fetched.offsets, {}, &FetchedOffset::tp);
    Apply(*positions, fetched);
  }
}

boost::asio::awaitable<void> UpstreamOverlay::Fetch(PositionStability stability) {
  groups_ = co_await FetchUpstreamPositions(ctx_, needed_, stability, wait_);
  for (const std::string& group : std::exchange(needed_, {})) {
    if (groups_.contains(group)) continue;
    if (auto last = LastPositions(group)) groups_[group].positions = std::move(*last);
  }
}

// A group that commits here has left upstream, so what it last had there still holds. Without this
// one empty partition would keep it from reading the others during an outage.
std::optional<UpstreamPositions> UpstreamOverlay::LastPositions(const std::string& group) const {
  const FetchedOffsets local = ctx_.broker().groups().FetchAllOffsets(group, {});
  if (local.offsets.empty() || HasCopiedOffset(local)) return std::nullopt;
  return ctx_.broker().upstream()->proxy().lookups().LastPositions(group, image_);
}

// Whether the list has offsets, and lacks none in any copy.
bool UpstreamOverlay::HasAllStored(const FetchedOffsets& fetched) const {
  std::map<std::string, std::size_t> counts;
  for (const FetchedOffset& one : fetched.offsets) ++counts[one.tp.topic];
  const bool has_copied = HasCopiedOffset(fetched);
  return !counts.empty() && std::ranges::all_of(image_.topics(), [&](const auto& topic) {
    const TopicLink link = ReadTopicLink(image_, topic.first);
    return !link.IsCopy() || (link.IsMirror() && has_copied) ||
           counts[topic.first] >= topic.second->partitions.size();
  });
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

const UpstreamPositions* UpstreamOverlay::Find(const std::string& group, bool is_stored,
                                               FetchedOffsets& fetched) {
  const auto upstream = groups_.find(group);
  if (upstream == groups_.end()) {
    needed_.insert(group);
    if (is_stored) return nullptr;
    wait_ = kUpstreamLookupWaitMax;
  } else if (upstream->second.is_denied) {
    if (!is_stored) fetched = {ErrorCode::kGroupAuthorizationFailed, {}};
    return nullptr;
  } else if (!upstream->second.positions.must_retry) {
    return &upstream->second.positions;
  }
  fetched = {ErrorCode::kCoordinatorLoadInProgress, {}};
  return nullptr;
}

void UpstreamOverlay::Apply(const UpstreamPositions& positions, FetchedOffsets& fetched) const {
  for (FetchedOffset& one : fetched.offsets) {
    const auto found = positions.partitions.find(one.tp);
    if (found == positions.partitions.end() || IsCommittedHere(one)) continue;
    one.offset =
        CommittedOffset{.offset = found->second.offset, .metadata = found->second.metadata};
    one.is_unstable = found->second.is_unstable;
  }
}

}  // namespace gneiss::server
