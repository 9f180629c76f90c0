// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/offset_lookups.h"

#include "protocol/base/topic_entry.h"
#include "protocol/messages/list_offsets.h"
#include "server/base/error_mapping.h"
#include "server/upstream/proxy/source_leader.h"

namespace gneiss::server {
namespace {

// Longer than a client waits: on a slow network the next lookup finds an open connection.
constexpr std::chrono::seconds kLookupConnectionTimeout{10};

// Calls `done` when the last task that shares it has run or was dropped.
std::shared_ptr<void> CallWhenReleased(std::function<void()> done) {
  return {nullptr, [call = std::move(done)](void*) { call(); }};
}

protocol::ListOffsetsRequest MakeOffsetLookup(const std::map<TopicPartition, std::int64_t>& wanted,
                                              std::int16_t version) {
  constexpr std::int64_t kOfMaxTimestamp = -3;
  constexpr std::int16_t kFirstWithMaxTimestamp = 7;
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  for (const auto& [tp, timestamp] : wanted) {
    if (timestamp == kOfMaxTimestamp && version < kFirstWithMaxTimestamp) continue;
    auto& partition = EntryFor(request.topics, tp.topic).partitions.emplace_back();
    partition.partition_index = tp.partition.value();
    partition.timestamp = timestamp;
  }
  return request;
}

}  // namespace

std::shared_ptr<LookupResults<UpstreamOffsets>> OffsetLookups::ListOffsets(
    const std::vector<UpstreamOffsetQuery>& queries, std::int8_t isolation_level,
    std::function<void()> done) {
  std::map<BrokerId, Timestamps> by_leader;
  for (const auto& [partition, timestamp] : queries) {
    if (parts_.progress_of(*partition).is_stopped) continue;
    const BrokerId leader = FindSourceLeader(parts_.client, *partition);
    if (leader >= BrokerId(0)) by_leader[leader].emplace(partition->tp, timestamp);
  }
  auto results = std::make_shared<LookupResults<UpstreamOffsets>>();
  const auto completion = CallWhenReleased(std::move(done));
  for (auto& [leader, timestamps] : by_leader) {
    workers_.Post(leader,
                  [this, broker = leader, wanted = std::move(timestamps), isolation_level, results,
                   completion] { results->Add(ListAt(broker, wanted, isolation_level)); });
  }
  return results;
}

UpstreamOffsets OffsetLookups::ListAt(BrokerId leader, const Timestamps& wanted,
                                      std::int8_t isolation_level) const {
  constexpr std::int16_t kLastWithoutTimeout = 9;
  const auto connection = parts_.client.Borrow(leader, kLookupConnectionTimeout);
  protocol::ListOffsetsResponse response;
  if (const auto version =
          connection->VersionOf<protocol::ListOffsetsRequest>(kLastWithoutTimeout)) {
    protocol::ListOffsetsRequest request = MakeOffsetLookup(wanted, *version);
    request.isolation_level = isolation_level;
    if (auto listed = connection->Call<protocol::ListOffsetsResponse>(request, *version)) {
      response = std::move(*listed);
    }
  }
  UpstreamOffsets offsets;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition tp{topic.name, PartitionId(partition.partition_index)};
      const ErrorCode error = protocol::ErrorCodeFromWire(partition.error_code);
      const bool must_retry = error == ErrorCode::kNotLeaderOrFollower ||
                              error == ErrorCode::kLeaderNotAvailable ||
                              error == ErrorCode::kOffsetNotAvailable;
      if (!wanted.contains(tp) || (error != ErrorCode::kNone && !must_retry)) continue;
      offsets[tp] = {must_retry, Offset(partition.offset), partition.timestamp};
    }
  }
  for (const auto& [tp, timestamp] : wanted) {
    const auto found = offsets.find(tp);
    if (found == offsets.end() || found->second.must_retry) parts_.client.RequestRefresh(tp.topic);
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
      if (!found) return;
      workers_.Post(*found,
                    [this, coordinator = *found, group, stability, image, results, completion] {
                      results->Add({{group, FetchAt(coordinator, group, stability, *image)}});
                    });
    });
  }
  return results;
}

UpstreamPositions OffsetLookups::FetchAt(BrokerId coordinator, const std::string& group,
                                         PositionStability stability,
                                         const MetadataImage& image) const {
  constexpr std::int16_t kFirstWithRequireStable = 7;
  const auto connection = parts_.client.Borrow(coordinator, kLookupConnectionTimeout);
  const auto version =
      connection->VersionOf<protocol::OffsetFetchRequest>(kLastOffsetFetchWithOneGroup);
  if (!version) return {};
  protocol::OffsetFetchRequest request = RequestAllPositions(group);
  request.require_stable =
      stability == PositionStability::kStable && *version >= kFirstWithRequireStable;
  auto response = connection->Call<protocol::OffsetFetchResponse>(request, *version);
  if (!response) return {};
  std::erase_if(response->topics, [&](const auto& topic) { return !IsCopied(image, topic.name); });
  return ReadUpstreamPositions(group, std::move(*response), parts_.client.problems());
}

bool OffsetLookups::IsCopied(const MetadataImage& image, const std::string& topic) const {
  const TopicLink link = ReadTopicLink(image, topic);
  if (!link.IsCopy() || link.source->cluster_id != parts_.client.cluster_id()) return false;
  const UpstreamTopicPtr cached = parts_.client.FindTopic(topic);
  return cached == nullptr || MatchSource(*link.source, *cached) != SourceMatch::kGone;
}

}  // namespace gneiss::server
