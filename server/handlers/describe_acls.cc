// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_acls.h"

#include "protocol/error_codes.h"
#include "server/cluster/controller/acls_plan.h"
#include "server/handlers/common/acl_refusal.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<DescribeAclsHandler::Response> DescribeAclsHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  if (request.resource_type_filter == 0 || request.pattern_type_filter == 0 ||
      request.operation == 0 || request.permission_type == 0) {
    ctx.CloseConnection("DescribeAcls with an unknown enumeration");
    co_return response;
  }
  if (auto refusal = WhyNoAcls(ctx, AclOperation::kDescribe)) {
    Refuse(response, std::move(*refusal));
  } else {
    response = DescribeAcls(*ctx.server().metadata().image(), request);
  }
  co_return response;
}

}  // namespace gneiss::server
