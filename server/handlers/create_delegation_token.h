// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/create_delegation_token.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// CreateDelegationToken (key 38), versions 1-3.
//   Makes a token by which others log in as its owner (KIP-48), who is the client or, from v3 on,
//   somebody whom it may make tokens for. v2 flexible, v3 owners.
//   The rules are in metadata/delegation_tokens_plan.h and token_rights.h.
struct CreateDelegationTokenHandler {
  static constexpr ApiKey kKey = ApiKey::kCreateDelegationToken;
  static constexpr VersionRange kVersions{1, 3};
  using Request = protocol::CreateDelegationTokenRequest;
  using Response = protocol::CreateDelegationTokenResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
