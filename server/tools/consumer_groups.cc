// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-groups

#include "server/tools/consumer_groups.h"

#include <algorithm>
#include <iostream>
#include <set>
#include <span>

#include "server/coordinator/group/protocol/topic_pattern.h"
#include "server/tools/group_calls.h"
#include "server/tools/lists.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutConsumerGroups =
    "This tool helps to list, describe, delete and manage the offsets of consumer groups.";

constexpr OptionSpec kConsumerGroupsOptions[] = {
    {"all-groups", Takes::kNothing, "", "Instead of --group: all groups."},
    {"all-topics", Takes::kNothing, "", "Instead of --topic: all topics with offsets."},
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"by-duration", Takes::kValue, "PnDTnHnMnS", "Reset to the offsets of so long ago."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"delete", Takes::kNothing, "", "Delete groups and their committed offsets."},
    {"delete-offsets", Takes::kNothing, "", "Delete a group's committed offsets of topics."},
    {"describe", Takes::kNothing, "", "Show offsets and lag, members, or the state of groups."},
    {"dry-run", Takes::kNothing, "", "With --reset-offsets: only show the new offsets."},
    {"execute", Takes::kNothing, "", "With --reset-offsets: commit the new offsets."},
    {"export", Takes::kNothing, "", "With --reset-offsets: print lines for --from-file."},
    {"from-file", Takes::kValue, "file",
     "Reset to the offsets in a file of topic,partition,offset."},
    {"group", Takes::kValue, "group", "The group. May be given several times."},
    {"list", Takes::kNothing, "", "List groups."},
    {"members", Takes::kNothing, "", "With --describe: the members."},
    {"offsets", Takes::kNothing, "", "With --describe: offsets and lag, which is the default."},
    {"reset-offsets", Takes::kNothing, "", "Set the offsets of a group without members."},
    {"shift-by", Takes::kValue, "number",
     "Reset to so many records later, or earlier if negative."},
    {"state", Takes::kMaybeValue, "state,...",
     "With --describe: the state. With --list: states too, or only groups in these."},
    {"timeout", Takes::kValue, "ms", "How long each call may take; default: 30000."},
    {"to-current", Takes::kNothing, "", "Reset to the committed offsets."},
    {"to-datetime", Takes::kValue, "YYYY-MM-DDThh:mm:ss.sss", "Reset to the offsets of that time."},
    {"to-earliest", Takes::kNothing, "", "Reset to the earliest offsets."},
    {"to-latest", Takes::kNothing, "", "Reset to the latest offsets."},
    {"to-offset", Takes::kValue, "offset", "Reset to this offset."},
    {"topic", Takes::kValue, "topic[:0,1,2]", "The topic, or some of its partitions."},
    {"type", Takes::kMaybeValue, "type,...",
     "With --list: types too, or only groups of these: classic, consumer."},
    {"validate-regex", Takes::kValue, "regex", "Check an expression for subscriptions."},
    {"verbose", Takes::kNothing, "", "With --describe: more columns."},
};

constexpr std::string_view kActions[] = {"list",          "describe",       "delete",
                                         "reset-offsets", "delete-offsets", "validate-regex"};
constexpr std::string_view kScenarios[] = {"to-offset",   "shift-by",  "to-datetime", "by-duration",
                                           "to-earliest", "to-latest", "to-current",  "from-file"};

std::size_t CountGiven(const Options& options, std::span<const std::string_view> names) {
  return static_cast<std::size_t>(
      std::ranges::count_if(names, [&](std::string_view name) { return options.Has(name); }));
}

std::string Listed(std::span<const std::string_view> names) {
  return Join(names, ", ", [](std::string_view name) { return "[" + std::string(name) + "]"; });
}

void CheckDescribe(const Options& options) {
  constexpr std::string_view kViews[] = {"members", "offsets", "state"};
  if (CountGiven(options, kViews) > 1) {
    options.Refuse("Option [describe] takes at most one of these options: " + Listed(kViews));
  }
  if (options.Find("state")) options.Refuse("Option [describe] does not take a value for [state]");
}

void CheckReset(const Options& options) {
  if (options.Has("dry-run") && options.Has("execute")) {
    options.Refuse("Option [reset-offsets] only accepts one of [execute] and [dry-run]");
  }
  if (!options.Has("dry-run") && !options.Has("execute")) {
    std::cerr
        << "WARN: No action will be performed as the --execute option is missing. In version "
           "5.0, this command will require either --dry-run or --execute to be specified. You "
           "should add the --dry-run option explicitly if you are scripting this command and "
           "want to keep the current default behavior without prompting.\n";
  }
  for (const std::string_view scenario : kScenarios) {
    for (const std::string_view other : kScenarios) {
      if (other != scenario) options.Forbid(scenario, {other});
    }
  }
  if (CountGiven(options, kScenarios) == 0) {
    options.Refuse("Option '[reset-offsets]' requires one of the following scenarios: [" +
                   Listed(kScenarios) + "]");
  }
}

// Options that only go with others.
void CheckAvailable(const Options& options) {
  std::vector<std::string> unavailable;
  for (const std::string_view name : {"members", "verbose", "offsets", "state", "type"}) {
    const bool goes_with_list = name == "state" || name == "type";
    const bool available =
        (options.Has("describe") && name != "type") || (options.Has("list") && goes_with_list);
    if (options.Has(name) && !available) unavailable.emplace_back(name);
  }
  if (unavailable.empty()) return;
  throw Failure("joptsimple.UnavailableOptionException",
                "Option(s) [" + Join(unavailable, ", ") +
                    "] are unavailable given other options on the command line");
}

void CheckConsumerGroupsOptions(const Options& options) {
  if (!options.Has("validate-regex")) options.Require({"bootstrap-server"});
  const bool has_groups = options.Has("group") || options.Has("all-groups");
  for (const std::string_view action : {"describe", "delete", "reset-offsets"}) {
    if (options.Has(action) && !has_groups) {
      options.Refuse("Option [" + std::string(action) +
                     "] takes one of these options: [group], [all-groups]");
    }
  }
  if (options.Has("describe")) CheckDescribe(options);
  if (options.Has("delete") && options.Has("topic")) {
    options.Refuse(
        "The consumer does not support topic-specific offset deletion from a consumer group.");
  }
  if (options.Has("delete-offsets") && !(options.Has("group") && options.Has("topic"))) {
    options.Refuse("Option [delete-offsets] takes the following options: [group], [topic]");
  }
  if (options.Has("reset-offsets")) CheckReset(options);
  options.Forbid("group", {"all-groups", "list"});
  options.Forbid("topic", {"list", "describe"});
  if (CountGiven(options, kActions) != 1) {
    options.Refuse(
        "Command must include exactly one action: " +
        Join(kActions, ", ", [](std::string_view name) { return "--" + std::string(name); }));
  }
}

// The elements of --state or --type, in lower case; empty: all.
std::set<std::string> ReadFilter(const Options& options, std::string_view name,
                                 std::span<const std::string_view> valid) {
  std::set<std::string> wanted;
  const std::string text = options.Get(name);
  if (text.empty()) return wanted;
  for (const std::string_view part : JavaSplit(text, ','))
    wanted.insert(LowerCase(TrimWhitespace(part)));
  for (const std::string& part : wanted) {
    if (std::ranges::none_of(valid,
                             [&](std::string_view known) { return LowerCase(known) == part; })) {
      const std::string word = name == "state" ? "state" : "types";
      throw IllegalArgument("Invalid " + word + " list '" + text + "'. Valid " + std::string(name) +
                            "s are: " + Join(valid, ", "));
    }
  }
  return wanted;
}

// Share and streams groups have tools of their own.
std::vector<Group> ConsumerGroupsOf(Cluster& cluster) {
  std::vector<Group> groups = ListGroups(cluster);
  std::erase_if(groups, [](const Group& group) {
    return !group.protocol_type.empty() && group.protocol_type != "consumer";
  });
  return groups;
}

void PrintGroups(Cluster& cluster, const Options& options) {
  constexpr std::string_view kStates[] = {
      "PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty",
      "Assigning",          "Reconciling"};
  constexpr std::string_view kTypes[] = {"Classic", "Consumer"};
  const bool with_type = options.Has("type");
  const bool with_state = options.Has("state");
  const std::set<std::string> types = ReadFilter(options, "type", kTypes);
  const std::set<std::string> states = ReadFilter(options, "state", kStates);
  std::vector<Group> groups = ConsumerGroupsOf(cluster);
  if (!with_type && !with_state) {
    for (const Group& group : groups) std::cout << ForTerminal(group.id) << "\n";
    return;
  }
  std::size_t width = 15;
  std::erase_if(groups, [&](const Group& group) {
    return (!types.empty() && !types.contains(LowerCase(group.type))) ||
           (!states.empty() && !states.contains(LowerCase(group.state)));
  });
  for (const Group& group : groups) width = std::max(width, group.id.size());
  const auto print = [&](const std::string& id, const std::string& type, const std::string& state) {
    std::cout << Padded(id, width + 10) << (with_type ? " " + Padded(type, 20) : "")
              << (with_state ? " " + Padded(state, 20) : "") << "\n";
  };
  print("GROUP", "TYPE", "STATE");
  for (const Group& group : groups) print(group.id, group.type, group.state);
}

bool DeleteChosenGroups(Cluster& cluster, const Options& options) {
  std::vector<std::string> deleted;
  std::vector<std::pair<std::string, std::string>> failed;
  for (const std::string& group : ChosenGroups(cluster, options)) {
    try {
      DeleteGroup(cluster, group);
      deleted.push_back("'" + group + "'");
    } catch (const Failure& failure) {
      failed.emplace_back(group, failure.ToString());
    }
  }
  if (failed.empty()) {
    std::cout << "Deletion of requested consumer groups (" << Join(deleted, ", ", ForTerminal)
              << ") was successful.\n";
    return true;
  }
  PrintGroupError("Deletion of some consumer groups failed:");
  for (const auto& [group, reason] : failed) {
    std::cout << "* Group '" << ForTerminal(group) << "' could not be deleted due to: " << reason
              << "\n";
  }
  if (!deleted.empty()) {
    std::cout << "\nThese consumer groups were deleted successfully: "
              << Join(deleted, ", ", ForTerminal) << "\n";
  }
  return !deleted.empty();
}

void ValidateRegex(const std::string& regex) {
  const Result<server::TopicPattern> pattern = server::TopicPattern::Parse(regex);
  std::cout << "The regular expression `" << regex << "` is "
            << (pattern ? "valid" : "invalid: " + pattern.error().detail) << ".\n";
}

// False if nothing of what was asked was done.
bool ManageGroups(const Options& options) {
  if (options.Has("validate-regex")) {
    ValidateRegex(options.Get("validate-regex"));
    return true;
  }
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  cluster.set_call_time(std::chrono::milliseconds(options.FindLong("timeout").value_or(30'000)));
  if (options.Has("delete")) return DeleteChosenGroups(cluster, options);
  if (options.Has("reset-offsets")) return ResetOffsets(cluster, options);
  if (options.Has("delete-offsets")) return DeleteOffsetsOfGroup(cluster, options);
  if (options.Has("list")) {
    PrintGroups(cluster, options);
  } else {
    DescribeGroups(cluster, options);
  }
  return true;
}

}  // namespace

std::vector<std::string> ChosenGroups(Cluster& cluster, const Options& options) {
  if (!options.Has("all-groups")) return options.All("group");
  std::vector<std::string> ids;
  for (const Group& group : ConsumerGroupsOf(cluster)) ids.push_back(group.id);
  return ids;
}

void PrintGroupError(std::string_view message) {
  std::cout << "\nError: " << ForTerminal(message) << "\n";
}

int RunConsumerGroups(const Arguments& arguments) {
  const Options options(kConsumerGroupsOptions, arguments, Options::OnMistake::kThrow);
  CheckAvailable(options);
  options.AnswerHelpAndVersion(kAboutConsumerGroups);
  CheckConsumerGroupsOptions(options);
  try {
    return ManageGroups(options) ? 0 : 1;
  } catch (const Failure& failure) {
    if (failure.ShortClass() == "IllegalArgumentException") options.Refuse(failure.message());
    const bool answered = failure.code() != protocol::ErrorCode::kNone;
    PrintGroupError("Executing consumer group command failed due to " +
                    (answered ? failure.ToString() : failure.message()));
    std::cout.flush();
    std::cerr << failure.Trace() << "\n";
    // That a group does not exist answers --describe; scripts poll for it.
    const bool is_described = options.Has("describe") && options.All("group").size() == 1 &&
                              failure.code() == protocol::ErrorCode::kGroupIdNotFound;
    return is_described ? 0 : 1;
  }
}

}  // namespace gneiss::tools
