// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/alter_user_scram_credentials.h"

#include <set>
#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/refused_answers.h"
#include "server/handlers/common/audit_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<AlterUserScramCredentialsHandler::Response>
AlterUserScramCredentialsHandler::Handle(RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    constexpr auto kCode = protocol::ErrorCode::kClusterAuthorizationFailed;
    co_return Refused<Response>(request, {kCode, UnauthorizedText(kCode)});
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  std::set<std::string_view> changed;
  for (const auto& result : response.results) {
    if (result.error_code == 0) changed.insert(result.user);
  }
  const auto log = [&](std::string_view event, const auto& change) {
    if (!changed.contains(change.name)) return;
    const bool is_256 = static_cast<ScramMechanism>(change.mechanism) == ScramMechanism::kSha256;
    LogChange(ctx, event,
              "user=" + Quotable(change.name) + " mechanism=SCRAM-SHA-" + (is_256 ? "256" : "512"));
  };
  for (const auto& deletion : request.deletions) log("SCRAM credential deleted", deletion);
  for (const auto& upsertion : request.upsertions) log("SCRAM credential set", upsertion);
  co_return response;
}

}  // namespace gneiss::server
