// SPDX-License-Identifier: Apache-2.0
// kafka-streams-groups --describe

#include <algorithm>
#include <iostream>

#include "server/tools/streams_groups.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::StreamsGroupDescribeResponse;
using TopologyNode = StreamsGroupDescribeResponse::TopologyDescriptionNode;

// "ACTIVE: 0:[0,1]; 1:[2]; "
std::string StreamsTasksText(const std::string& role,
                             const std::vector<StreamsGroupDescribeResponse::TaskIds>& tasks) {
  std::string text = tasks.empty() ? "" : role + ": ";
  for (const auto& ids : tasks)
    text += ids.subtopology_id + ":[" + Join(ids.partitions, ",") + "]; ";
  return text;
}

std::string StreamsAssignmentText(const std::string& prefix,
                                  const StreamsGroupDescribeResponse::Assignment& tasks) {
  return StreamsTasksText(prefix + "ACTIVE", tasks.active_tasks) +
         StreamsTasksText(prefix + "STANDBY", tasks.standby_tasks) +
         StreamsTasksText(prefix + "WARMUP", tasks.warmup_tasks);
}

void PrintStreamsMembers(const Options& options, const DescribedStreamsGroup& group) {
  std::vector<Row> rows;
  for (const auto& member : group.members) {
    std::string tasks = StreamsAssignmentText("", member.assignment);
    if (options.Has("verbose")) tasks += StreamsAssignmentText("TARGET-", member.target_assignment);
    rows.push_back({group.group_id, std::to_string(group.assignment_epoch),
                    NumberOrDash(group.topology ? group.topology->epoch : -1), member.member_id,
                    member.is_classic ? "classic" : "streams", std::to_string(member.member_epoch),
                    member.process_id, member.client_id, tasks});
  }
  if (rows.empty()) return;
  PrintGroupTable(options,
                  {{"GROUP"},
                   {"TARGET-ASSIGNMENT-EPOCH", 25, true},
                   {"TOPOLOGY-EPOCH", 14, true},
                   {"MEMBER"},
                   {"MEMBER-PROTOCOL", 15, true},
                   {"MEMBER-EPOCH", 15, true},
                   {"PROCESS"},
                   {"CLIENT-ID"},
                   {"ASSIGNMENTS"}},
                  rows);
}

void PrintStreamsState(Cluster& cluster, const Options& options,
                       const DescribedStreamsGroup& group) {
  if (group.members.empty())
    PrintGroupError("Streams group '" + group.group_id + "' has no active members.");
  const Row row{group.group_id,
                CoordinatorColumn(cluster, group.group_id, " "),
                group.assignor_name.value_or("-"),
                group.group_state,
                std::to_string(group.group_epoch),
                std::to_string(group.assignment_epoch),
                std::to_string(group.members.size())};
  PrintGroupTable(options,
                  {{"GROUP"},
                   {"COORDINATOR (ID)", 25},
                   {"ASSIGNOR"},
                   {"STATE", 25},
                   {"GROUP-EPOCH", 15, true},
                   {"TARGET-ASSIGNMENT-EPOCH", 25, true},
                   {"#MEMBERS"}},
                  {row});
}

std::vector<TopicPartition> StreamsSourcePartitions(Cluster& cluster,
                                                    const DescribedStreamsGroup& group) {
  StreamsTopics topics = TopicsOfStreamsGroup(group);
  topics.input.merge(topics.repartition);
  std::vector<TopicPartition> partitions;
  const auto metadata =
      cluster.Metadata(std::vector<std::string>(topics.input.begin(), topics.input.end()));
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions)
      partitions.push_back({topic.name.value_or(""), partition.partition_index});
  }
  return partitions;
}

void PrintStreamsOffsets(Cluster& cluster, const Options& options,
                         const DescribedStreamsGroup& group) {
  const std::vector<TopicPartition> partitions = StreamsSourcePartitions(cluster, group);
  if (partitions.empty()) return;
  std::map<TopicPartition, Committed> committed = CommittedOffsets(cluster, group.group_id);
  const auto starts = AllOf(ListOffsets(cluster, partitions, kEarliest));
  std::vector<Row> rows;
  for (const auto& [partition, end] : AllOf(ListOffsets(cluster, partitions, kLatest))) {
    const auto& [offset, epoch, metadata] = committed[partition];
    rows.push_back({group.group_id, partition.topic, std::to_string(partition.partition),
                    NumberOrDash(offset), NumberOrDash(epoch), std::to_string(end),
                    std::to_string(end - (offset < 0 ? starts.at(partition) : offset))});
  }
  PrintGroupTable(options,
                  {{"GROUP"},
                   {"TOPIC"},
                   {"PARTITION", 10},
                   {"CURRENT-OFFSET", 15, true},
                   {"LEADER-EPOCH", 15, true},
                   {"LOG-END-OFFSET", 15, true},
                   {"OFFSET-LAG"}},
                  rows);
}

// In the layout of Kafka Streams' Topology.describe().
void PrintTopologyNodes(const std::vector<TopologyNode>& nodes) {
  constexpr std::int8_t kSourceNode = 1;
  constexpr std::int8_t kSinkNode = 3;
  const auto list = [](const std::vector<std::string>& names) {
    return Join(names, ", ", ForTerminal);
  };
  std::map<std::string, std::vector<std::string>> predecessors;
  for (const TopologyNode& node : nodes) {
    for (const std::string& next : node.successors) predecessors[next].push_back(node.name);
  }
  for (const TopologyNode& node : nodes) {
    const std::string name = ForTerminal(node.name);
    if (node.node_type == kSourceNode) {
      std::cout << "    Source: " << name << " (topics: [" << list(node.source_topics) << "])\n";
    } else if (node.node_type == kSinkNode) {
      std::cout << "    Sink: " << name
                << " (topic: " << ForTerminal(node.sink_topic.value_or("null")) << ")\n";
    } else {
      std::cout << "    Processor: " << name << " (stores: [" << list(node.stores) << "])\n";
    }
    if (node.node_type != kSinkNode)
      std::cout << "      --> " << (node.successors.empty() ? "none" : list(node.successors))
                << "\n";
    if (node.node_type != kSourceNode)
      std::cout << "      <-- " << list(predecessors[node.name]) << "\n";
  }
  std::cout << "\n";
}

bool PrintStreamsTopology(const DescribedStreamsGroup& group) {
  constexpr std::int8_t kNotStored = 1;
  if (!group.topology_description) {
    const std::string word =
        group.topology_description_status == kNotStored ? "stored" : "available";
    PrintGroupError("No topology description is " + word + " for streams group '" + group.group_id +
                    "'.");
    return false;
  }
  std::cout << "Topologies:\n";
  for (const auto& subtopology : group.topology_description->subtopologies) {
    std::cout << "   Sub-topology: " << ForTerminal(subtopology.subtopology_id) << "\n";
    PrintTopologyNodes(subtopology.nodes);
  }
  std::size_t index = group.topology_description->subtopologies.size();
  for (const auto& store : group.topology_description->global_stores) {
    std::cout << "   Sub-topology: " << index++ << " for global store (will not generate tasks)\n";
    PrintTopologyNodes({store.source, store.processor});
  }
  return true;
}

}  // namespace

bool DescribeStreamsGroups(Cluster& cluster, const Options& options,
                           const std::vector<std::string>& groups) {
  protocol::StreamsGroupDescribeRequest request;
  request.include_topology_description = options.Has("topology");
  bool succeeded = true;
  for (const std::string& id : groups) {
    const auto group = DescribeAtCoordinator<StreamsGroupDescribeResponse>(cluster, id, request);
    if (options.Has("topology")) {
      succeeded = PrintStreamsTopology(group) && succeeded;
    } else if (options.Has("members")) {
      PrintStreamsMembers(options, group);
    } else if (options.Has("state")) {
      PrintStreamsState(cluster, options, group);
    } else {
      PrintStreamsOffsets(cluster, options, group);
    }
  }
  return succeeded;
}

}  // namespace gneiss::tools
