// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <string>

#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/resources.h"
#include "server/metadata/acl_names.h"

namespace gneiss::server::console {
namespace {

constexpr char kAccessListsNeed[] = "ACLs and users need Describe on the cluster";

// Without an authorizer, its error code is SECURITY_DISABLED.
Result<protocol::DescribeAclsResponse> DescribeAllAcls(const ConsoleRequest& request) {
  constexpr std::int8_t kAny = 1;
  const protocol::DescribeAclsRequest message{.resource_type_filter = kAny,
                                              .resource_name_filter = std::nullopt,
                                              .pattern_type_filter = kAny,
                                              .principal_filter = std::nullopt,
                                              .host_filter = std::nullopt,
                                              .operation = kAny,
                                              .permission_type = kAny};
  GNEISS_ASSIGN_OR_RETURN(auto response,
                          request.kafka.ToSelf().Call<protocol::DescribeAclsResponse>(message));
  if (response.error_code == ToWire(protocol::ErrorCode::kSecurityDisabled)) return response;
  GNEISS_RETURN_IF_ERROR(CheckErrorCode(response.error_code, kAccessListsNeed));
  return response;
}

boost::json::object& UserRow(OrderedRows& rows, const std::string& principal) {
  boost::json::object& row = rows[{principal}];
  if (row.empty())
    row = {{"principal", principal}, {"credentials", boost::json::array()}, {"acl_count", 0}};
  return row;
}

}  // namespace

JsonResult GetAcls(ClusterReader& reader) {
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(reader.request().http.target.query));
  GNEISS_ASSIGN_OR_RETURN(const auto response, DescribeAllAcls(reader.request()));
  const std::string_view principal = QueryText(reader.request().http.target.query, "principal");
  OrderedRows rows;
  for (const auto& resource : response.resources) {
    const std::string type(AclName(kAclResourceTypeNames, resource.resource_type));
    const std::string pattern(AclName(kAclPatternNames, resource.pattern_type));
    for (const auto& acl : resource.acls) {
      if (!principal.empty() && acl.principal != principal) continue;
      if (!paging.Matches(acl.principal) && !paging.Matches(resource.resource_name)) continue;
      const std::string operation(AclName(kAclOperationNames, acl.operation));
      const std::string permission(AclName(kAclPermissionNames, acl.permission_type));
      rows[{acl.principal, type, resource.resource_name, pattern, operation, permission,
            acl.host}] = {{"principal", acl.principal}, {"host", acl.host},
                          {"permission", permission},   {"operation", operation},
                          {"resource_type", type},      {"resource_name", resource.resource_name},
                          {"pattern_type", pattern}};
    }
  }
  boost::json::object out = PageJson("acls", rows, paging);
  out["authorizer"] = response.error_code == 0;
  return out;
}

JsonResult GetUsers(ClusterReader& reader) {
  const ConsoleRequest& request = reader.request();
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(request.http.target.query));
  GNEISS_ASSIGN_OR_RETURN(const auto acls, DescribeAllAcls(request));
  const protocol::DescribeUserScramCredentialsRequest message{.users = std::nullopt};
  GNEISS_ASSIGN_OR_RETURN(
      const auto scram,
      request.kafka.ToSelf().Call<protocol::DescribeUserScramCredentialsResponse>(message));
  GNEISS_RETURN_IF_ERROR(CheckErrorCode(scram.error_code, kAccessListsNeed));
  OrderedRows rows;
  for (const auto& user : scram.results) {
    boost::json::array& credentials = UserRow(rows, "User:" + user.user)["credentials"].get_array();
    for (const auto& one : user.credential_infos) {
      credentials.push_back({{"mechanism", one.mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"},
                             {"iterations", one.iterations}});
    }
  }
  for (const auto& resource : acls.resources) {
    for (const auto& acl : resource.acls) ++UserRow(rows, acl.principal)["acl_count"].get_int64();
  }
  std::erase_if(rows, [&](const auto& row) { return !paging.Matches(row.first.front()); });
  return PageJson("users", rows, paging);
}

}  // namespace gneiss::server::console
