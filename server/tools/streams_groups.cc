// SPDX-License-Identifier: Apache-2.0
// kafka-streams-groups

#include "server/tools/streams_groups.h"

#include <algorithm>
#include <iostream>

#include <re2/re2.h>

#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kStreamsGroupsOptions[] = {
    {"all-input-topics", Takes::kNothing, "", "Instead of --input-topic: all of the topology."},
    {"by-duration", Takes::kValue, "PnDTnHnMnS", "Reset to the offsets of so long ago."},
    {"delete-all-internal-topics", Takes::kNothing, "",
     "With --delete or --reset-offsets: delete the changelog and repartition topics."},
    {"delete-internal-topic", Takes::kValue, "topic", "With --reset-offsets: delete this one."},
    {"input-topic", Takes::kValue, "topic[:0,1,2]", "The topic, or some of its partitions."},
    {"shift-by", Takes::kValue, "number", "Move the offsets by so many records."},
    {"topology", Takes::kNothing, "", "With --describe: the topology, if the broker stores it."},
};
constexpr std::string_view kStreamsGroupStates[] = {"Stable",    "Dead",        "Empty",
                                                    "Assigning", "Reconciling", "NotReady"};

void CheckStreamsGroupsOptions(const Options& options) {
  options.Forbid("topology", {"members", "offsets", "state"});
  options.Forbid("input-topic", {"list", "describe", "delete", "all-input-topics"});
  options.Forbid("all-input-topics", {"delete"});
  options.Forbid("delete-internal-topic", {"list", "describe", "delete", "delete-offsets"});
  options.Forbid("delete-all-internal-topics", {"list", "describe", "delete-offsets", "dry-run"});
  const bool needs_topics =
      options.Has("delete-offsets") || (options.Has("reset-offsets") && !options.Has("from-file"));
  if (needs_topics && !options.Has("input-topic") && !options.Has("all-input-topics"))
    options.Refuse("One of the reset scopes should be defined: --all-input-topics, --input-topic.");
}

// Includes those of earlier topologies for which the group still has offsets.
std::set<std::string> InputTopicsOf(Cluster& cluster, const DescribedStreamsGroup& group) {
  StreamsTopics topics = TopicsOfStreamsGroup(group);
  for (const auto& [partition, committed] : CommittedOffsets(cluster, group.group_id)) {
    const std::string& name = partition.topic;
    if (!topics.repartition.contains(name) && !IsStreamsInternalName(name, group.group_id))
      topics.input.insert(name);
  }
  return topics.input;
}

std::vector<std::string> ChosenInputTopics(const Options& options,
                                           const std::set<std::string>& all) {
  if (!options.Has("all-input-topics")) return options.All("input-topic");
  return {all.begin(), all.end()};
}

std::vector<std::string> ChosenInternalTopics(const Options& options,
                                              const DescribedStreamsGroup& group) {
  const std::set<std::string> internal = TopicsOfStreamsGroup(group).internal;
  if (options.Has("delete-all-internal-topics")) return {internal.begin(), internal.end()};
  std::vector<std::string> named = options.All("delete-internal-topic");
  for (const std::string& topic : named) {
    if (!internal.contains(topic))
      throw CommandFailed("'" + topic + "' is not an internal topic of group '" + group.group_id +
                          "'.");
  }
  return named;
}

bool DeleteStreamsGroups(Cluster& cluster, const Options& options,
                         const std::vector<std::string>& groups) {
  std::vector<std::string> topics;
  std::vector<std::string> owners;
  const bool deleted = DeleteAndReport("streams", groups, [&](const std::string& group) {
    const auto internal = ChosenInternalTopics(options, DescribeStreamsGroup(cluster, group));
    DeleteGroup(cluster, group);
    topics.insert(topics.end(), internal.begin(), internal.end());
    if (!internal.empty()) owners.push_back(group);
  });
  if (topics.empty()) return deleted;
  DeleteInternalTopics(cluster, topics);
  std::cout << "Deletion of associated internal topics of the streams groups ('"
            << Join(owners, "', '", ForTerminal) << "') was successful.\n";
  return deleted;
}

bool ResetStreamsOffsets(Cluster& cluster, const Options& options,
                         const std::vector<std::string>& groups) {
  const ResetPlan plan = PlanInFile(options);
  ResetPlan reset;
  std::size_t failed = 0;
  for (const std::string& id : groups) {
    auto& offsets = reset[id];
    DescribedStreamsGroup group;
    group.group_id = id;
    try {
      group = DescribeStreamsGroup(cluster, id);
    } catch (const Failure& failure) {
      if (failure.code() != protocol::ErrorCode::kGroupIdNotFound) throw;
    }
    if (!group.members.empty()) {
      PrintActiveGroupError(id, group.group_state);
      ++failed;
      continue;
    }
    const std::vector<std::string> internal = ChosenInternalTopics(options, group);
    const std::set<std::string> input = InputTopicsOf(cluster, group);
    const ResetScope scope{id, PartitionsNamed(cluster, ChosenInputTopics(options, input)),
                           CommittedOffsets};
    const auto is_input = [&](const TopicPartition& one) { return input.contains(one.topic); };
    if (!std::ranges::all_of(scope.partitions, is_input)) {
      PrintGroupError("One or more topics are not part of the group '" + id + "'.");
      ++failed;
      continue;
    }
    offsets = NewOffsets(cluster, options, plan, scope);
    if (offsets.empty() || !options.Has("execute")) continue;
    CommitOffsets(cluster, id, offsets);
    DeleteInternalTopics(cluster, internal);
  }
  PrintNewOffsets(options, reset);
  return failed == 0 && HasOffsetsForAll(options, reset);
}

bool DeleteStreamsOffsets(Cluster& cluster, const Options& options,
                          const std::vector<std::string>& groups) {
  const DescribedStreamsGroup group = DescribeStreamsGroup(cluster, groups.front());
  return DeleteOffsetsOfGroup(cluster, group.group_id,
                              ChosenInputTopics(options, InputTopicsOf(cluster, group)));
}

}  // namespace

DescribedStreamsGroup DescribeStreamsGroup(Cluster& cluster, const std::string& group) {
  return DescribeAtCoordinator<protocol::StreamsGroupDescribeResponse>(
      cluster, group, protocol::StreamsGroupDescribeRequest());
}

bool IsStreamsInternalName(const std::string& topic, const std::string& group) {
  static const RE2 suffix(
      "-(changelog|repartition|subscription-(registration|response)-topic|"
      "KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-[0-9]+-topic)$");
  return topic.starts_with(group + "-") && RE2::PartialMatch(topic, suffix);
}

void DeleteInternalTopics(Cluster& cluster, const std::vector<std::string>& topics) {
  for (const std::string& topic : topics) {
    try {
      DeleteTopics(cluster, {topic});
    } catch (const Failure& failure) {
      if (failure.code() != protocol::ErrorCode::kUnknownTopicOrPartition) throw;
    }
  }
}

StreamsTopics TopicsOfStreamsGroup(const DescribedStreamsGroup& group) {
  StreamsTopics topics;
  if (!group.topology || !group.topology->subtopologies) return topics;
  for (const auto& subtopology : *group.topology->subtopologies) {
    topics.input.insert(subtopology.source_topics.begin(), subtopology.source_topics.end());
    for (const auto& topic : subtopology.repartition_source_topics)
      topics.repartition.insert(topic.name);
    for (const auto& topic : subtopology.state_changelog_topics) topics.internal.insert(topic.name);
  }
  topics.internal.insert(topics.repartition.begin(), topics.repartition.end());
  std::erase_if(topics.internal, [&](const std::string& topic) {
    return topics.input.contains(topic) || !IsStreamsInternalName(topic, group.group_id);
  });
  return topics;
}

int RunStreamsGroups(const Arguments& arguments) {
  return RunGroupTool({.type = "streams",
                       .options = kStreamsGroupsOptions,
                       .states = kStreamsGroupStates,
                       .check = CheckStreamsGroupsOptions,
                       .describe = DescribeStreamsGroups,
                       .delete_groups = DeleteStreamsGroups,
                       .reset_offsets = ResetStreamsOffsets,
                       .delete_offsets = DeleteStreamsOffsets},
                      arguments);
}

}  // namespace gneiss::tools
