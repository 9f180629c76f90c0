// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_delegation_token.h"

#include <algorithm>
#include <string_view>

#include "protocol/error_codes.h"
#include "server/handlers/common/token_rights.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/api_server.h"
#include "server/security/token_logins.h"

namespace gneiss::server {

using protocol::ErrorCode;

namespace {

using protocol::DescribeDelegationTokenRequest;
using protocol::DescribeDelegationTokenResponse;

// The text of a principal, "User:alice", in two fields.
template <class Fields>
void SetPrincipal(std::string_view principal, Fields& type, Fields& name) {
  const std::size_t colon = principal.find(':');
  type = principal.substr(0, colon);
  name = principal.substr(colon + 1);
}

bool IsAskedFor(const DescribeDelegationTokenRequest& request, const DelegationToken& token) {
  return !request.owners || std::ranges::any_of(*request.owners, [&token](const auto& owner) {
    return token.IsOf(
        Principal{.type = owner.principal_type, .name = owner.principal_name}.ToString());
  });
}

DescribeDelegationTokenResponse::DescribedDelegationToken Describe(const DelegationToken& token,
                                                                   std::int16_t version,
                                                                   const std::string& secret_key) {
  DescribeDelegationTokenResponse::DescribedDelegationToken described;
  SetPrincipal(token.owner, described.principal_type, described.principal_name);
  if (version >= 3) {
    SetPrincipal(token.requester, described.token_requester_principal_type,
                 described.token_requester_principal_name);
  }
  described.issue_timestamp = token.issued;
  described.expiry_timestamp = token.expires;
  described.max_timestamp = token.expires_at_last;
  described.token_id = token.id;
  described.hmac = SharedBytes::CopyOf(SecretOfToken(secret_key, token.id));
  for (const std::string& renewer : token.renewers) {
    auto& one = described.renewers.emplace_back();
    SetPrincipal(renewer, one.principal_type, one.principal_name);
  }
  return described;
}

}  // namespace

boost::asio::awaitable<DescribeDelegationTokenHandler::Response>
DescribeDelegationTokenHandler::Handle(RequestContext& ctx, Request request) {
  Response response;
  const DelegationTokenConfig& config = ctx.server().config().delegation_tokens;
  if (!MayUseTokens(ctx)) {
    response.error_code = ToWire(ErrorCode::kDelegationTokenRequestNotAllowed);
    co_return response;
  }
  if (config.secret_key.empty()) {
    response.error_code = ToWire(ErrorCode::kDelegationTokenAuthDisabled);
    co_return response;
  }
  const Access access = AccessOf(ctx);
  const std::string requester = ctx.principal().ToString();
  const auto may_see = [&](const DelegationToken& token) {
    return token.IsOf(requester) ||
           access.Allows(AclOperation::kDescribe, AclResourceType::kDelegationToken, token.id) ||
           access.Allows(AclOperation::kDescribeTokens, AclResourceType::kUser, token.owner);
  };
  const MetadataImagePtr image = ctx.server().metadata().image();
  const TimestampMs now = ctx.server().clock().WallMs();
  for (const auto& [id, token] : image->delegation_tokens()) {
    if (token.IsForgotten(now, config.expiry_check_interval)) continue;
    if (!IsAskedFor(request, token) || !may_see(token)) continue;
    response.tokens.push_back(Describe(token, ctx.version(), config.secret_key));
  }
  co_return response;
}

}  // namespace gneiss::server
