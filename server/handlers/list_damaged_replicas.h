// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/list_damaged_replicas.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ListDamagedReplicas (key 20005), version 0. Not Kafka's, and offered only to Gneiss's programs.
//   Needs DESCRIBE on the cluster, like DescribeLogDirs, which names the same replicas.
struct ListDamagedReplicasHandler {
  using Request = protocol::ListDamagedReplicasRequest;
  using Response = protocol::ListDamagedReplicasResponse;
  static constexpr ApiKey kKey = ApiKey::kListDamagedReplicas;
  static constexpr VersionRange kVersions{0, 0};
  static constexpr bool kForPeers = true;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
