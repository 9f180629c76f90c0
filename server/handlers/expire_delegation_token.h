// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/expire_delegation_token.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ExpireDelegationToken (key 40), versions 1-2.
//   Ends a token now or at a time, for those who may prolong it. v2 flexible.
//   The rules are in metadata/delegation_tokens_plan.h and token_rights.h.
struct ExpireDelegationTokenHandler {
  static constexpr ApiKey kKey = ApiKey::kExpireDelegationToken;
  static constexpr VersionRange kVersions{1, 2};
  using Request = protocol::ExpireDelegationTokenRequest;
  using Response = protocol::ExpireDelegationTokenResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
