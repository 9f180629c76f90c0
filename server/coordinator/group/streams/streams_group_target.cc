// SPDX-License-Identifier: Apache-2.0
// The group epoch and the target assignment of a StreamsGroup.
#include <algorithm>
#include <set>

#include "server/coordinator/group/consumer/group_subscriptions.h"
#include "server/coordinator/group/streams/sticky_task_assignor.h"
#include "server/coordinator/group/streams/streams_group.h"

namespace gneiss::server {
namespace {

using LastAssignmentConfig = protocol::StreamsGroupMetadataValue::LastAssignmentConfig;

// ON DISK.
std::vector<LastAssignmentConfig> AssignmentConfigs(const StreamsGroupConfig& config) {
  std::vector<LastAssignmentConfig> configs;
  configs.push_back({"num.standby.replicas", std::to_string(config.standby_replicas)});
  std::string tags;
  for (const std::string& tag : config.rack_aware_tags) tags += (tags.empty() ? "" : ",") + tag;
  if (!tags.empty()) configs.push_back({"rack.aware.assignment.tags", std::move(tags)});
  return configs;
}

std::int64_t TopologyMetadataHash(const StreamsTopology& topology, const GroupTopics& topics) {
  const std::set<std::string> names = TopologyTopics(topology);
  GroupSubscriptions subscriptions;
  subscriptions.Add(ToTopicNames(std::vector<std::string>(names.begin(), names.end())), "");
  return subscriptions.MetadataHash(topics);
}

StreamsStatus AssignmentDelayed(const std::string& setting) {
  return MakeStreamsStatus(StreamsStatusCode::kAssignmentDelayed,
                           "Assignment delayed due to the configured " + setting + ".");
}

}  // namespace

void StreamsGroup::Configure(const GroupTopics& topics) {
  if (!data_.topology || topics_version_ == topics.version()) return;
  const bool is_first = !topics_version_;
  topics_version_ = topics.version();
  const std::int64_t hash = TopologyMetadataHash(*data_.topology, topics);
  if (!is_first && hash == topics_hash_) return;
  if (is_first) readers_ = ReadersByTopic(*data_.topology);
  topics_hash_ = hash;
  configured_ = ConfigureTopology(*data_.topology, topics);
  // The same tasks may cover other partitions now.
  const bool has_endpoint_tasks = std::ranges::any_of(data_.members.all(), [](const auto& entry) {
    return entry.second.metadata.user_endpoint && !entry.second.current.assigned.empty();
  });
  if (has_endpoint_tasks) BumpEndpointEpoch();
}

void StreamsGroup::RefreshGroupMetadata(const StreamsGroupContext& context) {
  protocol::StreamsGroupMetadataValue metadata = data_.metadata;
  metadata.metadata_hash = topics_hash_;
  metadata.validated_topology_epoch = configured_.problem ? -1 : data_.topology->epoch;
  metadata.last_assignment_configs = AssignmentConfigs(context.config);
  if (metadata != data_.metadata && bump_reason_.empty()) {
    bump_reason_ = "the topics or the assignment settings changed";
  }
  data_.metadata = std::move(metadata);
  BumpEpochIfNeeded();
}

void StreamsGroup::BumpEpochIfNeeded() {
  if (bump_reason_.empty()) return;
  changes_.rebalance_reason = std::exchange(bump_reason_, {});
  ++data_.metadata.epoch;
  changes_.records.insert(StreamsRecordKey(StreamsRecord::kMetadata));
  if (!empty()) return;
  shutdown_requester_.reset();
  timers_.CancelJoinPhase();
  data_.target = {.assignment_epoch = data_.metadata.epoch, .assignment_timestamp = 0};
  changes_.records.insert(StreamsRecordKey(StreamsRecord::kTargetMetadata));
}

std::optional<StreamsStatus> StreamsGroup::MaybeAssign(const StreamsGroupContext& context) {
  if (timers_.Has({GroupTimer::Kind::kJoinPhase, {}})) {
    return AssignmentDelayed("initial rebalance delay");
  }
  if (data_.metadata.epoch <= data_.target.assignment_epoch) return std::nullopt;
  const TimestampMs now = context.now.wall_ms;
  const TimestampMs last = data_.target.assignment_timestamp;
  if (last <= now && last > now - context.config.assignment_interval.count()) {
    return AssignmentDelayed("assignment interval");
  }
  for (auto& [id, target] :
       AssignStickyTasks(configured_.tasks, data_.members.all(), context.config.standby_replicas)) {
    StreamsMember& member = data_.members.at(id);
    if (member.target == target) continue;
    member.target = std::move(target);
    changes_.records.insert(StreamsRecordKey(StreamsRecord::kTarget, id));
  }
  data_.target = {.assignment_epoch = data_.metadata.epoch, .assignment_timestamp = now};
  changes_.records.insert(StreamsRecordKey(StreamsRecord::kTargetMetadata));
  return std::nullopt;
}

}  // namespace gneiss::server
