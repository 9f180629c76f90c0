// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/metadata_cache.h"

#include <algorithm>
#include <utility>

namespace gneiss::client {
namespace {

constexpr std::size_t kCacheEntriesMax =
    200'000;  // then all go, and those in use are fetched again

std::vector<Leader> ReadLeaders(const protocol::MetadataResponse::MetadataResponseTopic& topic) {
  std::vector<Leader> leaders(topic.partitions.size());
  std::vector<bool> is_listed(leaders.size());
  for (const auto& partition : topic.partitions) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (index >= leaders.size() || is_listed[index]) return {};
    is_listed[index] = true;
    leaders[index] = {BrokerId(std::max(-1, partition.leader_id)),
                      LeaderEpoch(std::max(-1, partition.leader_epoch))};
  }
  return leaders;
}

}  // namespace

Leader TopicMetadata::LeaderOf(PartitionId partition) const {
  const auto index = static_cast<std::size_t>(partition.value());
  return index < leaders.size() ? leaders[index] : Leader();
}

std::vector<TopicPtr> ReadTopics(const protocol::MetadataResponse& response,
                                 TimePoint requested_at) {
  std::vector<TopicPtr> topics;
  for (const auto& listed : response.topics) {
    if (!listed.name) continue;
    TopicMetadata topic{.name = *listed.name,
                        .error = protocol::ErrorCodeFromWire(listed.error_code),
                        .cluster_id = response.cluster_id.value_or(""),
                        .id = listed.topic_id,
                        .is_internal = listed.is_internal,
                        .requested_at = requested_at};
    if (topic.error == protocol::ErrorCode::kNone) {
      topic.leaders = ReadLeaders(listed);
      if (topic.leaders.empty()) topic.error = protocol::ErrorCode::kLeaderNotAvailable;
    }
    topics.push_back(std::make_shared<const TopicMetadata>(std::move(topic)));
  }
  return topics;
}

TopicPtr MetadataCache::FindTopic(const std::string& name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : found->second;
}

bool MetadataCache::Update(const TopicPtr& topic) {
  if (topics_.size() > kCacheEntriesMax) topics_.clear();
  TopicPtr& cached = topics_[topic->name];
  if (cached != nullptr && cached->requested_at > topic->requested_at) return false;
  const TopicPtr old = std::exchange(cached, topic);
  return old != nullptr && (old->error != topic->error || old->cluster_id != topic->cluster_id ||
                            old->id != topic->id || old->leaders != topic->leaders);
}

std::optional<BrokerId> MetadataCache::CoordinatorOf(const FindCoordinator& call) const {
  const auto found = coordinators_.find({call.type, call.key});
  return found == coordinators_.end() ? std::nullopt : std::optional(found->second);
}

void MetadataCache::Update(const FindCoordinator& call, BrokerId coordinator) {
  if (coordinators_.size() > kCacheEntriesMax) coordinators_.clear();
  coordinators_[{call.type, call.key}] = coordinator;
}

}  // namespace gneiss::client
