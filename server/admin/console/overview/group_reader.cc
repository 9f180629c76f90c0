// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/group_reader.h"

#include <algorithm>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/share_group_describe.h"
#include "protocol/messages/streams_group_describe.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/overview/group_diagnosis.h"
#include "server/coordinator/group/image_topics.h"
#include "server/coordinator/group/protocol/consumer_protocol.h"
#include "server/net/client/calls/offset_fetch.h"

namespace gneiss::server::console {
namespace {

// The only element of the response's `groups`.
template <class Response, class Request>
Result<typename decltype(Response::groups)::value_type> CallCoordinator(ClusterReader& reader,
                                                                        const GroupView& group,
                                                                        const Request& message) {
  GNEISS_ASSIGN_OR_RETURN(Response response, reader.To(group.coordinator).Call<Response>(message));
  if (response.groups.empty()) return Fail(Errc::kMalformed, "the response has no group");
  GNEISS_RETURN_IF_ERROR(CheckErrorCode(response.groups.front().error_code, "group " + group.name));
  return std::move(response.groups.front());
}

template <class Member>
MemberView& AddMemberView(const Member& member, GroupView& group) {
  return group.members.emplace_back(MemberView{
      .id = member.member_id, .client_id = member.client_id, .host = member.client_host});
}

void InsertPartitions(const std::string& topic, const std::vector<std::int32_t>& indexes,
                      PartitionSet& partitions) {
  for (const std::int32_t index : indexes) partitions.insert({topic, PartitionId(index)});
}

template <class Assignment>
PartitionSet AssignedPartitions(const Assignment& assignment) {
  PartitionSet partitions;
  for (const auto& topic : assignment.topic_partitions) {
    InsertPartitions(topic.topic_name, topic.partitions, partitions);
  }
  return partitions;
}

Status ReadClassicMembers(ClusterReader& reader, GroupView& group) {
  const protocol::DescribeGroupsRequest message{.groups = {group.name}, .activity_topics = {}};
  GNEISS_ASSIGN_OR_RETURN(const auto described, CallCoordinator<protocol::DescribeGroupsResponse>(
                                                    reader, group, message));
  group.state = described.group_state;
  group.assignor = described.protocol_data;
  const auto topics = MakeGroupTopics(reader.image());
  for (const auto& member : described.members) {
    MemberView& view = AddMemberView(member, group);
    view.instance_id = member.group_instance_id;
    if (described.protocol_type == "consumer") {
      if (auto parsed = ParseConsumerSubscription(member.member_metadata))
        view.subscription = std::move(parsed->fields.topics);
    }
    const auto assignment = ParseConsumerAssignment(member.member_assignment, *topics);
    if (described.protocol_type != "consumer" || !assignment) {
      group.has_full_assignment = false;
      continue;
    }
    for (const auto& [id, indexes] : *assignment) {
      const auto topic = reader.image()->FindTopic(id);
      // The group leader wrote these bytes, so they may list any number of partitions.
      for (const std::int32_t index : indexes) {
        const TopicPartition tp{topic->name, PartitionId(index)};
        if (reader.FindPartition(tp) != nullptr) view.assignment.insert(tp);
      }
    }
  }
  return {};
}

Status ReadConsumerMembers(ClusterReader& reader, GroupView& group) {
  const protocol::ConsumerGroupDescribeRequest message{.group_ids = {group.name}};
  GNEISS_ASSIGN_OR_RETURN(
      const auto described,
      CallCoordinator<protocol::ConsumerGroupDescribeResponse>(reader, group, message));
  group.state = described.group_state;
  group.assignor = described.assignor_name;
  for (const auto& member : described.members) {
    MemberView& view = AddMemberView(member, group);
    view.instance_id = member.instance_id;
    view.subscription = member.subscribed_topic_names;
    view.subscription_pattern = member.subscribed_topic_regex.value_or("");
    view.assignment = AssignedPartitions(member.assignment);
    view.is_reconciling = member.member_epoch < described.assignment_epoch;
  }
  return {};
}

Status ReadShareMembers(ClusterReader& reader, GroupView& group) {
  const protocol::ShareGroupDescribeRequest message{.group_ids = {group.name}};
  GNEISS_ASSIGN_OR_RETURN(
      const auto described,
      CallCoordinator<protocol::ShareGroupDescribeResponse>(reader, group, message));
  group.state = described.group_state;
  group.assignor = described.assignor_name;
  for (const auto& member : described.members) {
    MemberView& view = AddMemberView(member, group);
    view.subscription = member.subscribed_topic_names;
    view.assignment = AssignedPartitions(member.assignment);
  }
  return {};
}

// A task reads one partition of each source topic of its subtopology.
PartitionSet TaskPartitions(
    const std::vector<protocol::StreamsGroupDescribeResponse::Subtopology>& subtopologies,
    const std::vector<protocol::StreamsGroupDescribeResponse::TaskIds>& tasks) {
  PartitionSet partitions;
  for (const auto& ids : tasks) {
    const auto found =
        std::ranges::find(subtopologies, ids.subtopology_id,
                          &protocol::StreamsGroupDescribeResponse::Subtopology::subtopology_id);
    if (found == subtopologies.end()) continue;
    for (const auto& topic : found->source_topics) {
      InsertPartitions(topic, ids.partitions, partitions);
    }
    for (const auto& topic : found->repartition_source_topics) {
      InsertPartitions(topic.name, ids.partitions, partitions);
    }
  }
  return partitions;
}

Status ReadStreamsMembers(ClusterReader& reader, GroupView& group) {
  const protocol::StreamsGroupDescribeRequest message{.group_ids = {group.name}};
  GNEISS_ASSIGN_OR_RETURN(
      const auto described,
      CallCoordinator<protocol::StreamsGroupDescribeResponse>(reader, group, message));
  group.state = described.group_state;
  group.assignor = described.assignor_name.value_or("");
  group.has_full_assignment = described.topology && described.topology->subtopologies;
  for (const auto& member : described.members) {
    MemberView& view = AddMemberView(member, group);
    view.instance_id = member.instance_id;
    view.is_reconciling = member.member_epoch < described.assignment_epoch;
    if (!group.has_full_assignment) continue;
    for (const auto& part : *described.topology->subtopologies)
      view.subscription.insert(view.subscription.end(), part.source_topics.begin(),
                               part.source_topics.end());
    view.assignment =
        TaskPartitions(*described.topology->subtopologies, member.assignment.active_tasks);
  }
  return {};
}

Status ReadMembers(ClusterReader& reader, GroupView& group) {
  if (group.type == "consumer") return ReadConsumerMembers(reader, group);
  if (group.type == "share") return ReadShareMembers(reader, group);
  if (group.type == "streams") return ReadStreamsMembers(reader, group);
  return ReadClassicMembers(reader, group);
}

Status ReadCommittedOffsets(ClusterReader& reader, GroupView& group) {
  GNEISS_ASSIGN_OR_RETURN(const auto fetched,
                          reader.To(group.coordinator).Call(client::OffsetFetch{group.name}));
  GNEISS_RETURN_IF_ERROR(CheckErrorCode(fetched.error_code, "group " + group.name));
  for (const auto& one : fetched.partitions) {
    if (one.error_code == 0 && one.offset >= Offset(0))
      group.partitions[one.tp].committed = one.offset.value();
  }
  return {};
}

Status ReadShareStartOffsets(ClusterReader& reader, GroupView& group) {
  const protocol::DescribeShareGroupOffsetsRequest message{
      .groups = {{.group_id = group.name, .topics = std::nullopt}}};
  GNEISS_ASSIGN_OR_RETURN(
      const auto fetched,
      CallCoordinator<protocol::DescribeShareGroupOffsetsResponse>(reader, group, message));
  for (const auto& topic : fetched.topics) {
    for (const auto& partition : topic.partitions) {
      PartitionProgress& progress =
          group.partitions[{topic.topic_name, PartitionId(partition.partition_index)}];
      if (partition.error_code != 0) continue;
      if (partition.start_offset >= 0) progress.committed = partition.start_offset;
      if (partition.lag >= 0) progress.lag = partition.lag;
    }
  }
  return {};
}

// Also drops the partitions that do not exist or that the caller may not describe.
void MergeAssignments(const ClusterReader& reader, GroupView& group) {
  const auto is_hidden = [&reader](const TopicPartition& tp) {
    return reader.FindPartition(tp) == nullptr ||
           !reader.request().access.AllowsTopic(AclOperation::kDescribe, tp.topic);
  };
  std::erase_if(group.partitions, [&](const auto& entry) { return is_hidden(entry.first); });
  for (std::size_t i = 0; i < group.members.size(); ++i) {
    PartitionSet& assignment = group.members[i].assignment;
    if (std::erase_if(assignment, is_hidden) > 0) group.has_full_assignment = false;
    for (const TopicPartition& tp : assignment) group.partitions[tp].members.push_back(i);
    std::erase_if(group.members[i].subscription, [&reader](const std::string& topic) {
      return !reader.request().access.AllowsTopic(AclOperation::kDescribe, topic);
    });
    for (const std::string& topic : group.members[i].subscription) {
      if (reader.image()->FindTopic(topic) == nullptr) group.missing_topics.insert(topic);
    }
  }
}

}  // namespace

GroupListing ListClusterGroups(ClusterReader& reader) {
  const Access& access = reader.request().access;
  // Without this permission, the brokers leave out groups themselves.
  GroupListing listing{.may_hide_groups = !access.AllowsCluster(AclOperation::kDescribe)};
  std::map<std::string, GroupView> by_name;  // a group that is moving may be listed twice
  for (const BrokerId broker : reader.LiveBrokers()) {
    const auto response =
        reader.To(broker).Call<protocol::ListGroupsResponse>(protocol::ListGroupsRequest());
    if (!response || response->error_code != 0) listing.unreachable.push_back(broker);
    if (!response) continue;
    for (const auto& group : response->groups) {
      const std::string& name = group.group_id;
      if (!access.Allows(AclOperation::kDescribe, AclResourceType::kGroup, name)) {
        listing.may_hide_groups = true;
        continue;
      }
      by_name[name] = {.name = name,
                       .type = LowerCase(group.group_type),
                       .state = group.group_state,
                       .coordinator = broker};
    }
  }
  for (auto& [name, group] : by_name) listing.groups.push_back(std::move(group));
  return listing;
}

Result<GroupView> DescribeListedGroup(ClusterReader& reader, GroupView group) {
  GNEISS_RETURN_IF_ERROR(ReadMembers(reader, group));
  GNEISS_RETURN_IF_ERROR(group.type == "share" ? ReadShareStartOffsets(reader, group)
                                               : ReadCommittedOffsets(reader, group));
  MergeAssignments(reader, group);
  group.is_described = true;
  return group;
}

void ReadGroupActivity(ClusterReader& reader, GroupView& group) {
  std::set<std::string> topics;
  for (const auto& [tp, progress] : group.partitions) {
    if (!progress.members.empty()) topics.insert(tp.topic);
  }
  const protocol::DescribeGroupsRequest message{.groups = {group.name},
                                                .with_activity = true,
                                                .activity_topics = {topics.begin(), topics.end()}};
  const auto activity =
      reader.To(group.coordinator).Call<protocol::DescribeGroupsResponse>(message);
  if (!activity) {
    group.error = activity.error().detail;
    return;
  }
  const auto seconds = [](std::int64_t ms) { return static_cast<double>(ms) / 1000; };
  for (const auto& event : activity->events) {
    group.events.push_back({static_cast<GroupEventKind>(event.kind), seconds(event.age),
                            event.member_id, event.detail, event.count});
  }
  for (const auto& one : activity->clients) {
    group.clients[one.member_id] = {
        MemberText({.id = one.member_id, .client_id = one.client_id, .host = one.client_host}),
        {one.denied_topics.begin(), one.denied_topics.end()}};
  }
  if (activity->advance_age >= 0) group.advance_age_seconds = seconds(activity->advance_age);
  if (!group.members.empty()) return;
  group.is_self_assigned = activity->is_self_assigned;
  // The last member may have failed in a partition that has no offset.
  if (group.is_self_assigned || group.type == "share") return;
  for (const std::string& name : activity->last_subscription) {
    const auto topic = reader.image()->FindTopic(name);
    if (topic == nullptr || !reader.request().access.AllowsTopic(AclOperation::kDescribe, name))
      continue;
    for (const TopicPartition& tp : PartitionsOf(*topic)) group.partitions.try_emplace(tp);
  }
}

Result<GroupView> DescribeNamedGroup(ClusterReader& reader, const std::string& name) {
  using enum protocol::ErrorCode;
  if (!reader.request().access.MayGroup(AclOperation::kDescribe, name)) {
    return KafkaFailure(kGroupAuthorizationFailed, "group " + name);
  }
  // Unlike FindCoordinator, a listing tells the type and never creates __consumer_offsets.
  const GroupListing listing = ListClusterGroups(reader);
  const auto found = std::ranges::find(listing.groups, name, &GroupView::name);
  if (found != listing.groups.end()) return DescribeListedGroup(reader, *found);
  return KafkaFailure(listing.unreachable.empty() ? kGroupIdNotFound : kCoordinatorNotAvailable,
                      "group " + name);
}

}  // namespace gneiss::server::console
