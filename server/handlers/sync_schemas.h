// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/sync_schemas.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// SyncSchemas (key 20004), version 0. Not Kafka's, and not offered to clients.
//   Reads or conditionally appends to the schemas topic for the Schema Registry of another broker.
//   Needs CLUSTER_ACTION.
struct SyncSchemasHandler {
  static constexpr ApiKey kKey = ApiKey::kSyncSchemas;
  static constexpr VersionRange kVersions{0, 0};
  static constexpr bool kForPeers = true;
  using Request = protocol::SyncSchemasRequest;
  using Response = protocol::SyncSchemasResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
