// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "server/tools/cluster.h"
#include "server/tools/consumer_groups.h"
#include "server/tools/table.h"

// What kafka-share-groups and kafka-streams-groups have in common.
namespace gneiss::tools {

struct GroupTool {
  // Returns false if it failed, after printing why.
  using Action = bool (*)(Cluster&, const Options&, const std::vector<std::string>& groups);

  std::string type;                     // "share" or "streams"
  std::span<const OptionSpec> options;  // besides the common ones
  std::span<const std::string_view> states;
  void (*check)(const Options&);
  Action describe;
  Action delete_groups;
  Action reset_offsets;
  Action delete_offsets;
};
int RunGroupTool(const GroupTool& tool, const Arguments& arguments);

// Refuses `action` without any of the options `names`.
void RequireOneOf(const Options& options, const std::string& action,
                  const std::vector<std::string>& names);

// ShareGroupDescribe or StreamsGroupDescribe. Throws the group's error.
template <class Response, class Request>
typename Response::DescribedGroup DescribeAtCoordinator(Cluster& cluster, const std::string& group,
                                                        Request request) {
  request.group_ids = {group};
  return cluster.AtCoordinator({group}, [&](std::int32_t node) {
    auto described = cluster.Call<Response>(request, node).groups.at(0);
    Check(described.error_code, described.error_message);
    return described;
  });
}

// "host:port", `gap`, "(id)".
std::string CoordinatorColumn(Cluster& cluster, const std::string& group, const std::string& gap);
std::string NumberOrDash(std::int64_t number);  // "-" if negative

struct GroupColumn {
  std::string_view name;
  std::size_t width = 15;   // at least
  bool is_verbose = false;  // shown only with --verbose
};
// The last column is not padded. Each row has a text for every column.
void PrintGroupTable(const Options& options, const std::vector<GroupColumn>& columns,
                     std::vector<Row> rows);

}  // namespace gneiss::tools
