// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "server/coordinator/group/assignor/assignor.h"

namespace gneiss::server {

inline constexpr std::string_view kShareAssignorName = "simple";

// The assignor of share groups. Topics with the same subscribers are assigned together: each of
// their partitions goes to ceil(subscribers / partitions) members, so that no member is idle.
// Members keep their partitions as far as the balance allows.
GroupAssignment AssignSharePartitions(const std::vector<MemberSpec>& members,
                                      const PartitionsByTopic& assignable);

}  // namespace gneiss::server
