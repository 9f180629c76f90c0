// SPDX-License-Identifier: Apache-2.0
#include "server/tools/acl_calls.h"

#include <cstddef>
#include <cstdint>
#include <iterator>

#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/describe_acls.h"
#include "server/metadata/acl_names.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::CreateAclsRequest;
using protocol::CreateAclsResponse;
using protocol::DeleteAclsRequest;
using protocol::DeleteAclsResponse;
using protocol::DescribeAclsRequest;
using protocol::DescribeAclsResponse;

constexpr std::int8_t kAnything = 1;  // of every kind, in filters

template <class Kind>
std::int8_t NumberOf(Kind kind) {
  return static_cast<std::int8_t>(kind);
}

}  // namespace

std::string_view OperationName(AclOperation operation) {
  return server::AclName(server::kAclOperationNames, operation);
}
std::string_view TypeName(AclResourceType type) {
  return server::AclName(server::kAclResourceTypeNames, type);
}

std::optional<AclOperation> ParseOperation(std::string_view name) {
  const auto plain = [](std::string_view text) {
    std::string letters = UpperCase(text);
    std::erase(letters, '_');
    return letters;
  };
  for (std::size_t number = 2; number < std::size(server::kAclOperationNames); ++number) {
    if (plain(server::kAclOperationNames[number]) == plain(name))
      return static_cast<AclOperation>(number);
  }
  return std::nullopt;
}

std::string AclResource::ToString() const {
  return "ResourcePattern(resourceType=" + std::string(TypeName(type)) +
         ", name=" + ForTerminal(name) +
         ", patternType=" + std::string(server::AclName(server::kAclPatternNames, pattern)) + ")";
}

std::string AclEntry::ToString() const {
  return "(principal=" + ForTerminal(principal) + ", host=" + host +
         ", operation=" + std::string(OperationName(operation)) +
         ", permissionType=" + (permission == AclPermission::kAllow ? "ALLOW" : "DENY") + ")";
}

Acls DescribeAcls(Cluster& cluster, const std::optional<AclResource>& filter) {
  DescribeAclsRequest request;
  request.resource_type_filter = kAnything;
  request.resource_name_filter.reset();
  request.pattern_type_filter = kAnything;
  request.principal_filter.reset();
  request.host_filter.reset();
  request.operation = kAnything;
  request.permission_type = kAnything;
  if (filter) {
    request.resource_type_filter = NumberOf(filter->type);
    request.resource_name_filter = filter->name;
    request.pattern_type_filter = NumberOf(filter->pattern);
  }
  const auto response = cluster.Call<DescribeAclsResponse>(request);
  Check(response.error_code, response.error_message);
  Acls acls;
  for (const auto& found : response.resources) {
    const AclResource resource{static_cast<AclResourceType>(found.resource_type),
                               found.resource_name,
                               static_cast<AclPatternType>(found.pattern_type)};
    for (const auto& acl : found.acls) {
      acls[resource].insert({acl.principal, acl.host, static_cast<AclOperation>(acl.operation),
                             static_cast<AclPermission>(acl.permission_type)});
    }
  }
  return acls;
}

void CreateAcls(Cluster& cluster, const AclResource& resource, const std::set<AclEntry>& entries) {
  CreateAclsRequest request;
  for (const AclEntry& entry : entries) {
    request.creations.push_back({NumberOf(resource.type), resource.name, NumberOf(resource.pattern),
                                 entry.principal, entry.host, NumberOf(entry.operation),
                                 NumberOf(entry.permission)});
  }
  for (const auto& result : cluster.Call<CreateAclsResponse>(request).results) {
    Check(result.error_code, result.error_message);
  }
}

std::size_t DeleteAcls(Cluster& cluster, const AclResource& filter,
                       const std::set<AclEntry>& entries) {
  DeleteAclsRequest request;
  const auto add = [&](const std::optional<std::string>& principal,
                       const std::optional<std::string>& host, std::int8_t operation,
                       std::int8_t permission) {
    request.filters.push_back({NumberOf(filter.type), filter.name, NumberOf(filter.pattern),
                               principal, host, operation, permission});
  };
  if (entries.empty()) add(std::nullopt, std::nullopt, kAnything, kAnything);
  for (const AclEntry& entry : entries) {
    add(entry.principal, entry.host, NumberOf(entry.operation), NumberOf(entry.permission));
  }
  std::size_t deleted = 0;
  for (const auto& result : cluster.Call<DeleteAclsResponse>(request).filter_results) {
    Check(result.error_code, result.error_message);
    for (const auto& acl : result.matching_acls) Check(acl.error_code, acl.error_message);
    deleted += result.matching_acls.size();
  }
  return deleted;
}

}  // namespace gneiss::tools
