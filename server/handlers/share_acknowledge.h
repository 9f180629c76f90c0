// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/share_acknowledge.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ShareAcknowledge (key 79), versions 1-2.
//   Acknowledges acquired records, atomically for each partition, and responds when that is
//   durable. v2 renewal of locks (KIP-1222).
struct ShareAcknowledgeHandler {
  static constexpr ApiKey kKey = ApiKey::kShareAcknowledge;
  static constexpr VersionRange kVersions{1, 2};
  using Request = protocol::ShareAcknowledgeRequest;
  using Response = protocol::ShareAcknowledgeResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
