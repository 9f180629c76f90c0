// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_fetch_upstream.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/proxy/proxy.h"
#include "server/upstream/topics/copy_plan.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

namespace {

// A mirror stores all offsets of a group at once, so one shows that the others do not exist.
bool HasCopiedOffset(const FetchedOffsets& fetched) {
  return std::ranges::any_of(fetched.offsets, [](const FetchedOffset& one) {
    return one.offset && one.offset->is_copied;
  });
}

// Until such a cache is replaced, upstream's offsets are those of another log.
bool IsOutdatedCache(UpstreamClient& client, const std::string& name, const TopicLink& link) {
  if (link.IsMirror()) return false;
  const client::TopicPtr topic = client.FindTopic(name);
  return link.source->cluster_id != client.cluster_id() ||
         (topic != nullptr && MatchSource(*link.source, *topic) == SourceMatch::kGone);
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
    const auto is_known = [this](const FetchedOffset& one) {
      return IsCommittedHere(one) || IsKnownEmpty(one.tp);
    };
    const bool may_stand = !IsConnected() && (HasCopiedOffset(stored) ||
                                              std::ranges::all_of(fetched.offsets, is_known));
    const auto* positions = Find(group, may_stand, fetched);
    if (positions == nullptr) return;
    Apply(*positions, fetched);
    if (IsOutdatedCache(ctx_.broker().upstream()->client(), topic, link)) {
      fetched = {ErrorCode::kCoordinatorLoadInProgress, {}};
    }
  } else if (ErrorOfMissingCopy(missing_copies_, topic) == ErrorCode::kLeaderNotAvailable) {
    fetched = {ErrorCode::kCoordinatorLoadInProgress, {}};
  }
}

void UpstreamOverlay::ApplyToAll(const std::string& group, FetchedOffsets& fetched) {
  if (!Covers(group, fetched)) return;
  if (config_->cache_topics.empty() && config_->mirror_topics.empty()) return;
  const bool may_stand = HasCopiedOffset(fetched) ? !IsConnected() : !fetched.offsets.empty();
  if (const auto* positions = Find(group, may_stand, fetched)) {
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

bool UpstreamOverlay::IsKnownEmpty(const TopicPartition& tp) const {
  const PartitionPtr copy = ctx_.broker().partitions().Find(tp.topic, tp.partition);
  return copy != nullptr && copy->log != nullptr && copy->log->offsets().log_end == Offset(0) &&
         !ctx_.broker().upstream()->copies().StatusOf(*copy).is_behind;
}

bool UpstreamOverlay::IsConnected() const {
  return ctx_.broker().upstream()->client().is_connected();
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
    // "No offset" would make a group that has some upstream skip its backlog.
    const auto is_asked = [&fetched](const FetchedOffset& one) {
      return fetched.offsets.empty() || one.tp.topic == fetched.offsets.front().tp.topic;
    };
    if (std::ranges::none_of(ctx_.broker().groups().FetchAllOffsets(group, {}).offsets, is_asked))
      fetched = {ErrorCode::kGroupAuthorizationFailed, {}};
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
