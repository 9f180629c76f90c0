// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/add_offsets_to_txn.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// AddOffsetsToTxn (key 25), versions 0-4.
//   Adds the partition that has a group's offsets to a transaction, before TxnOffsetCommit.
//   v2 PRODUCER_FENCED, v3 flexible, v4 new error codes.
struct AddOffsetsToTxnHandler {
  static constexpr ApiKey kKey = ApiKey::kAddOffsetsToTxn;
  static constexpr VersionRange kVersions{0, 4};
  using Request = protocol::AddOffsetsToTxnRequest;
  using Response = protocol::AddOffsetsToTxnResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
