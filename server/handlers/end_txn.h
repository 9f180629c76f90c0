// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/end_txn.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// EndTxn (key 26), versions 0-5.
//   Commits or aborts. Answered when that is decided for good; the partitions hear of it
//   afterwards. v2 PRODUCER_FENCED, v3 flexible, v4 new error codes, v5 gives the epoch that the
//   producer is to go on with (KIP-890).
struct EndTxnHandler {
  static constexpr ApiKey kKey = ApiKey::kEndTxn;
  static constexpr VersionRange kVersions{0, 5};
  using Request = protocol::EndTxnRequest;
  using Response = protocol::EndTxnResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
