// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/offset_lookups.h"

#include "server/base/error_mapping.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/retry.h"
#include "server/upstream/proxy/source_leader.h"

namespace gneiss::server {
namespace {

// Longer than a client waits: on a slow network the next lookup finds an open connection.
constexpr std::chrono::seconds kLookupConnectionTimeout{10};

// Calls `done` when the last task that shares it has run or was dropped.
std::shared_ptr<void> CallWhenReleased(std::function<void()> done) {
  return {nullptr, [call = std::move(done)](void*) { call(); }};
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
  using enum protocol::ErrorCode;
  client::ListOffsets call{.isolation_level = isolation_level};
  for (const auto& [tp, timestamp] : wanted) call.partitions.push_back({tp, timestamp});
  const auto listed = parts_.client.To(leader, kLookupConnectionTimeout).Call(call);
  UpstreamOffsets offsets;
  for (std::size_t i = 0; i < call.partitions.size(); ++i) {
    const TopicPartition& tp = call.partitions[i].tp;
    const ErrorCode error = listed ? client::FirstError((*listed)[i]) : kNetworkException;
    if (error != kNone) parts_.client.RequestRefresh(tp.topic);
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
  auto response =
      parts_.client.To(coordinator, kLookupConnectionTimeout)
          .Call(client::OffsetFetch{.group = group,
                                    .require_stable = stability == PositionStability::kStable});
  if (!response) return {};
  std::erase_if(response->partitions,
                [&](const auto& one) { return !IsCopied(image, one.tp.topic); });
  return ReadUpstreamPositions(group, std::move(*response), parts_.client.problems());
}

bool OffsetLookups::IsCopied(const MetadataImage& image, const std::string& topic) const {
  const TopicLink link = ReadTopicLink(image, topic);
  if (!link.IsCopy() || link.source->cluster_id != parts_.client.cluster_id()) return false;
  const client::TopicPtr cached = parts_.client.FindTopic(topic);
  return cached == nullptr || MatchSource(*link.source, *cached) != SourceMatch::kGone;
}

}  // namespace gneiss::server
