// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/create_acls.h"

#include <algorithm>
#include <utility>

#include "protocol/error_codes.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/refused_answers.h"
#include "server/handlers/common/acl_refusal.h"
#include "server/handlers/common/audit_log.h"
#include "server/handlers/common/from_client.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

using protocol::CreateAclsRequest;
using protocol::ErrorCode;
using Creation = CreateAclsRequest::AclCreation;

bool IsUnknownAcl(const Creation& creation) {
  return creation.resource_type == 0 || creation.resource_pattern_type == 0 ||
         creation.operation == 0 || creation.permission_type == 0;
}

// What only a filter can have.
bool IsFilter(const Creation& creation) {
  const auto pattern = static_cast<AclPatternType>(creation.resource_pattern_type);
  return creation.resource_type == static_cast<std::int8_t>(AclResourceType::kAny) ||
         pattern == AclPatternType::kAny || pattern == AclPatternType::kMatch ||
         creation.operation == static_cast<std::int8_t>(AclOperation::kAny) ||
         creation.permission_type == static_cast<std::int8_t>(AclPermission::kAny);
}

}  // namespace

boost::asio::awaitable<CreateAclsHandler::Response> CreateAclsHandler::Handle(RequestContext& ctx,
                                                                              Request request) {
  if (std::ranges::any_of(request.creations, IsUnknownAcl)) {
    ctx.CloseConnection("CreateAcls with an unknown enumeration");
    co_return Response();
  }
  if (const auto refusal = WhyNoAcls(ctx, AclOperation::kAlter)) {
    co_return Refused<Response>(request, *refusal);
  }
  if (std::ranges::any_of(request.creations, IsFilter)) {
    co_return Refused<Response>(request,
                                {ErrorCode::kUnknownServerError,
                                 "The server experienced an unexpected error when processing the "
                                 "request."});
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  for (std::size_t i = 0; i < std::min(request.creations.size(), response.results.size()); ++i) {
    if (response.results[i].error_code != 0) continue;
    const Creation& acl = request.creations[i];
    LogChange(ctx, "ACL created", AclFields(acl, acl.resource_pattern_type));
  }
  co_return response;
}

}  // namespace gneiss::server
