// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/create_delegation_token.h"

#include <utility>

#include "protocol/error_codes.h"
#include "server/cluster/controller/controller.h"
#include "server/handlers/common/audit_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/token_rights.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/api_server.h"
#include "server/security/token_logins.h"

namespace gneiss::server {

using protocol::CreateDelegationTokenResponse;
using protocol::ErrorCode;

namespace {

CreateDelegationTokenResponse Refused(ErrorCode error, const Principal& owner,
                                      const Principal& requester) {
  CreateDelegationTokenResponse response;
  response.error_code = ToWire(error);
  response.principal_type = owner.type;
  response.principal_name = owner.name;
  response.token_requester_principal_type = requester.type;
  response.token_requester_principal_name = requester.name;
  response.issue_timestamp_ms = -1;
  response.expiry_timestamp_ms = -1;
  response.max_timestamp_ms = -1;
  return response;
}

// What no version below 3 can say.
CreateDelegationTokenResponse ForVersion(std::int16_t version,
                                         CreateDelegationTokenResponse response) {
  if (version < 3) {
    response.token_requester_principal_type.clear();
    response.token_requester_principal_name.clear();
  }
  return response;
}

}  // namespace

boost::asio::awaitable<CreateDelegationTokenHandler::Response> CreateDelegationTokenHandler::Handle(
    RequestContext& ctx, Request request) {
  const Principal& requester = ctx.principal();
  const bool names_owner = request.owner_principal_name && !request.owner_principal_name->empty();
  const Principal owner = names_owner ? Principal{.type = request.owner_principal_type.value_or(""),
                                                  .name = *request.owner_principal_name}
                                      : requester;
  if (!MayUseTokens(ctx)) {
    co_return ForVersion(ctx.version(),
                         Refused(ErrorCode::kDelegationTokenRequestNotAllowed, owner, requester));
  }
  const auto may_act_as = [&requester, access = AccessOf(ctx)](const Principal& other) {
    return other == requester ||
           access.May(AclOperation::kCreateTokens, AclResourceType::kUser, other.ToString());
  };
  if (!may_act_as(owner) || !may_act_as(Principal{.name = UserOfTokenOwner(owner.ToString())})) {
    co_return ForVersion(ctx.version(),
                         Refused(ErrorCode::kDelegationTokenAuthorizationFailed, owner, requester));
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, std::move(request));
  if (response.error_code == 0) {
    LogChange(ctx, "delegation token created",
              "token_id=" + response.token_id + " owner=" + Quotable(owner.ToString()));
  }
  co_return ForVersion(ctx.version(), std::move(response));
}

}  // namespace gneiss::server
