// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/sasl_handshake.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// SaslHandshake (key 17), versions 0-1.
//   Begins a login, or its renewal (KIP-368), by a mechanism of the client's choice.
//   After v0 the tokens travel as frames without headers, after v1 in SaslAuthenticate.
struct SaslHandshakeHandler {
  static constexpr ApiKey kKey = ApiKey::kSaslHandshake;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::SaslHandshakeRequest;
  using Response = protocol::SaslHandshakeResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
