// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/streams_group_heartbeat.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// StreamsGroupHeartbeat (key 88), versions 0-1.
//   A member of a streams group (KIP-1071) joins, reports its tasks or leaves. Missing internal
//   topics are created with the client's permissions.
//   v1 a 64-bit acceptable recovery lag, and the status for missing client tags.
struct StreamsGroupHeartbeatHandler {
  static constexpr ApiKey kKey = ApiKey::kStreamsGroupHeartbeat;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::StreamsGroupHeartbeatRequest;
  using Response = protocol::StreamsGroupHeartbeatResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
