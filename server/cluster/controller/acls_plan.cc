// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/acls_plan.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "server/cluster/controller/broker_protections.h"
#include "server/metadata/metadata_version.h"

namespace gneiss::server {
namespace {

using Creation = protocol::CreateAclsRequest::AclCreation;

template <class Enum>
Enum As(std::int8_t number) {
  return static_cast<Enum>(number);
}

AclResource ResourceOf(const Creation& creation) {
  return {.type = As<AclResourceType>(creation.resource_type),
          .pattern = As<AclPatternType>(creation.resource_pattern_type),
          .name = creation.resource_name};
}

AclRule RuleOf(const Creation& creation) {
  return {.principal = creation.principal,
          .host = creation.host,
          .operation = As<AclOperation>(creation.operation),
          .permission = As<AclPermission>(creation.permission_type)};
}

std::optional<std::string> FaultOfHost(const std::string& host) {
  if (host.empty()) return "Host pattern cannot be null or empty";
  if (!host.contains('/') || AddressRange::Parse(host)) return std::nullopt;
  return "Invalid CIDR notation '" + host + "': Could not parse [" + host + "]";
}

// Why there can be no such ACL.
std::optional<std::string> FaultOf(const AclResource& resource, const AclRule& rule) {
  if (resource.type == AclResourceType::kCluster && resource.name != kClusterResource) {
    return "The only valid name for the CLUSTER resource is " + std::string(kClusterResource);
  }
  if (resource.name.empty()) return "Invalid empty resource name";
  if (!rule.principal.contains(':')) {
    return "Could not parse principal from `" + rule.principal +
           "` (no colon is present separating the principal type from the principal name)";
  }
  return FaultOfHost(rule.host);
}

template <class Filter>
bool NameMatches(const Filter& filter, const AclResource& resource) {
  const auto pattern = As<AclPatternType>(filter.pattern_type_filter);
  const bool has_pattern = pattern == AclPatternType::kAny || pattern == AclPatternType::kMatch ||
                           pattern == resource.pattern;
  if (!has_pattern) return false;
  if (!filter.resource_name_filter) return true;
  const std::string& name = *filter.resource_name_filter;
  if (resource.name == name) return true;
  if (pattern != AclPatternType::kMatch) return false;
  return resource.pattern == AclPatternType::kPrefixed ? name.starts_with(resource.name)
                                                       : resource.name == kEverything;
}

// DescribeAcls and DeleteAcls have the same filters.
template <class Filter>
bool Matches(const Filter& filter, const AclResource& resource) {
  const auto type = As<AclResourceType>(filter.resource_type_filter);
  return (type == AclResourceType::kAny || type == resource.type) && NameMatches(filter, resource);
}

template <class Filter>
bool Matches(const Filter& filter, const AclRule& rule) {
  const auto operation = As<AclOperation>(filter.operation);
  const auto permission = As<AclPermission>(filter.permission_type);
  return (!filter.principal_filter || *filter.principal_filter == rule.principal) &&
         (!filter.host_filter || *filter.host_filter == rule.host) &&
         (operation == AclOperation::kAny || operation == rule.operation) &&
         (permission == AclPermission::kAny || permission == rule.permission);
}

using Found = std::map<AclResource, std::vector<AclTable::Entry>>;  // in an order that is kept

template <class Filter>
Found Find(const AclTable& acls, const Filter& filter) {
  Found found;
  acls.VisitAll([&](const AclResource& resource, const AclTable::Entries& entries) {
    if (!Matches(filter, resource)) return;
    for (const AclTable::Entry& entry : entries) {
      if (Matches(filter, entry.rule)) found[resource].push_back(entry);
    }
  });
  for (auto& [resource, entries] : found) {
    std::ranges::sort(entries, {}, &AclTable::Entry::rule);
  }
  return found;
}

protocol::DeleteAclsResponse::DeleteAclsMatchingAcl Describe(const AclResource& resource,
                                                             const AclRule& rule) {
  protocol::DeleteAclsResponse::DeleteAclsMatchingAcl acl;
  acl.error_message = std::nullopt;
  acl.resource_type = static_cast<std::int8_t>(resource.type);
  acl.resource_name = resource.name;
  acl.pattern_type = static_cast<std::int8_t>(resource.pattern);
  acl.principal = rule.principal;
  acl.host = rule.host;
  acl.operation = static_cast<std::int8_t>(rule.operation);
  acl.permission_type = static_cast<std::int8_t>(rule.permission);
  return acl;
}

}  // namespace

Plan<protocol::CreateAclsResponse> PlanCreateAcls(const MetadataImage& image,
                                                  const protocol::CreateAclsRequest& request,
                                                  std::int16_t metadata_version) {
  Plan<protocol::CreateAclsResponse> plan;
  std::set<std::pair<AclResource, AclRule>> fresh;
  const std::optional<BrokerId> skipping = FindBrokerThatSkipsAcls(image);
  for (const Creation& creation : request.creations) {
    auto& result = plan.response.results.emplace_back();
    const AclResource resource = ResourceOf(creation);
    const AclRule rule = RuleOf(creation);
    if (std::optional<std::string> fault = FaultOf(resource, rule)) {
      Refuse(result, {ErrorCode::kInvalidRequest, std::move(*fault)});
    } else if (skipping) {
      Refuse(result, {ErrorCode::kSecurityDisabled,
                      "Broker " + std::to_string(skipping->value()) +
                          " has no authorizer.class.name, and would not enforce this ACL."});
    } else if (rule.host.contains('/') && metadata_version < kCidrAclsSince) {
      Refuse(result, NeedsMetadataVersion("A host in CIDR notation", kCidrAclsSince));
    } else if (!image.acls().Contains(resource, rule) && fresh.emplace(resource, rule).second) {
      plan.records.emplace_back(AclRecord(Uuid::Random(), resource, rule));
    }
  }
  if (RefuseTooMany(plan.records, "ACLs", plan.response.results)) plan.records.clear();
  return plan;
}

Plan<protocol::DeleteAclsResponse> PlanDeleteAcls(const MetadataImage& image,
                                                  const protocol::DeleteAclsRequest& request) {
  Plan<protocol::DeleteAclsResponse> plan;
  std::set<Uuid> removed;
  for (const auto& filter : request.filters) {
    auto& result = plan.response.filter_results.emplace_back();
    result.error_message = std::nullopt;
    for (const auto& [resource, entries] : Find(image.acls(), filter)) {
      for (const AclTable::Entry& entry : entries) {
        result.matching_acls.push_back(Describe(resource, entry.rule));
        if (!removed.insert(entry.id).second) continue;  // two filters match it
        protocol::RemoveAccessControlEntryRecord record;
        record.id = entry.id;
        plan.records.emplace_back(record);
      }
    }
  }
  if (RefuseTooMany(plan.records, "ACLs", plan.response.filter_results)) {
    plan.records.clear();
    for (auto& result : plan.response.filter_results) result.matching_acls.clear();
  }
  return plan;
}

protocol::DescribeAclsResponse DescribeAcls(const MetadataImage& image,
                                            const protocol::DescribeAclsRequest& request) {
  protocol::DescribeAclsResponse response;
  for (const auto& [resource, entries] : Find(image.acls(), request)) {
    auto& described = response.resources.emplace_back();
    described.resource_type = static_cast<std::int8_t>(resource.type);
    described.resource_name = resource.name;
    described.pattern_type = static_cast<std::int8_t>(resource.pattern);
    for (const AclTable::Entry& entry : entries) {
      described.acls.push_back(
          {.principal = entry.rule.principal,
           .host = entry.rule.host,
           .operation = static_cast<std::int8_t>(entry.rule.operation),
           .permission_type = static_cast<std::int8_t>(entry.rule.permission)});
    }
  }
  return response;
}

}  // namespace gneiss::server
