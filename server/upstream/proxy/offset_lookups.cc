// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/offset_lookups.h"

#include "server/base/error_mapping.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/retry.h"
#include "server/upstream/proxy/share_offset_copier.h"
#include "server/upstream/proxy/source_leader.h"

namespace gneiss::server {
namespace {

// Longer than a client waits: on a slow network the next lookup finds an open connection.
constexpr std::chrono::seconds kLookupConnectionTimeout{10};

// Calls `done` when the last task that shares it has run or was dropped.
std::shared_ptr<void> CallWhenReleased(std::function<void()> done) {
  return {nullptr, [call = std::move(done)](void*) { call(); }};
}

bool IsGroupDenied(const Error& error) {
  return error.detail.ends_with(ToString(ErrorCode::kGroupAuthorizationFailed));
}

std::size_t RememberedBytesOf(const std::string& group, const UpstreamPositions& positions) {
  constexpr std::size_t kEntryBytes = 128;
  std::size_t bytes = kEntryBytes + group.size();
  for (const auto& [tp, position] : positions.partitions) {
    bytes += kEntryBytes + tp.topic.size() + position.metadata.size();
  }
  return bytes;
}

}  // namespace

std::shared_ptr<LookupResults<UpstreamOffsets>> OffsetLookups::ListOffsets(
    const std::vector<UpstreamOffsetQuery>& queries, std::int8_t isolation_level,
    std::function<void()> done) {
  auto results = std::make_shared<LookupResults<UpstreamOffsets>>();
  std::map<BrokerId, Timestamps> by_leader;
  for (const auto& [partition, timestamp] : queries) {
    const client::TopicPtr topic = parts_.client.FindTopic(partition->tp.topic);
    if (topic != nullptr && topic->error == ErrorCode::kTopicAuthorizationFailed) {
      results->Add({{partition->tp, {.is_denied = true}}});
    }
    const BrokerId leader = FindSourceLeader(parts_.client, *partition);
    if (leader >= BrokerId(0)) by_leader[leader].emplace(partition->tp, timestamp);
  }
  const auto completion = CallWhenReleased(std::move(done));
  for (auto& [leader, timestamps] : by_leader) {
    workers_.Post(leader,
                  [this, broker = leader, wanted = std::move(timestamps), isolation_level, results,
                   completion] { results->Add(ListAt(broker, wanted, isolation_level)); });
  }
  return results;
}

void OffsetLookups::ListOffset(const UpstreamOffsetQuery& query,
                               std::function<void(std::optional<Offset>)> done) {
  const auto result = std::make_shared<std::optional<Offset>>();
  const auto completion = CallWhenReleased([result, call = std::move(done)] { call(*result); });
  const BrokerId leader = FindSourceLeader(parts_.client, *query.partition);
  if (leader < BrokerId(0)) return;
  workers_.Post(leader, [this, leader, query, result, completion] {
    for (const auto& [tp, found] :
         ListAt(leader, {{query.partition->tp, query.timestamp}}, kReadUncommitted)) {
      if (!found.must_retry && !found.is_denied) *result = found.offset;
    }
  });
}

void OffsetLookups::FindShareStart(const PartitionPtr& mirror, const std::string& group,
                                   std::function<void(std::optional<Offset>)> done) {
  if (!parts_.client.config().groups.Matches(group)) return done(kNoOffset);
  const auto result = std::make_shared<std::optional<Offset>>();
  const auto completion = CallWhenReleased([result, call = std::move(done)] { call(*result); });
  if (FindSourceLeader(parts_.client, *mirror) < BrokerId(0)) return;
  workers_.Post(kAnyUpstreamBroker, [this, mirror, group, result, completion] {
    const auto found = parts_.client.FindCoordinator(group, kLookupConnectionTimeout);
    if (!found && !IsGroupDenied(found.error())) return;
    const BrokerId broker =
        found.value_or(kAnyUpstreamBroker);  // any repeats a denial, for the log
    workers_.Post(broker, [this, broker, mirror, group, result, completion] {
      auto coordinator = parts_.client.To(broker, kLookupConnectionTimeout);
      const PositionTarget target{mirror->topic_id, mirror->log->offsets().high_watermark};
      const auto starts =
          ShareOffsetCopier(parts_).Describe(coordinator, group, {{mirror->tp, target}});
      if (starts) *result = starts->empty() ? kNoOffset : starts->front().offset;
    });
  });
}

UpstreamOffsets OffsetLookups::ListAt(BrokerId leader, const Timestamps& wanted,
                                      std::int8_t isolation_level) const {
  using enum protocol::ErrorCode;
  client::ListOffsets call{.isolation_level = isolation_level};
  for (const auto& [tp, timestamp] : wanted) call.partitions.push_back({tp, timestamp});
  const auto listed = parts_.client.To(leader, kLookupConnectionTimeout).Call(call);
  UpstreamOffsets offsets;
  for (std::size_t i = 0; i < call.partitions.size(); ++i) {
    const TopicPartition& tp = call.partitions[i].tp;
    const ErrorCode error = listed ? client::FirstError((*listed)[i]) : kNetworkException;
    if (error != kNone) parts_.client.RequestRefresh(tp.topic);
    if (error == kTopicAuthorizationFailed) offsets[tp].is_denied = true;
    if (error != kNone && !IsFailingOver(error)) continue;
    offsets[tp] = {error != kNone, Offset((*listed)[i].offset), (*listed)[i].timestamp};
  }
  return offsets;
}

std::shared_ptr<LookupResults<UpstreamGroups>> OffsetLookups::FetchPositions(
    const std::set<std::string>& groups, PositionStability stability, const MetadataImagePtr& image,
    std::function<void()> done) {
  auto results = std::make_shared<LookupResults<UpstreamGroups>>();
  const auto completion = CallWhenReleased(std::move(done));
  for (const std::string& group : groups) {
    workers_.Post(kAnyUpstreamBroker, [this, group, stability, image, results, completion] {
      const auto found = parts_.client.FindCoordinator(group, kLookupConnectionTimeout);
      if (!found) {
        if (IsGroupDenied(found.error())) {
          Remember(group, {});
          results->Add({{group, {.is_denied = true}}});
        }
        return;
      }
      workers_.Post(*found,
                    [this, coordinator = *found, group, stability, image, results, completion] {
                      results->Add(FetchAt(coordinator, group, stability, *image));
                    });
    });
  }
  return results;
}

UpstreamGroups OffsetLookups::FetchAt(BrokerId coordinator, const std::string& group,
                                      PositionStability stability, const MetadataImage& image) {
  auto response =
      parts_.client.To(coordinator, kLookupConnectionTimeout)
          .Call(client::OffsetFetch{.group = group,
                                    .require_stable = stability == PositionStability::kStable});
  if (!response) return {};
  const ErrorCode error = protocol::ErrorCodeFromWire(response->error_code);
  auto positions = ReadUpstreamPositions(group, std::move(*response), parts_.client.problems());
  if (error == ErrorCode::kGroupAuthorizationFailed) {
    Remember(group, {});
    return {{group, {.is_denied = true}}};
  }
  if (error == ErrorCode::kNone || error == ErrorCode::kGroupIdNotFound) {
    Remember(group, positions);
  } else if (!positions.must_retry) {
    return {};
  }
  return {{group, {.positions = InCopies(std::move(positions), image)}}};
}

void OffsetLookups::Remember(const std::string& group, const UpstreamPositions& positions) {
  constexpr std::size_t kRememberedBytesMax = 8 << 20;
  const MutexLock lock(mutex_);
  if (const auto old = remembered_.extract(group))
    remembered_bytes_ -= RememberedBytesOf(group, old.mapped());
  if (remembered_bytes_ > kRememberedBytesMax) {
    remembered_.clear();
    remembered_bytes_ = 0;
  }
  remembered_bytes_ += RememberedBytesOf(group, positions);
  remembered_[group] = positions;
}

std::optional<UpstreamPositions> OffsetLookups::LastPositions(const std::string& group,
                                                              const MetadataImage& image) const {
  const MutexLock lock(mutex_);
  const auto found = remembered_.find(group);
  if (found == remembered_.end()) return std::nullopt;
  return InCopies(found->second, image);
}

UpstreamPositions OffsetLookups::InCopies(UpstreamPositions positions,
                                          const MetadataImage& image) const {
  std::erase_if(positions.partitions,
                [&](const auto& one) { return !IsCopied(image, one.first.topic); });
  return positions;
}

bool OffsetLookups::IsCopied(const MetadataImage& image, const std::string& topic) const {
  const TopicLink link = ReadTopicLink(image, topic);
  if (!link.IsCopy() || link.source->cluster_id != parts_.client.cluster_id()) return false;
  const client::TopicPtr cached = parts_.client.FindTopic(topic);
  return cached == nullptr || MatchSource(*link.source, *cached) != SourceMatch::kGone;
}

}  // namespace gneiss::server
