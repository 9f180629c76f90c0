// SPDX-License-Identifier: Apache-2.0
#include "server/tools/group_command.h"

#include <algorithm>
#include <iostream>

#include "server/tools/lists.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kGroupCommandOptions[] = {
    {"all-groups", Takes::kNothing, "", "Instead of --group: all groups."},
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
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
    {"state", Takes::kMaybeValue, "state,...",
     "With --describe: the state. With --list: states too, or only groups in these."},
    {"timeout", Takes::kValue, "ms", "How long each call may take; default: 30000."},
    {"to-current", Takes::kNothing, "", "Reset to the committed offsets."},
    {"to-datetime", Takes::kValue, "YYYY-MM-DDThh:mm:ss.sss", "Reset to the offsets of that time."},
    {"to-earliest", Takes::kNothing, "", "Reset to the earliest offsets."},
    {"to-latest", Takes::kNothing, "", "Reset to the latest offsets."},
    {"to-offset", Takes::kValue, "offset", "Reset to this offset."},
    {"verbose", Takes::kNothing, "", "With --describe: more columns."},
};

constexpr std::string_view kScenarios[] = {"to-offset",   "shift-by",  "to-datetime", "by-duration",
                                           "to-earliest", "to-latest", "to-current",  "from-file"};

std::size_t CountGiven(const Options& options, std::span<const std::string_view> names) {
  return static_cast<std::size_t>(
      std::ranges::count_if(names, [&](std::string_view name) { return options.Has(name); }));
}

std::string Listed(std::span<const std::string_view> names) {
  return Join(names, ", ", [](std::string_view name) { return "[" + std::string(name) + "]"; });
}

}  // namespace

std::vector<OptionSpec> GroupOptionsWith(std::span<const OptionSpec> own) {
  return MergeOptions(kGroupCommandOptions, own);
}

void CheckDescribe(const Options& options) {
  constexpr std::string_view kViews[] = {"members", "offsets", "state"};
  if (CountGiven(options, kViews) > 1) {
    options.Refuse("Option [describe] takes at most one of these options: " + Listed(kViews));
  }
  if (options.Find("state")) options.Refuse("Option [describe] does not take a value for [state]");
}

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

void PrintActiveGroupError(const std::string& group, const std::string& state) {
  PrintGroupError("Assignments can only be reset if the group '" + group +
                  "' is inactive, but the current state is " + state + ".");
}

void PrintGroupError(std::string_view message) {
  std::cout << "\nError: " << ForTerminal(message) << "\n";
}

void CheckResetScenario(const Options& options) {
  if (options.Has("dry-run") && options.Has("execute")) {
    options.Refuse("Option [reset-offsets] only accepts one of [execute] and [dry-run]");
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

void RequireOneAction(const Options& options, std::span<const std::string_view> actions) {
  if (CountGiven(options, actions) != 1) {
    options.Refuse(
        "Command must include exactly one action: " +
        Join(actions, ", ", [](std::string_view name) { return "--" + std::string(name); }));
  }
}

void RequireGroups(const Options& options) {
  const bool has_groups = options.Has("group") || options.Has("all-groups");
  for (const std::string_view action : {"describe", "delete", "reset-offsets"}) {
    if (options.Has(action) && !has_groups) {
      options.Refuse("Option [" + std::string(action) +
                     "] takes one of these options: [group], [all-groups]");
    }
  }
}

bool DeleteAndReport(const std::string& type, const std::vector<std::string>& groups,
                     const std::function<void(const std::string&)>& delete_group) {
  std::vector<std::string> deleted;
  std::vector<std::pair<std::string, std::string>> failed;
  for (const std::string& group : groups) {
    try {
      delete_group(group);
      deleted.push_back("'" + group + "'");
    } catch (const Failure& failure) {
      failed.emplace_back(group, failure.ToString());
    }
  }
  if (failed.empty()) {
    std::cout << "Deletion of requested " << type << " groups (" << Join(deleted, ", ", ForTerminal)
              << ") was successful.\n";
    return true;
  }
  PrintGroupError("Deletion of some " + type + " groups failed:");
  for (const auto& [group, reason] : failed) {
    std::cout << "* Group '" << ForTerminal(group) << "' could not be deleted due to: " << reason
              << "\n";
  }
  if (!deleted.empty()) {
    std::cout << "\nThese " << type
              << " groups were deleted successfully: " << Join(deleted, ", ", ForTerminal) << "\n";
  }
  return false;
}

void ReportGroupFailure(const Options& options, const std::string& type, const Failure& failure) {
  if (failure.ShortClass() == "IllegalArgumentException") options.Refuse(failure.message());
  const bool answered = failure.code() != protocol::ErrorCode::kNone;
  PrintGroupError("Executing " + type + " group command failed due to " +
                  (answered ? failure.ToString() : failure.message()));
  std::cout.flush();
  std::cerr << failure.Trace() << "\n";
}

}  // namespace gneiss::tools
