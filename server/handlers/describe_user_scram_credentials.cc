// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_user_scram_credentials.h"

#include <cstddef>
#include <optional>

#include "server/cluster/controller/scram_credentials_plan.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

using protocol::DescribeUserScramCredentialsRequest;
using protocol::DescribeUserScramCredentialsResponse;

// Kafka has an entry for each user asked for, and names none of them.
DescribeUserScramCredentialsResponse Refused(const DescribeUserScramCredentialsRequest& request) {
  DescribeUserScramCredentialsResponse response;
  response.error_code = ToWire(protocol::ErrorCode::kClusterAuthorizationFailed);
  response.error_message = std::nullopt;
  for (std::size_t i = 0; request.users && i < request.users->size(); ++i) {
    auto& result = response.results.emplace_back();
    result.error_code = response.error_code;
    result.error_message = std::nullopt;
  }
  return response;
}

}  // namespace

boost::asio::awaitable<DescribeUserScramCredentialsHandler::Response>
DescribeUserScramCredentialsHandler::Handle(RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kDescribe)) {
    co_return Refused(request);
  }
  co_return DescribeScramCredentials(*ctx.server().metadata().image(), request);
}

}  // namespace gneiss::server
