// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/describe_delegation_token.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// DescribeDelegationToken (key 41), versions 1-3.
//   The tokens that the client may see, with what is secret of them. v2 flexible, v3 who asked for
//   a token.
//   The rules are in metadata/delegation_tokens_plan.h and token_rights.h.
struct DescribeDelegationTokenHandler {
  static constexpr ApiKey kKey = ApiKey::kDescribeDelegationToken;
  static constexpr VersionRange kVersions{1, 3};
  using Request = protocol::DescribeDelegationTokenRequest;
  using Response = protocol::DescribeDelegationTokenResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
