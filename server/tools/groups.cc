// SPDX-License-Identifier: Apache-2.0
// kafka-groups

#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

#include "server/tools/group_calls.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutGroups = "This tool helps to list groups of all types.";

constexpr OptionSpec kGroupsOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"consumer", Takes::kNothing, "", "Only groups of consumers, of either protocol."},
    {"group-type", Takes::kValue, "type", "Only classic, consumer, share or streams groups."},
    {"list", Takes::kNothing, "", "List groups. Required."},
    {"protocol", Takes::kValue, "protocol", "Only groups whose members speak this protocol."},
    {"share", Takes::kNothing, "", "Only share groups."},
    {"streams", Takes::kNothing, "", "Only streams groups."},
};

void CheckGroupsOptions(const Options& options) {
  options.Require({"bootstrap-server"});
  if (!options.Has("list")) options.Refuse("Command must include exactly one action: --list.");
  if (options.Has("group-type")) {
    constexpr std::string_view kTypes[] = {"classic", "consumer", "share", "streams"};
    if (std::ranges::count(kTypes, LowerCase(options.Get("group-type"))) == 0) {
      throw IllegalArgument("--group-type must be a valid group type.");
    }
  }
  options.Forbid("consumer", {"group-type", "protocol", "share", "streams"});
  options.Forbid("share", {"consumer", "group-type", "protocol", "streams"});
  options.Forbid("streams", {"consumer", "group-type", "protocol", "share"});
}

bool IsAskedFor(const Group& group, const Options& options) {
  if (options.Has("consumer")) {
    return group.protocol_type == "consumer" || group.protocol_type.empty() ||
           group.type == "Consumer";
  }
  if (options.Has("share")) return group.type == "Share";
  if (options.Has("streams")) return group.type == "Streams";
  return (!options.Has("group-type") ||
          LowerCase(group.type) == LowerCase(options.Get("group-type"))) &&
         (!options.Has("protocol") || group.protocol_type == options.Get("protocol"));
}

void ListChosenGroups(const Options& options) {
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  std::vector<Group> groups = ListGroups(cluster);
  std::erase_if(groups, [&](const Group& group) { return !IsAskedFor(group, options); });
  std::size_t width = 20;
  for (const Group& group : groups) {
    width = std::max({width, group.id.size(), group.protocol_type.size()});
  }
  std::cout << Padded("GROUP", width) << " " << Padded("TYPE", width) << " "
            << Padded("PROTOCOL", width) << "\n";
  for (const Group& group : groups) {
    // Brokers before 3.8 do not tell the type.
    std::cout << Padded(group.id, width) << " "
              << Padded(group.type == "Unknown" ? "" : group.type, width) << " "
              << Padded(group.protocol_type, width) << " \n";
  }
}

}  // namespace

int RunGroups(const Arguments& arguments) {
  const Options options(kGroupsOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion(kAboutGroups);
  CheckGroupsOptions(options);
  try {
    ListChosenGroups(options);
  } catch (const Failure& failure) {
    std::cout << "Error while executing groups command : " << failure.message() << "\n";
    Log(LogLevel::kError, failure.ToString(), "org.apache.kafka.tools.GroupsCommand");
    return 1;
  }
  return 0;
}

}  // namespace gneiss::tools
