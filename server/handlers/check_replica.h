// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/check_replica.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// CheckReplica (key 20006), version 0. Not Kafka's, and offered only to Gneiss's programs.
//   Needs READ on the topic, since a hash can confirm a guess of a record.
struct CheckReplicaHandler {
  using Request = protocol::CheckReplicaRequest;
  using Response = protocol::CheckReplicaResponse;
  static constexpr ApiKey kKey = ApiKey::kCheckReplica;
  static constexpr VersionRange kVersions{0, 0};
  static constexpr bool kForPeers = true;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
