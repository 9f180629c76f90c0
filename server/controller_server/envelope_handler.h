// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/envelope.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// Envelope (key 58, KIP-590): an admin request that a broker forwards. The broker needs
// CLUSTER_ACTION. The request is authorized and throttled for the enclosed principal and address.
struct EnvelopeHandler {
  static constexpr ApiKey kKey = ApiKey::kEnvelope;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::EnvelopeRequest;
  using Response = protocol::EnvelopeResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
