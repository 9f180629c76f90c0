// SPDX-License-Identifier: Apache-2.0
// What a StreamsGroup tells its members and administrators about itself.
#include <algorithm>
#include <map>
#include <set>

#include "server/coordinator/group/streams/streams_group.h"

namespace gneiss::server {
namespace {

using StreamsView = protocol::StreamsGroupDescribeResponse;
using EndpointPartitions = std::vector<protocol::StreamsGroupHeartbeatResponse::TopicPartition>;

// A topic may have fewer partitions than its subtopology has tasks.
EndpointPartitions InputPartitions(const ConfiguredTopology& configured, const TaskRoles& tasks,
                                   TaskRole wanted) {
  std::map<std::string, std::vector<std::int32_t>> by_topic;
  for (const auto& ids : ToTaskIds<StreamsView::TaskIds>(tasks, wanted)) {
    const auto subtopology = configured.tasks.find(ids.subtopology_id);
    if (subtopology == configured.tasks.end()) continue;
    for (const std::string& topic : subtopology->second.input_topics) {
      const std::int32_t count = configured.partitions.at(topic);
      for (const std::int32_t partition : ids.partitions) {
        if (partition >= count) break;
        by_topic[topic].push_back(partition);
      }
    }
  }
  EndpointPartitions list;
  for (auto& [topic, partitions] : by_topic) list.push_back({topic, std::move(partitions)});
  return list;
}

StreamsView::Topology DescribeTopology(const StreamsTopology& topology,
                                       const ConfiguredTopology& configured) {
  const auto describe = [&configured](const std::vector<StreamsTopology::TopicInfo>& topics) {
    auto infos = ConvertTopicInfos<StreamsView::TopicInfo>(topics);
    for (StreamsView::TopicInfo& info : infos) {
      const auto count = configured.partitions.find(info.name);
      if (count != configured.partitions.end()) info.partitions = count->second;
    }
    return infos;
  };
  std::vector<StreamsView::Subtopology> described;
  described.reserve(topology.subtopologies.size());
  for (const auto& from : topology.subtopologies) {
    described.push_back({.subtopology_id = from.subtopology_id,
                         .source_topics = from.source_topics,
                         .repartition_sink_topics = from.repartition_sink_topics,
                         .state_changelog_topics = describe(from.state_changelog_topics),
                         .repartition_source_topics = describe(from.repartition_source_topics)});
  }
  std::ranges::sort(described, {}, &StreamsView::Subtopology::subtopology_id);
  return {.epoch = topology.epoch, .subtopologies = std::move(described)};
}

std::vector<StreamsView::TaskOffset> DescribeTaskOffsets(const TaskOffsets& offsets) {
  std::vector<StreamsView::TaskOffset> list;
  for (const auto& [task, offset] : offsets) {
    list.push_back({task.subtopology, task.partition, offset});
  }
  return list;
}

StreamsView::Member DescribeStreamsMember(const StreamsMember& member) {
  const StreamsMemberMetadata& metadata = member.metadata;
  StreamsView::Member view;
  view.member_id = member.id;
  view.member_epoch = member.current.member_epoch;
  view.instance_id = metadata.instance_id;
  view.rack_id = metadata.rack_id;
  view.client_id = metadata.client_id;
  view.client_host = metadata.client_host;
  view.topology_epoch = metadata.topology_epoch;
  view.process_id = metadata.process_id;
  if (const auto& endpoint = metadata.user_endpoint) {
    view.user_endpoint = StreamsView::Endpoint{endpoint->host, endpoint->port};
  }
  for (const auto& [key, value] : metadata.client_tags) view.client_tags.push_back({key, value});
  view.task_offsets = DescribeTaskOffsets(member.task_offsets);
  view.task_end_offsets = DescribeTaskOffsets(member.task_end_offsets);
  SetTaskLists<StreamsView::TaskIds>(member.current.assigned, view.assignment);
  SetTaskLists<StreamsView::TaskIds>(member.target, view.target_assignment);
  return view;
}

}  // namespace

std::vector<StreamsStatus> StreamsGroup::Statuses(const StreamsMember& member,
                                                  std::optional<StreamsStatus> delay) const {
  std::vector<StreamsStatus> statuses;
  if (member.metadata.topology_epoch < data_.topology->epoch) {
    statuses.push_back(MakeStreamsStatus(StreamsStatusCode::kStaleTopology,
                                         "The member's topology epoch " +
                                             std::to_string(member.metadata.topology_epoch) +
                                             " is behind the group's topology epoch " +
                                             std::to_string(data_.topology->epoch) + "."));
  }
  if (delay) statuses.push_back(std::move(*delay));
  if (configured_.problem) statuses.push_back(*configured_.problem);
  if (shutdown_requester_) {
    statuses.push_back(MakeStreamsStatus(
        StreamsStatusCode::kShutdownApplication,
        "Streams group member " + *shutdown_requester_ +
            " encountered a fatal error and requested a shutdown for the entire application."));
  }
  return statuses;
}

std::vector<StreamsGroup::Response::EndpointToPartitions> StreamsGroup::Endpoints() const {
  std::vector<Response::EndpointToPartitions> endpoints;
  for (const auto& [id, member] : data_.members.all()) {
    const auto& endpoint = member.metadata.user_endpoint;
    if (!endpoint) continue;
    const TaskRoles& tasks = member.current.assigned;
    endpoints.push_back(
        {.user_endpoint = {endpoint->host, endpoint->port},
         .active_partitions = InputPartitions(configured_, tasks, TaskRole::kActive),
         .standby_partitions = InputPartitions(configured_, tasks, TaskRole::kStandby)});
  }
  return endpoints;
}

std::string_view StreamsGroup::state_name() const {
  if (empty()) return "Empty";
  if (!data_.topology || data_.metadata.validated_topology_epoch != data_.topology->epoch) {
    return "NotReady";
  }
  if (data_.metadata.epoch > data_.target.assignment_epoch) return "Assigning";
  for (const auto& [id, member] : data_.members.all()) {
    if (!member.IsReconciledTo(data_.target.assignment_epoch)) return "Reconciling";
  }
  return "Stable";
}

StreamsGroupDescription StreamsGroup::Describe() const {
  StreamsGroupDescription description;
  StreamsView::DescribedGroup& group = description.fields;
  group.group_state = state_name();
  group.group_epoch = data_.metadata.epoch;
  group.assignment_epoch = data_.target.assignment_epoch;
  if (data_.topology) {
    group.topology = DescribeTopology(*data_.topology, configured_);
    const std::set<std::string> topics = TopologyTopics(*data_.topology);
    description.topics.assign(topics.begin(), topics.end());
  }
  for (const auto& [id, member] : data_.members.all()) {
    group.members.push_back(DescribeStreamsMember(member));
  }
  return description;
}

}  // namespace gneiss::server
