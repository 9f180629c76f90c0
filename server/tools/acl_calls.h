// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/metadata/acl.h"
#include "server/tools/cluster.h"

namespace gneiss::tools {

// Access control lists: who may do what.

using server::AclOperation;
using server::AclPatternType;
using server::AclPermission;
using server::AclResourceType;

// What is protected, or, in a filter, whose lists are meant.
struct AclResource {
  AclResourceType type = AclResourceType::kTopic;
  std::string name;
  AclPatternType pattern = AclPatternType::kLiteral;

  auto operator<=>(const AclResource&) const = default;
  std::string ToString() const;
};

struct AclEntry {
  std::string principal;
  std::string host;
  AclOperation operation = AclOperation::kAll;
  AclPermission permission = AclPermission::kAllow;

  auto operator<=>(const AclEntry&) const = default;
  std::string ToString() const;
};

using Acls = std::map<AclResource, std::set<AclEntry>>;

// "READ"; nothing for a name that is no operation, in any spelling.
std::string_view OperationName(AclOperation operation);
std::optional<AclOperation> ParseOperation(std::string_view name);
std::string_view TypeName(AclResourceType type);

// Nothing as a filter: all.
Acls DescribeAcls(Cluster& cluster, const std::optional<AclResource>& filter);
void CreateAcls(Cluster& cluster, const AclResource& resource, const std::set<AclEntry>& entries);
// No entries: all of them. Returns how many it has deleted.
std::size_t DeleteAcls(Cluster& cluster, const AclResource& filter,
                       const std::set<AclEntry>& entries);

}  // namespace gneiss::tools
