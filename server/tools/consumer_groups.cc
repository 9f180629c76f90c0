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
    {"all-topics", Takes::kNothing, "", "Instead of --topic: all topics with offsets."},
    {"by-duration", Takes::kValue, "PnDTnHnMnS", "Reset to the offsets of so long ago."},
    {"shift-by", Takes::kValue, "number",
     "Reset to so many records later, or earlier if negative."},
    {"topic", Takes::kValue, "topic[:0,1,2]", "The topic, or some of its partitions."},
    {"type", Takes::kMaybeValue, "type,...",
     "With --list: types too, or only groups of these: classic, consumer."},
    {"validate-regex", Takes::kValue, "regex", "Check an expression for subscriptions."},
};

constexpr std::string_view kGroupActions[] = {"list",          "describe",       "delete",
                                              "reset-offsets", "delete-offsets", "validate-regex"};

void CheckReset(const Options& options) {
  if (!options.Has("dry-run") && !options.Has("execute")) {
    std::cerr
        << "WARN: No action will be performed as the --execute option is missing. In version "
           "5.0, this command will require either --dry-run or --execute to be specified. You "
           "should add the --dry-run option explicitly if you are scripting this command and "
           "want to keep the current default behavior without prompting.\n";
  }
  CheckResetScenario(options);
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
  RequireGroups(options);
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
  RequireOneAction(options, kGroupActions);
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

bool ValidateRegex(const std::string& regex) {
  const Result<server::TopicPattern> pattern = server::TopicPattern::Parse(regex);
  std::cout << "The regular expression `" << regex << "` is "
            << (pattern ? "valid" : "invalid: " + pattern.error().detail) << ".\n";
  return pattern.has_value();
}

// False unless all that was asked was done.
bool ManageGroups(const Options& options) {
  if (options.Has("validate-regex")) return ValidateRegex(options.Get("validate-regex"));
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  cluster.set_call_time(std::chrono::milliseconds(options.FindLong("timeout").value_or(30'000)));
  if (options.Has("delete")) {
    return DeleteAndReport("consumer", ChosenGroups(cluster, options),
                           [&](const std::string& group) { DeleteGroup(cluster, group); });
  }
  if (options.Has("reset-offsets")) return ResetOffsets(cluster, options);
  if (options.Has("delete-offsets"))
    return DeleteOffsetsOfGroup(cluster, options.Get("group"), options.All("topic"));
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

int RunConsumerGroups(const Arguments& arguments) {
  const std::vector<OptionSpec> specs = GroupOptionsWith(kConsumerGroupsOptions);
  const Options options(specs, arguments, Options::OnMistake::kThrow);
  CheckAvailable(options);
  options.AnswerHelpAndVersion(kAboutConsumerGroups);
  CheckConsumerGroupsOptions(options);
  try {
    return ManageGroups(options) ? 0 : 1;
  } catch (const Failure& failure) {
    ReportGroupFailure(options, "consumer", failure);
    // That a group does not exist answers --describe; scripts poll for it.
    const bool is_described = options.Has("describe") && options.All("group").size() == 1 &&
                              failure.code() == protocol::ErrorCode::kGroupIdNotFound;
    return is_described ? 0 : 1;
  }
}

}  // namespace gneiss::tools
