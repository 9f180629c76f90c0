// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "server/admin/console/overview/cluster_reader.h"
#include "server/admin/console/overview/group_view.h"

namespace gneiss::server::console {

struct GroupListing {
  std::vector<GroupView> groups{};  // by name; not described
  std::vector<BrokerId> unreachable{};
  bool may_hide_groups = false;  // by ACLs
};

GroupListing ListClusterGroups(ClusterReader& reader);
// Adds the members, their assignments and the committed offsets.
Result<GroupView> DescribeListedGroup(ClusterReader& reader, GroupView group);
Result<GroupView> DescribeNamedGroup(ClusterReader& reader, const std::string& name);
// Adds what only the diagnosis needs to a described group.
void ReadGroupActivity(ClusterReader& reader, GroupView& group);

}  // namespace gneiss::server::console
