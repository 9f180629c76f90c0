// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/delete_acls.h"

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

using protocol::DeleteAclsRequest;

bool IsUnknownFilter(const DeleteAclsRequest::DeleteAclsFilter& filter) {
  return filter.resource_type_filter == 0 || filter.pattern_type_filter == 0 ||
         filter.operation == 0 || filter.permission_type == 0;
}

}  // namespace

boost::asio::awaitable<DeleteAclsHandler::Response> DeleteAclsHandler::Handle(RequestContext& ctx,
                                                                              Request request) {
  if (std::ranges::any_of(request.filters, IsUnknownFilter)) {
    ctx.CloseConnection("DeleteAcls with an unknown enumeration");
    co_return Response();
  }
  if (const auto refusal = WhyNoAcls(ctx, AclOperation::kAlter)) {
    co_return Refused<Response>(request, *refusal);
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, std::move(request));
  for (const auto& filter : response.filter_results) {
    for (const auto& acl : filter.matching_acls) {
      if (acl.error_code == 0) LogChange(ctx, "ACL deleted", AclFields(acl, acl.pattern_type));
    }
  }
  co_return response;
}

}  // namespace gneiss::server
