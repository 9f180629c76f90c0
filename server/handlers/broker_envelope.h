// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/envelope.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// Envelope (key 58), which in Kafka only controllers serve: a request that another broker's console
// sends for its user. Only on the inter-broker listener, with CLUSTER_ACTION.
struct BrokerEnvelopeHandler {
  static constexpr ApiKey kKey = ApiKey::kEnvelope;
  static constexpr VersionRange kVersions{0, 0};
  static constexpr bool kForPeers = true;
  using Request = protocol::EnvelopeRequest;
  using Response = protocol::EnvelopeResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
