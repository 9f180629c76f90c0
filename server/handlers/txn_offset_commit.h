// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/txn_offset_commit.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// TxnOffsetCommit (key 28), versions 0-6.
//   Stores where a group has come to as part of a producer's transaction: it shows when that is
//   committed, and until then whoever asks for stable offsets is told to wait.
//   v2 leader epochs, v3 flexible, and the member whose offsets they are is checked, v4
//   transactions that can be aborted (TRANSACTION_ABORTABLE), v5 the group's partition joins the
//   transaction here (KIP-890; before, AddOffsetsToTxn does it), v6 topic ids and member epochs
//   (KIP-1319).
struct TxnOffsetCommitHandler {
  static constexpr ApiKey kKey = ApiKey::kTxnOffsetCommit;
  static constexpr VersionRange kVersions{0, 6};
  using Request = protocol::TxnOffsetCommitRequest;
  using Response = protocol::TxnOffsetCommitResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
