// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "server/tools/consumer/partition_set.h"

namespace gneiss::tools::consumer {

// The client-side assignors of the classic group protocol. They do not consider racks.

inline constexpr std::string_view kRangeAssignor = "range";
inline constexpr std::string_view kRoundRobinAssignor = "roundrobin";
inline constexpr std::string_view kStickyAssignor = "sticky";
inline constexpr std::string_view kCooperativeStickyAssignor = "cooperative-sticky";

struct MemberSubscription {
  std::string member_id{};
  std::optional<std::string> instance_id{};
  std::set<std::string> topics{};
  PartitionSet owned{};
  std::int32_t generation = -1;  // in which it got `owned`
  std::string rack{};
};

using MemberAssignments = std::map<std::string, PartitionSet>;  // by member id

// The protocol name of one of Kafka's assignor classes.
std::optional<std::string_view> AssignorOfClass(std::string_view java_class);

// REQUIRES: `counts` has exactly the topics that the members subscribe to.
MemberAssignments AssignPartitions(std::string_view assignor,
                                   std::vector<MemberSubscription> members,
                                   const PartitionCounts& counts);

}  // namespace gneiss::tools::consumer
