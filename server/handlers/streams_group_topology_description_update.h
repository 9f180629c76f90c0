// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/streams_group_topology_description_update.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// StreamsGroupTopologyDescriptionUpdate (key 93), version 0.
//   UNSUPPORTED_VERSION, as from a Kafka broker without a topology description plugin (KIP-1331).
//   Heartbeat responses never ask for this request.
struct StreamsGroupTopologyDescriptionUpdateHandler {
  static constexpr ApiKey kKey = ApiKey::kStreamsGroupTopologyDescriptionUpdate;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::StreamsGroupTopologyDescriptionUpdateRequest;
  using Response = protocol::StreamsGroupTopologyDescriptionUpdateResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
