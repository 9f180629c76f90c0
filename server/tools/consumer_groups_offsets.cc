// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-groups --reset-offsets and --delete-offsets

#include <algorithm>
#include <chrono>
#include <iostream>
#include <limits>
#include <set>

#include "protocol/base/clock.h"
#include "server/tools/consumer_groups.h"
#include "server/tools/files.h"
#include "server/tools/group_calls.h"
#include "server/tools/lists.h"
#include "server/tools/reset_plan.h"
#include "server/tools/text.h"
#include "server/tools/time_text.h"

namespace gneiss::tools {
namespace {

using protocol::ErrorCode;
using Offsets = std::map<TopicPartition, std::int64_t>;

constexpr std::string_view kLogger = "org.apache.kafka.tools.GroupOffsetsResetter";

std::vector<TopicPartition> PartitionsOf(Cluster& cluster, const std::string& argument) {
  const TopicArgument wanted = ParseTopicArgument(argument);
  std::vector<TopicPartition> partitions;
  for (const std::int32_t index : wanted.partitions) partitions.push_back({wanted.topic, index});
  if (!partitions.empty()) return partitions;
  const std::vector<Topic> topics = DescribeTopics(cluster, {wanted.topic});
  for (const Partition& partition : topics.front().partitions) {
    partitions.push_back({wanted.topic, partition.index});
  }
  return partitions;
}

std::vector<TopicPartition> RequireExisting(Cluster& cluster,
                                            std::vector<TopicPartition> partitions) {
  const std::vector<TopicPartition> existing = Existing(cluster, partitions);
  std::vector<std::string> missing;
  for (const TopicPartition& partition : partitions) {
    if (std::ranges::count(existing, partition) == 0) missing.push_back(partition.ToString());
  }
  if (!missing.empty()) {
    throw KafkaError("UnknownTopicOrPartitionException",
                     "The partitions \"" + Join(missing, ",") + "\" do not exist");
  }
  return partitions;
}

std::vector<TopicPartition> Keys(const Offsets& offsets) {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, offset] : offsets) partitions.push_back(partition);
  return partitions;
}

// Offsets outside of a log become its nearer end.
Offsets WithinLogs(Cluster& cluster, Offsets wanted) {
  const Offsets ends = AllOf(ListOffsets(cluster, Keys(wanted), kLatest));
  const Offsets begins = AllOf(ListOffsets(cluster, Keys(wanted), kEarliest));
  const auto warn = [](const TopicPartition& partition, std::int64_t offset, std::string_view how,
                       std::int64_t instead) {
    Log(LogLevel::kWarn,
        "New offset (" + std::to_string(offset) + ") is " + std::string(how) +
            " offset for topic partition " + partition.ToString() + ". Value will be set to " +
            std::to_string(instead) + ".",
        kLogger);
    return instead;
  };
  for (auto& [partition, offset] : wanted) {
    const std::int64_t end = ends.at(partition);
    const std::int64_t begin = begins.at(partition);
    if (offset > end) {
      offset = warn(partition, offset, "higher than latest", end);
    } else if (offset < begin) {
      offset = warn(partition, offset, "lower than earliest", begin);
    }
  }
  return wanted;
}

Offsets AtTime(Cluster& cluster, const std::vector<TopicPartition>& partitions, std::int64_t time) {
  Offsets offsets = AllOf(ListOffsets(cluster, partitions, time));
  Offsets ends;
  for (auto& [partition, offset] : offsets) {
    if (offset != -1) continue;
    std::cout << "\nWarn: Partition " << partition.partition << " from topic " << partition.topic
              << " is empty. Falling back to latest known offset.\n";
    if (ends.empty()) ends = AllOf(ListOffsets(cluster, partitions, kLatest));
    offset = ends.at(partition);
  }
  return offsets;
}

Offsets Shifted(Cluster& cluster, const std::map<TopicPartition, Committed>& committed,
                const std::vector<TopicPartition>& partitions, std::int64_t by) {
  Offsets offsets;
  for (const TopicPartition& partition : partitions) {
    const auto current = committed.find(partition);
    if (current == committed.end()) {
      throw IllegalArgument("Cannot shift offset for partition " + partition.ToString() +
                            " since there is no current committed offset");
    }
    if (__builtin_add_overflow(current->second.offset, by, &offsets[partition])) {
      offsets[partition] = by < 0 ? 0 : std::numeric_limits<std::int64_t>::max();
    }
  }
  return WithinLogs(cluster, std::move(offsets));
}

// What was never committed stands at the end.
Offsets Current(Cluster& cluster, const std::map<TopicPartition, Committed>& committed,
                const std::vector<TopicPartition>& partitions) {
  Offsets offsets;
  std::vector<TopicPartition> fresh;
  for (const TopicPartition& partition : partitions) {
    const auto current = committed.find(partition);
    if (current == committed.end()) {
      fresh.push_back(partition);
    } else {
      offsets[partition] = current->second.offset;
    }
  }
  offsets.merge(AllOf(ListOffsets(cluster, fresh, kLatest)));
  return offsets;
}

Offsets FromFile(Cluster& cluster, const ResetPlan& plan, const std::string& group,
                 const std::vector<TopicPartition>& named) {
  Offsets offsets = plan.contains(group) ? plan.at(group) : Offsets();
  if (offsets.empty()) PrintGroupError("No reset plan for group " + group + " found.");
  for (const TopicPartition& partition : RequireExisting(cluster, Keys(offsets))) {
    if (!named.empty() && std::ranges::count(named, partition) == 0) {
      throw IllegalArgument("The reset plan has " + partition.ToString() +
                            ", which is not among the topics on the command line.");
    }
  }
  return WithinLogs(cluster, std::move(offsets));
}

// Only groups without members can be set back.
bool IsInactive(Cluster& cluster, const std::string& group) {
  try {
    const std::string state = DescribeGroup(cluster, group).state;
    if (state == "Empty" || state == "Dead") return true;
    PrintActiveGroupError(group, state);
    return false;
  } catch (const Failure& failure) {
    if (failure.code() != ErrorCode::kGroupIdNotFound) throw;
    return true;  // it comes into being with its first offsets
  }
}

void Export(const std::map<std::string, Offsets>& groups, bool with_group) {
  for (const auto& [group, offsets] : groups) {
    for (const auto& [partition, offset] : offsets) {
      std::cout << (with_group ? CsvField(group) + "," : "") << partition.topic << ","
                << partition.partition << "," << offset << "\n";
    }
  }
  std::cout << "\n";
}

void Print(const std::map<std::string, Offsets>& groups) {
  std::size_t group_width = 15;
  std::size_t topic_width = 15;
  for (const auto& [group, offsets] : groups) {
    group_width = std::max(group_width, group.size());
    for (const auto& [partition, offset] : offsets) {
      topic_width = std::max(topic_width, partition.topic.size());
    }
  }
  const auto print = [&](std::string_view group, std::string_view topic, std::string_view partition,
                         std::string_view offset) {
    std::cout << "\n"
              << Padded(group, group_width) << " " << Padded(topic, topic_width) << " "
              << Padded(partition, 10) << " " << offset;
  };
  if (!groups.empty()) print("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET");
  for (const auto& [group, offsets] : groups) {
    for (const auto& [partition, offset] : offsets) {
      print(group, partition.topic, std::to_string(partition.partition), std::to_string(offset));
    }
  }
  std::cout << "\n";
}

using Outcomes = std::map<TopicPartition, std::optional<Failure>>;  // nothing: deleted

// The partitions of those topics that exist; the others go to `outcomes`, as partition -1.
std::vector<TopicPartition> Resolve(Cluster& cluster, const std::vector<std::string>& arguments,
                                    Outcomes& outcomes) {
  std::vector<TopicPartition> partitions;
  for (const std::string& argument : arguments) {
    try {
      const std::vector<TopicPartition> more = PartitionsOf(cluster, argument);
      partitions.insert(partitions.end(), more.begin(), more.end());
    } catch (const Failure& failure) {
      if (failure.code() == ErrorCode::kNone) throw;
      outcomes.emplace(TopicPartition{argument, -1}, failure);
    }
  }
  std::ranges::sort(partitions);
  return partitions;
}

void Print(const Outcomes& outcomes) {
  std::size_t width = 15;
  for (const auto& [partition, failure] : outcomes) width = std::max(width, partition.topic.size());
  const auto print = [&](std::string_view topic, std::string_view partition,
                         std::string_view status) {
    std::cout << "\n"
              << Padded(topic, width) << " " << Padded(partition, 10) << " " << Padded(status, 15);
  };
  print("TOPIC", "PARTITION", "STATUS");
  for (const auto& [partition, failure] : outcomes) {
    print(partition.topic, partition.partition < 0 ? "-" : std::to_string(partition.partition),
          failure ? "Error: " + failure->ToString() : "Successful");
  }
  std::cout << "\n";
}

}  // namespace

std::vector<TopicPartition> PartitionsNamed(Cluster& cluster,
                                            const std::vector<std::string>& topics) {
  std::vector<TopicPartition> partitions;
  for (const std::string& argument : topics) {
    const std::vector<TopicPartition> more = PartitionsOf(cluster, argument);
    partitions.insert(partitions.end(), more.begin(), more.end());
  }
  return RequireExisting(cluster, std::move(partitions));
}

ResetScope ChosenScope(Cluster& cluster, const Options& options, const std::string& group,
                       CurrentOffsets current) {
  ResetScope scope{group, {}, current};
  if (options.Has("all-topics")) {
    scope.partitions = RequireExisting(cluster, KeysIn(current(cluster, group)));
    if (scope.partitions.empty() && !options.Has("from-file")) {
      Log(LogLevel::kWarn, "Group " + ForTerminal(group) + " has no committed offsets.", kLogger);
    }
  } else if (options.Has("topic")) {
    scope.partitions = PartitionsNamed(cluster, options.All("topic"));
  } else if (!options.Has("from-file")) {
    options.Refuse("One of the reset scopes should be defined: --all-topics, --topic.");
  }
  return scope;
}

// Read once for all groups, since the file may be a pipe.
ResetPlan PlanInFile(const Options& options) {
  if (!options.Has("from-file")) return {};
  return ReadResetPlan(ReadFile(options.Get("from-file")),
                       options.All("group").size() == 1 ? options.Find("group") : std::nullopt);
}

std::int64_t TimeAskedFor(const Options& options) {
  if (const std::optional<std::string> text = options.Find("to-datetime")) {
    const std::optional<std::int64_t> time = ParseDateTime(*text);
    if (!time) {
      throw Failure("java.text.ParseException", "Unparseable date: \"" + *text + "\"");
    }
    return std::max<std::int64_t>(*time, 0);  // ListOffsets gives negative times other meanings
  }
  const std::string text = options.Get("by-duration");
  const std::optional<std::chrono::milliseconds> duration = ParseDuration(text);
  if (!duration) {
    throw Failure("java.time.format.DateTimeParseException", "Text cannot be parsed to a Duration");
  }
  if (duration->count() < 0)
    throw IllegalArgument("--by-duration counts back from now, and must not be negative.");
  return std::max<std::int64_t>(Clock::System().WallMs() - duration->count(), 0);
}

std::optional<std::int64_t> OffsetAskedFor(const Options& options) {
  const std::optional<std::int64_t> offset = options.FindLong("to-offset");
  if (offset.value_or(0) >= 0) return offset;
  throw IllegalArgument("--to-offset must not be negative. Use --to-earliest or --to-latest.");
}

Offsets NewOffsets(Cluster& cluster, const Options& options, const ResetPlan& plan,
                   const ResetScope& scope) {
  const auto& [group, partitions, current] = scope;
  if (const std::optional<std::int64_t> offset = OffsetAskedFor(options)) {
    Offsets wanted;
    for (const TopicPartition& partition : partitions) wanted[partition] = *offset;
    return WithinLogs(cluster, std::move(wanted));
  }
  if (options.Has("to-earliest")) return AllOf(ListOffsets(cluster, partitions, kEarliest));
  if (options.Has("to-latest")) return AllOf(ListOffsets(cluster, partitions, kLatest));
  if (const std::optional<std::int64_t> by = options.FindLong("shift-by")) {
    return Shifted(cluster, current(cluster, group), partitions, *by);
  }
  if (options.Has("from-file")) {
    const bool is_named = options.Has("topic") || options.Has("input-topic");
    return FromFile(cluster, plan, group, is_named ? partitions : std::vector<TopicPartition>());
  }
  if (options.Has("to-current")) return Current(cluster, current(cluster, group), partitions);
  return AtTime(cluster, partitions, TimeAskedFor(options));
}

void PrintNewOffsets(const Options& options, const ResetPlan& groups) {
  if (options.Has("export")) {
    Export(groups, options.All("group").size() != 1);
  } else {
    Print(groups);
  }
}

TopicArgument ParseTopicArgument(const std::string& text) {
  const std::vector<std::string_view> parts = JavaSplit(text, ':');
  TopicArgument argument{std::string(parts[0]), {}};
  if (!text.contains(':')) return argument;
  if (parts.size() != 2) {
    throw IllegalArgument("Invalid topic arg '" + text + "', expected topic name and partitions");
  }
  for (const std::string_view part : JavaSplit(parts[1], ',')) {
    const std::optional<std::int32_t> partition = ParseInt(part);
    if (!partition) {
      throw IllegalArgument("Invalid partition '" + std::string(part) +
                            "' specified in topic arg '" + text + "''");
    }
    argument.partitions.push_back(*partition);
  }
  return argument;
}

bool ResetOffsets(Cluster& cluster, const Options& options) {
  const ResetPlan plan = PlanInFile(options);
  std::map<std::string, Offsets> groups;
  std::size_t failed = 0;
  for (const std::string& group : ChosenGroups(cluster, options)) {
    Offsets& offsets = groups[group];
    if (!IsInactive(cluster, group)) {
      ++failed;
      continue;
    }
    offsets =
        NewOffsets(cluster, options, plan, ChosenScope(cluster, options, group, CommittedOffsets));
    if (options.Has("execute")) CommitOffsets(cluster, group, offsets);
  }
  PrintNewOffsets(options, groups);
  return failed == 0 && HasOffsetsForAll(options, groups);
}

bool HasOffsetsForAll(const Options& options, const ResetPlan& groups) {
  const auto empty =
      std::ranges::count_if(groups, [](const auto& group) { return group.second.empty(); });
  return empty == 0 || (options.Has("all-groups") && empty < std::ssize(groups));
}

bool DeleteOffsetsOfGroup(Cluster& cluster, const std::string& group,
                          const std::vector<std::string>& topics) {
  Outcomes outcomes;
  const std::vector<TopicPartition> partitions = Resolve(cluster, topics, outcomes);
  bool all = true;
  try {
    for (const auto& [partition, code] : DeleteOffsets(cluster, group, partitions)) {
      outcomes.emplace(partition, code == 0 ? std::nullopt : std::optional(Failure::Of(code)));
      all = all && code == 0;
    }
    if (all) {
      std::cout << "Request succeeded for deleting offsets from group " << group << ".\n";
    } else {
      PrintGroupError("Encountered some partition-level error, see the follow-up details.");
    }
  } catch (const Failure& failure) {
    if (failure.code() == ErrorCode::kNone) throw;
    PrintGroupError(failure.message());
    for (const TopicPartition& partition : partitions) outcomes.emplace(partition, failure);
  }
  Print(outcomes);
  return !outcomes.empty() &&
         std::ranges::all_of(outcomes, [](const auto& outcome) { return !outcome.second; });
}

}  // namespace gneiss::tools
