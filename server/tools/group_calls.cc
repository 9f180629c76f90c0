// SPDX-License-Identifier: Apache-2.0
#include "server/tools/group_calls.h"

#include <algorithm>
#include <utility>

#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_delete.h"
#include "server/base/internal_topic_names.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/calls/offset_fetch.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::ConsumerGroupDescribeRequest;
using protocol::ConsumerGroupDescribeResponse;
using protocol::DescribeGroupsRequest;
using protocol::DescribeGroupsResponse;
using protocol::ErrorCode;
using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;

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
    const auto response = cluster.Call<ConsumerGroupDescribeResponse>(request, coordinator);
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
  const auto response = cluster.Call<DescribeGroupsResponse>(request, coordinator);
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
  return cluster.Retry([&] {
    std::vector<Group> groups;
    const std::vector<Node> nodes = cluster.Nodes();
    for (const Node& node : nodes) {
      const auto response = cluster.Call<protocol::ListGroupsResponse>(request, node.id);
      Check(response.error_code);
      for (const auto& group : response.groups) {
        groups.push_back({group.group_id, group.protocol_type, Capitalised(group.group_state),
                          Capitalised(group.group_type)});
      }
    }
    RequireAllCoordinators(cluster, server::kOffsetsTopic);
    std::ranges::sort(groups, {}, &Group::id);
    return groups;
  });
}

GroupDescription DescribeGroup(Cluster& cluster, const std::string& id) {
  return cluster.AtCoordinator(
      {id}, [&](std::int32_t coordinator) { return Describe(cluster, id, coordinator); });
}

std::map<TopicPartition, Committed> CommittedOffsets(Cluster& cluster, const std::string& group) {
  return cluster.AtCoordinator({group}, [&](std::int32_t coordinator) {
    const auto reply = cluster.Call(client::OffsetFetch{group}, coordinator);
    Check(ToWire(client::FirstError(reply)));
    std::map<TopicPartition, Committed> offsets;
    for (const auto& [tp, error, offset, epoch, metadata] : reply.partitions) {
      if (offset < Offset(0)) continue;
      offsets[{tp.topic, tp.partition.value()}] = {offset.value(), epoch.value(), metadata};
    }
    return offsets;
  });
}

void CommitOffsets(Cluster& cluster, const std::string& group,
                   const std::map<TopicPartition, std::int64_t>& offsets) {
  if (offsets.empty()) return;
  client::OffsetCommit call{group};
  for (const auto& [tp, offset] : offsets)
    call.partitions.push_back({tp.ForCall(), Offset(offset)});
  cluster.AtCoordinator({group}, [&](std::int32_t coordinator) {
    Check(ToWire(client::FirstError(cluster.Call(call, coordinator))));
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
  return cluster.AtCoordinator({group}, [&](std::int32_t coordinator) {
    const auto response = cluster.Call<OffsetDeleteResponse>(request, coordinator);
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

void RemoveMembers(Cluster& cluster, const std::string& group,
                   const std::vector<GroupMember>& members) {
  protocol::LeaveGroupRequest request;
  request.group_id = group;
  for (const GroupMember& member : members) {
    request.members.emplace_back().member_id = member.id;
    if (!member.instance_id.empty()) request.members.back().group_instance_id = member.instance_id;
  }
  cluster.AtCoordinator({group}, [&](std::int32_t coordinator) {
    const auto response = cluster.Call<protocol::LeaveGroupResponse>(request, coordinator);
    Check(response.error_code);
    for (const auto& member : response.members) {
      if (member.error_code != ToWire(protocol::ErrorCode::kUnknownMemberId))
        Check(member.error_code);
    }
  });
}

void DeleteGroup(Cluster& cluster, const std::string& group) {
  protocol::DeleteGroupsRequest request;
  request.groups_names = {group};
  cluster.AtCoordinator({group}, [&](std::int32_t coordinator) {
    const auto response = cluster.Call<protocol::DeleteGroupsResponse>(request, coordinator);
    for (const auto& result : response.results) Check(result.error_code, result.error_message);
  });
}

}  // namespace gneiss::tools
