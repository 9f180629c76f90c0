// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/add_partitions_to_txn.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// AddPartitionsToTxn (key 24), versions 0-5.
//   Begins a transaction, or adds partitions to it: all of them or none.
//   v2 PRODUCER_FENCED, v3 flexible, v4 for brokers: many transactions at once, by the rules of
//   KIP-890, or to ask whether partitions belong to them. v5 new error codes.
//   Kafka never answers a v4 request without transactions.
struct AddPartitionsToTxnHandler {
  static constexpr ApiKey kKey = ApiKey::kAddPartitionsToTxn;
  static constexpr VersionRange kVersions{0, 5};
  using Request = protocol::AddPartitionsToTxnRequest;
  using Response = protocol::AddPartitionsToTxnResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
