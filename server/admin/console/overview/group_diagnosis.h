// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/admin/console/overview/group_view.h"

namespace gneiss::server::console {

struct GroupProblem {
  std::string_view reason;  // docs/console-api.md lists them
  std::string message;
  std::string_view advice;
  std::vector<TopicPartition> partitions{};
};

std::string MemberText(const MemberView& member);
std::string DurationText(double seconds);

// Why a group is stuck; empty if it is not. `stalled_after` is in seconds, and its default depends
// on the group's type.
std::vector<GroupProblem> DiagnoseGroup(const GroupView& group,
                                        std::optional<double> stalled_after);

// "problem", "unknown", "behind" (records wait, and the group is at work) or "caught_up".
std::string_view GroupHealth(const GroupView& group, const std::vector<GroupProblem>& problems,
                             std::optional<double> stalled_after);

}  // namespace gneiss::server::console
