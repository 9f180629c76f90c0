// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_topic.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

std::vector<UpstreamLeader> ReadUpstreamLeaders(
    const protocol::MetadataResponse::MetadataResponseTopic& topic) {
  std::vector<UpstreamLeader> leaders(topic.partitions.size());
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

UpstreamLeader UpstreamTopic::LeaderOf(PartitionId partition) const {
  const auto index = static_cast<std::size_t>(partition.value());
  return index < leaders.size() ? leaders[index] : UpstreamLeader();
}

std::vector<UpstreamTopicPtr> ReadUpstreamTopics(const protocol::MetadataResponse& response,
                                                 TimePoint requested_at) {
  std::vector<UpstreamTopicPtr> topics;
  for (const auto& listed : response.topics) {
    if (!listed.name) continue;
    UpstreamTopic topic{.name = *listed.name,
                        .error = protocol::ErrorCodeFromWire(listed.error_code),
                        .cluster_id = response.cluster_id.value_or(""),
                        .id = listed.topic_id,
                        .is_internal = listed.is_internal,
                        .requested_at = requested_at};
    if (topic.error == protocol::ErrorCode::kNone) {
      topic.leaders = ReadUpstreamLeaders(listed);
      if (topic.leaders.empty()) topic.error = protocol::ErrorCode::kLeaderNotAvailable;
    }
    topics.push_back(std::make_shared<const UpstreamTopic>(std::move(topic)));
  }
  return topics;
}

}  // namespace gneiss::server
