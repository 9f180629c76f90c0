// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/sasl_authenticate.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// SaslAuthenticate (key 36), versions 0-2.
//   One token of a login and the answer to it (KIP-152). One that fails is answered after
//   connection.failed.authentication.delay.ms, and ends the connection.
//   v1 for how long the login lasts (KIP-368), v2 flexible.
struct SaslAuthenticateHandler {
  static constexpr ApiKey kKey = ApiKey::kSaslAuthenticate;
  static constexpr VersionRange kVersions{0, 2};
  using Request = protocol::SaslAuthenticateRequest;
  using Response = protocol::SaslAuthenticateResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
