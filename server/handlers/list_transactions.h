// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/list_transactions.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ListTransactions (key 66), versions 0-2.
//   The transactional ids that are served here, of the given states and producers.
//   v1 for how long a transaction has been open, v2 a regular expression for the id.
struct ListTransactionsHandler {
  static constexpr ApiKey kKey = ApiKey::kListTransactions;
  static constexpr VersionRange kVersions{0, 2};
  using Request = protocol::ListTransactionsRequest;
  using Response = protocol::ListTransactionsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
