// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/write_txn_markers.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// WriteTxnMarkers (key 27), versions 1-2.
//   Ends transactions in partitions that this broker leads. For the coordinators of other brokers,
//   and for kafka-transactions, which aborts one that hangs.
//   v2 tells by which protocol the transaction's client goes (KIP-890).
struct WriteTxnMarkersHandler {
  static constexpr ApiKey kKey = ApiKey::kWriteTxnMarkers;
  static constexpr VersionRange kVersions{1, 2};
  using Request = protocol::WriteTxnMarkersRequest;
  using Response = protocol::WriteTxnMarkersResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
