// SPDX-License-Identifier: Apache-2.0
#include "server/tools/group_calls.h"

#include <algorithm>
#include <utility>

#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/offset_fetch.h"
#include "server/tools/coordinators.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::ConsumerGroupDescribeRequest;
using protocol::ConsumerGroupDescribeResponse;
using protocol::DescribeGroupsRequest;
using protocol::DescribeGroupsResponse;
using protocol::ErrorCode;
using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;
using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;
using protocol::OffsetFetchRequest;
using protocol::OffsetFetchResponse;

// From version 10 on, offsets are of topics by their ids.
constexpr std::int16_t kLastByNames = 9;

// Calls `attempt(coordinator)` until the group's coordinator is found and ready.
template <class Attempt>
auto AtGroupCoordinator(Cluster& cluster, const std::string& group, Attempt attempt) {
  return AtCoordinator(cluster, Coordinated::kGroup, group, attempt);
}

// What a classic member was given, in the form that consumers agree on.
std::vector<TopicPartition> DecodeAssignment(const SharedBytes& bytes) {
  std::vector<TopicPartition> partitions;
  if (bytes.empty()) return partitions;
  wire::Reader in(bytes);
  in.ReadInt16();  // the version: later ones only add to the end
  for (std::int32_t topics = in.ReadInt32(); topics > 0 && in.ok(); --topics) {
    const std::string topic = in.ReadString(wire::Form::kClassic);
    for (std::int32_t count = in.ReadInt32(); count > 0 && in.ok(); --count) {
      partitions.push_back({topic, in.ReadInt32()});
    }
  }
  if (!in.ok()) throw Failure("java.nio.BufferUnderflowException", "a member's assignment is cut");
  return partitions;
}

GroupDescription FromClassic(const DescribeGroupsResponse::DescribedGroup& group,
                             const Node& coordinator) {
  if (!group.protocol_type.empty() && group.protocol_type != "consumer") {
    throw IllegalArgument("GroupId " + group.group_id + " is not a consumer group (" +
                          group.protocol_type + ").");
  }
  GroupDescription described;
  described.id = group.group_id;
  described.state = group.group_state;
  described.assignor = group.protocol_data;
  described.coordinator = coordinator;
  for (const auto& member : group.members) {
    GroupMember& known = described.members.emplace_back();
    known.id = member.member_id;
    known.instance_id = member.group_instance_id.value_or("");
    known.client_id = member.client_id;
    known.host = member.client_host;
    known.assignment = DecodeAssignment(member.member_assignment);
  }
  return described;
}

std::vector<TopicPartition> Flat(const ConsumerGroupDescribeResponse::Assignment& assignment) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const std::int32_t index : topic.partitions) {
      partitions.push_back({topic.topic_name, index});
    }
  }
  return partitions;
}

GroupDescription FromNewer(const ConsumerGroupDescribeResponse::DescribedGroup& group,
                           const Node& coordinator) {
  GroupDescription described;
  described.id = group.group_id;
  described.state = group.group_state;
  described.assignor = group.assignor_name;
  described.coordinator = coordinator;
  described.epoch = group.group_epoch;
  described.target_epoch = group.assignment_epoch;
  for (const auto& member : group.members) {
    GroupMember& known = described.members.emplace_back();
    known.id = member.member_id;
    known.instance_id = member.instance_id.value_or("");
    known.client_id = member.client_id;
    known.host = member.client_host;
    known.assignment = Flat(member.assignment);
    known.target = Flat(member.target_assignment);
    known.epoch = member.member_epoch;
    if (member.member_type >= 0) known.upgraded = member.member_type == 1;
  }
  return described;
}

GroupDescription Describe(Cluster& cluster, const std::string& id, std::int32_t coordinator) {
  const Node node = cluster.NodeOf(coordinator);
  if (cluster.Serves(ConsumerGroupDescribeRequest::kApiKey)) {
    ConsumerGroupDescribeRequest request;
    request.group_ids = {id};
    const auto response = cluster.Ask<ConsumerGroupDescribeResponse>(request, coordinator);
    const auto& group = response.groups.at(0);
    // Then it is a classic one, if anything.
    const bool classic = group.error_code == ToWire(ErrorCode::kGroupIdNotFound) ||
                         group.error_code == ToWire(ErrorCode::kUnsupportedVersion);
    if (!classic) {
      Check(group.error_code, group.error_message);
      return FromNewer(group, node);
    }
  }
  DescribeGroupsRequest request;
  request.groups = {id};
  const auto response = cluster.Ask<DescribeGroupsResponse>(request, coordinator);
  const auto& group = response.groups.at(0);
  Check(group.error_code, group.error_message);
  return FromClassic(group, node);
}

// "classic" as Java's enumeration prints it.
std::string Capitalised(const std::string& text) {
  return text.empty() ? "Unknown" : UpperCase(text.substr(0, 1)) + text.substr(1);
}

}  // namespace

std::vector<Group> ListGroups(Cluster& cluster) {
  const protocol::ListGroupsRequest request;
  return cluster.Insist([&] {
    std::vector<Group> groups;
    const std::vector<Node> nodes = cluster.Nodes();
    for (const Node& node : nodes) {
      const auto response = cluster.Ask<protocol::ListGroupsResponse>(request, node.id);
      Check(response.error_code);
      for (const auto& group : response.groups) {
        groups.push_back({group.group_id, group.protocol_type, Capitalised(group.group_state),
                          Capitalised(group.group_type)});
      }
    }
    std::ranges::sort(groups, {}, &Group::id);
    return groups;
  });
}

GroupDescription DescribeGroup(Cluster& cluster, const std::string& id) {
  return AtGroupCoordinator(
      cluster, id, [&](std::int32_t coordinator) { return Describe(cluster, id, coordinator); });
}

std::map<TopicPartition, Committed> CommittedOffsets(Cluster& cluster, const std::string& group) {
  constexpr std::int16_t kFirstOfSeveral = 8;
  OffsetFetchRequest request;
  if (cluster.VersionOf<OffsetFetchRequest>(Cluster::kAny, kLastByNames) >= kFirstOfSeveral) {
    OffsetFetchRequest::OffsetFetchRequestGroup& asked = request.groups.emplace_back();
    asked.group_id = group;
    asked.topics.reset();  // all
  } else {
    request.group_id = group;
    request.topics.reset();
  }
  return AtGroupCoordinator(cluster, group, [&](std::int32_t coordinator) {
    const auto response = cluster.Ask<OffsetFetchResponse>(request, coordinator, kLastByNames);
    std::map<TopicPartition, Committed> offsets;
    const auto add = [&offsets](const auto& topics) {
      for (const auto& topic : topics) {
        for (const auto& partition : topic.partitions) {
          Check(partition.error_code);
          if (partition.committed_offset < 0) continue;
          offsets[{topic.name, partition.partition_index}] = {partition.committed_offset,
                                                              partition.committed_leader_epoch,
                                                              partition.metadata.value_or("")};
        }
      }
    };
    Check(response.error_code);
    add(response.topics);
    for (const auto& found : response.groups) {
      Check(found.error_code);
      add(found.topics);
    }
    return offsets;
  });
}

void CommitOffsets(Cluster& cluster, const std::string& group,
                   const std::map<TopicPartition, std::int64_t>& offsets) {
  if (offsets.empty()) return;
  OffsetCommitRequest request;
  request.group_id = group;
  for (const auto& [partition, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name != partition.topic) {
      request.topics.emplace_back().name = partition.topic;
    }
    request.topics.back().partitions.push_back({partition.partition, offset, -1, ""});
  }
  AtGroupCoordinator(cluster, group, [&](std::int32_t coordinator) {
    const auto response = cluster.Ask<OffsetCommitResponse>(request, coordinator, kLastByNames);
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) Check(partition.error_code);
    }
  });
}

std::map<TopicPartition, std::int16_t> DeleteOffsets(
    Cluster& cluster, const std::string& group, const std::vector<TopicPartition>& partitions) {
  OffsetDeleteRequest request;
  request.group_id = group;
  for (const TopicPartition& partition : partitions) {
    if (request.topics.empty() || request.topics.back().name != partition.topic) {
      request.topics.emplace_back().name = partition.topic;
    }
    request.topics.back().partitions.push_back({partition.partition});
  }
  return AtGroupCoordinator(cluster, group, [&](std::int32_t coordinator) {
    const auto response = cluster.Ask<OffsetDeleteResponse>(request, coordinator);
    Check(response.error_code);
    std::map<TopicPartition, std::int16_t> codes;
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        codes[{topic.name, partition.partition_index}] = partition.error_code;
      }
    }
    return codes;
  });
}

void DeleteGroup(Cluster& cluster, const std::string& group) {
  protocol::DeleteGroupsRequest request;
  request.groups_names = {group};
  AtGroupCoordinator(cluster, group, [&](std::int32_t coordinator) {
    const auto response = cluster.Ask<protocol::DeleteGroupsResponse>(request, coordinator);
    for (const auto& result : response.results) Check(result.error_code, result.error_message);
  });
}

}  // namespace gneiss::tools
