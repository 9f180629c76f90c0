// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/coordinator/group/streams/streams_members.h"
#include "server/coordinator/group/streams/streams_topology.h"

namespace gneiss::server {

inline constexpr char kStickyTaskAssignor[] = "sticky";

// The new target of every member, by member id. The members' counts of active tasks differ by one
// at most. Within that bound a task stays with its owner, or else goes to a member that has its
// state. No process gets a task twice, so too few processes mean fewer standbys.
std::map<std::string, TaskRoles> AssignStickyTasks(const TopologyTasks& topology,
                                                   const StreamsMembers::ById& members,
                                                   std::int32_t standby_replicas);

}  // namespace gneiss::server
