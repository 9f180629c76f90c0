// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/share_group_heartbeat.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ShareGroupHeartbeat (key 76), version 1.
//   Joins, stays in or leaves a share group (KIP-932), and returns the member's assignment.
struct ShareGroupHeartbeatHandler {
  static constexpr ApiKey kKey = ApiKey::kShareGroupHeartbeat;
  static constexpr VersionRange kVersions{1, 1};
  using Request = protocol::ShareGroupHeartbeatRequest;
  using Response = protocol::ShareGroupHeartbeatResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
