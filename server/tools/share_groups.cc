// SPDX-License-Identifier: Apache-2.0
// kafka-share-groups

#include <algorithm>
#include <iostream>

#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/delete_share_group_offsets.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/share_group_describe.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"
#include "server/tools/typed_groups.h"

namespace gneiss::tools {
namespace {

using ShareGroup = protocol::ShareGroupDescribeResponse::DescribedGroup;
using ShareOffset =
    protocol::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;

constexpr OptionSpec kShareGroupsOptions[] = {
    {"all-topics", Takes::kNothing, "", "With --reset-offsets: all topics of the group."},
    {"topic", Takes::kValue, "topic[:0,1,2]", "The topic, or for a reset some of its partitions."},
};
constexpr std::string_view kShareGroupStates[] = {"Stable", "Dead", "Empty"};

void CheckShareGroupsOptions(const Options& options) {
  options.Forbid("topic", {"list", "describe", "delete"});
  options.Forbid("all-topics", {"delete"});
  if (options.Has("delete-offsets") && !options.Has("topic"))
    options.Refuse("Option [delete-offsets] takes the following options: [group], [topic]");
  RequireOneOf(options, "reset-offsets", {"all-topics", "from-file", "topic"});
  RequireOneOf(options, "reset-offsets",
               {"from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"});
  if (options.Has("reset-offsets") && options.All("group").size() != 1)
    options.Refuse("Option [reset-offsets] takes the option: [group]");
}

ShareGroup DescribeShareGroup(Cluster& cluster, const std::string& group) {
  return DescribeAtCoordinator<protocol::ShareGroupDescribeResponse>(
      cluster, group, protocol::ShareGroupDescribeRequest());
}

std::map<TopicPartition, ShareOffset> DescribeShareOffsets(Cluster& cluster,
                                                           const std::string& group) {
  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.emplace_back().group_id = group;
  request.groups.back().topics.reset();  // all
  return cluster.AtCoordinator({group}, [&](std::int32_t node) {
    const auto response = cluster.Call<protocol::DescribeShareGroupOffsetsResponse>(request, node);
    const auto& described = response.groups.at(0);
    Check(described.error_code, described.error_message);
    std::map<TopicPartition, ShareOffset> offsets;
    for (const auto& topic : described.topics) {
      for (const ShareOffset& partition : topic.partitions) {
        Check(partition.error_code, partition.error_message);
        offsets[{topic.topic_name, partition.partition_index}] = partition;
      }
    }
    return offsets;
  });
}

// Includes partitions whose start offset is still -1.
std::map<TopicPartition, Committed> ShareStartOffsets(Cluster& cluster, const std::string& group) {
  std::map<TopicPartition, Committed> offsets;
  for (const auto& [partition, state] : DescribeShareOffsets(cluster, group))
    offsets[partition] = {state.start_offset, state.leader_epoch};
  return offsets;
}

void AlterShareOffsets(Cluster& cluster, const std::string& group,
                       const std::map<TopicPartition, std::int64_t>& offsets) {
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const auto& [partition, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != partition.topic)
      request.topics.emplace_back().topic_name = partition.topic;
    request.topics.back().partitions.push_back({partition.partition, offset});
  }
  cluster.AtCoordinator({group}, [&](std::int32_t node) {
    const auto response = cluster.Call<protocol::AlterShareGroupOffsetsResponse>(request, node);
    Check(response.error_code, response.error_message);
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions)
        Check(partition.error_code, partition.error_message);
    }
  });
}

void PrintShareOffsets(Cluster& cluster, const Options& options, const std::string& group) {
  std::vector<Row> rows;
  for (const auto& [partition, state] : DescribeShareOffsets(cluster, group)) {
    rows.push_back({group, partition.topic, std::to_string(partition.partition),
                    NumberOrDash(state.leader_epoch), NumberOrDash(state.start_offset),
                    NumberOrDash(state.lag)});
  }
  std::cout << "\n";
  if (rows.empty()) {
    std::cout << "Share group '" << ForTerminal(group) << "' has no offset information.\n";
    return;
  }
  PrintGroupTable(options,
                  {{"GROUP"},
                   {"TOPIC"},
                   {"PARTITION", 10},
                   {"LEADER-EPOCH", 13, true},
                   {"START-OFFSET", 13},
                   {"LAG"}},
                  rows);
}

void PrintShareMembers(const Options& options, const ShareGroup& group) {
  std::vector<Row> rows;
  for (const auto& member : group.members) {
    std::set<std::string> topics;
    std::size_t count = 0;
    for (const auto& topic : member.assignment.topic_partitions) {
      const std::set<std::int32_t> sorted(topic.partitions.begin(), topic.partitions.end());
      topics.insert(topic.topic_name + ":" + Join(sorted, ","));
      count += sorted.size();
    }
    rows.push_back({group.group_id, member.member_id, member.client_host, member.client_id,
                    std::to_string(count), std::to_string(member.member_epoch), Join(topics, ";")});
  }
  if (rows.empty()) return;
  std::cout << "\n";
  PrintGroupTable(options,
                  {{"GROUP"},
                   {"CONSUMER-ID"},
                   {"HOST"},
                   {"CLIENT-ID"},
                   {"#PARTITIONS", 12},
                   {"MEMBER-EPOCH", 13, true},
                   {"ASSIGNMENT"}},
                  rows);
}

void PrintShareState(Cluster& cluster, const Options& options, const ShareGroup& group) {
  const Row row{group.group_id,
                CoordinatorColumn(cluster, group.group_id, "  "),
                group.group_state,
                std::to_string(group.group_epoch),
                std::to_string(group.assignment_epoch),
                std::to_string(group.members.size())};
  std::cout << "\n";
  PrintGroupTable(options,
                  {{"GROUP"},
                   {"COORDINATOR (ID)", 25},
                   {"STATE"},
                   {"GROUP-EPOCH", 12, true},
                   {"ASSIGNMENT-EPOCH", 17, true},
                   {"#MEMBERS"}},
                  {row});
}

bool DescribeShareGroups(Cluster& cluster, const Options& options,
                         const std::vector<std::string>& groups) {
  for (const std::string& id : groups) {
    const ShareGroup group = DescribeShareGroup(cluster, id);
    if (group.members.empty() && (options.Has("members") || options.Has("state")))
      std::cerr << "\nShare group '" << ForTerminal(id) << "' has no active members.\n";
    if (options.Has("members")) {
      PrintShareMembers(options, group);
    } else if (options.Has("state")) {
      PrintShareState(cluster, options, group);
    } else {
      PrintShareOffsets(cluster, options, id);
    }
  }
  return true;
}

bool DeleteShareGroups(Cluster& cluster, const Options& /*options*/,
                       const std::vector<std::string>& groups) {
  return DeleteAndReport("share", groups, [&](const std::string& group) {
    DescribeShareGroup(cluster, group);  // throws for a group of another type
    DeleteGroup(cluster, group);
  });
}

bool ResetShareOffsets(Cluster& cluster, const Options& options,
                       const std::vector<std::string>& groups) {
  const std::string& group = groups.front();
  try {
    if (!DescribeShareGroup(cluster, group).members.empty())
      GiveUp("Share group '" + group + "' is not empty.");
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kGroupIdNotFound) throw;  // the reset creates it
  }
  const auto offsets = NewOffsets(cluster, options, PlanInFile(options),
                                  ChosenScope(cluster, options, group, ShareStartOffsets));
  if (options.Has("execute") && !offsets.empty()) AlterShareOffsets(cluster, group, offsets);
  PrintNewOffsets(options, {{group, offsets}});
  return !offsets.empty();
}

bool DeleteShareOffsets(Cluster& cluster, const Options& options,
                        const std::vector<std::string>& groups) {
  protocol::DeleteShareGroupOffsetsRequest request;
  request.group_id = groups.front();
  for (const std::string& topic : options.All("topic"))
    request.topics.emplace_back().topic_name = topic;
  std::vector<Row> rows;
  std::size_t deleted = 0;
  try {
    cluster.AtCoordinator({request.group_id}, [&](std::int32_t node) {
      const auto response = cluster.Call<protocol::DeleteShareGroupOffsetsResponse>(request, node);
      Check(response.error_code, response.error_message);
      for (const auto& topic : response.responses) {
        if (topic.error_code == 0) ++deleted;
        rows.push_back(
            {topic.topic_name,
             topic.error_code == 0
                 ? "Successful"
                 : "Error: " + Failure::Of(topic.error_code, topic.error_message).message()});
      }
    });
  } catch (const Failure& failure) {
    if (failure.code() == protocol::ErrorCode::kNone) throw;
    PrintGroupError(failure.message());
    for (const auto& topic : request.topics)
      rows.push_back({topic.topic_name, "Error: " + failure.message()});
  }
  std::ranges::sort(rows);
  std::cout << "\n";
  PrintGroupTable(options, {{"TOPIC"}, {"STATUS"}}, rows);
  return deleted > 0 && deleted == rows.size();
}

}  // namespace

int RunShareGroups(const Arguments& arguments) {
  return RunGroupTool({.type = "share",
                       .options = kShareGroupsOptions,
                       .states = kShareGroupStates,
                       .check = CheckShareGroupsOptions,
                       .describe = DescribeShareGroups,
                       .delete_groups = DeleteShareGroups,
                       .reset_offsets = ResetShareOffsets,
                       .delete_offsets = DeleteShareOffsets},
                      arguments);
}

}  // namespace gneiss::tools
