// SPDX-License-Identifier: Apache-2.0
#include "server/tools/typed_groups.h"

#include <algorithm>
#include <iostream>

#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

void CheckGroupToolOptions(const GroupTool& tool, const Options& options) {
  constexpr std::string_view kToolActions[] = {"list", "describe", "delete", "reset-offsets",
                                               "delete-offsets"};
  options.Require({"bootstrap-server"});
  for (const char* action : {"describe", "delete", "reset-offsets"})
    RequireOneOf(options, action, {"all-groups", "group"});
  RequireOneAction(options, kToolActions);
  tool.check(options);
  options.Forbid("group", {"all-groups", "list"});
  if (options.Has("describe")) CheckDescribe(options);
  if (options.Has("delete-offsets") && options.All("group").size() != 1)
    options.Refuse("Option [delete-offsets] takes one [group]");
  if (!options.Has("reset-offsets")) return;
  if (!options.Has("execute") && !options.Has("dry-run"))
    options.Refuse("Option [reset-offsets] takes the option: [execute] or [dry-run]");
  CheckResetScenario(options);
}

std::vector<Group> GroupsOfType(Cluster& cluster, const std::string& type) {
  std::vector<Group> groups = ListGroups(cluster);
  std::erase_if(groups, [&](const Group& group) { return LowerCase(group.type) != type; });
  return groups;
}

void PrintGroupsOfType(const GroupTool& tool, Cluster& cluster, const Options& options) {
  const std::set<std::string> states = ReadFilter(options, "state", tool.states);
  std::vector<Row> rows;
  for (const Group& group : GroupsOfType(cluster, tool.type)) {
    if (states.empty() || states.contains(LowerCase(group.state)))
      rows.push_back({group.id, group.state});
  }
  if (options.Has("state")) return PrintGroupTable(options, {{"GROUP"}, {"STATE"}}, rows);
  for (const Row& row : rows) std::cout << ForTerminal(row.front()) << "\n";
}

bool RunGroupAction(const GroupTool& tool, const Options& options) {
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  cluster.set_call_time(std::chrono::milliseconds(options.FindLong("timeout").value_or(30'000)));
  if (options.Has("list")) {
    PrintGroupsOfType(tool, cluster, options);
    return true;
  }
  std::vector<std::string> groups = options.All("group");
  if (options.Has("all-groups")) {
    for (const Group& group : GroupsOfType(cluster, tool.type)) groups.push_back(group.id);
  }
  if (options.Has("describe")) return tool.describe(cluster, options, groups);
  if (options.Has("delete")) return tool.delete_groups(cluster, options, groups);
  if (options.Has("reset-offsets")) return tool.reset_offsets(cluster, options, groups);
  return tool.delete_offsets(cluster, options, groups);
}

}  // namespace

int RunGroupTool(const GroupTool& tool, const Arguments& arguments) {
  const std::vector<OptionSpec> specs = GroupOptionsWith(tool.options);
  const Options options(specs, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion("Lists, describes and deletes " + tool.type +
                               " groups, and changes their offsets.");
  CheckGroupToolOptions(tool, options);
  try {
    return RunGroupAction(tool, options) ? 0 : 1;
  } catch (const Failure& failure) {
    ReportGroupFailure(options, tool.type, failure);
    return 1;
  }
}

void RequireOneOf(const Options& options, const std::string& action,
                  const std::vector<std::string>& names) {
  const auto is_given = [&](const std::string& name) { return options.Has(name); };
  if (!is_given(action) || std::ranges::any_of(names, is_given)) return;
  options.Refuse("Option [" + action + "] takes one of these options: [" + Join(names, "], [") +
                 "]");
}

std::string CoordinatorColumn(Cluster& cluster, const std::string& group, const std::string& gap) {
  return cluster.AtCoordinator({group}, [&](std::int32_t id) {
    const Node& node = cluster.NodeOf(id);
    return node.host + ":" + std::to_string(node.port) + gap + "(" + std::to_string(id) + ")";
  });
}

std::string NumberOrDash(std::int64_t number) { return number < 0 ? "-" : std::to_string(number); }

void PrintGroupTable(const Options& options, const std::vector<GroupColumn>& columns,
                     std::vector<Row> rows) {
  Row& head = *rows.emplace(rows.begin());
  for (const GroupColumn& column : columns) head.emplace_back(column.name);
  std::vector<std::string> lines(rows.size());
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].is_verbose && !options.Has("verbose")) continue;
    std::size_t width = columns[i].width;
    for (const Row& row : rows) width = std::max(width, row[i].size());
    for (std::size_t line = 0; line < rows.size(); ++line) {
      const std::string& text = rows[line][i];
      lines[line] += i + 1 < columns.size() ? Padded(text, width) + " " : ForTerminal(text);
    }
  }
  for (const std::string& line : lines) std::cout << line << "\n";
}

}  // namespace gneiss::tools
