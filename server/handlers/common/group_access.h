// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {

// Whether a client may commit (kRead) or delete (kDelete) a group's offsets. Those of
// kUpstreamGroup decide what is forwarded, so they also need Alter on the cluster.
inline bool MayChangeOffsets(const Access& access, AclOperation operation, std::string_view group) {
  return access.MayGroup(operation, group) &&
         (group != kUpstreamGroup || access.MayCluster(AclOperation::kAlter));
}

}  // namespace gneiss::server
