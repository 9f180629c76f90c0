// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/fetch_write_batches.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// FetchWriteBatches (key 20000), version 0. Not Kafka's.
//   By it brokers of ours fetch the partitions that they follow. It is Fetch with a session as
//   followers have it (follower_read.h), with a request that need not name the partitions whose
//   records have arrived, and with the records as one write batch (engine/api/shipped_batches.h).
//   Only on the listener among brokers, with CLUSTER_ACTION.
struct FetchWriteBatchesHandler {
  static constexpr ApiKey kKey = ApiKey::kFetchWriteBatches;
  static constexpr VersionRange kVersions{0, 0};
  static constexpr bool kForPeers = true;
  using Request = protocol::FetchWriteBatchesRequest;
  using Response = protocol::FetchWriteBatchesResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
