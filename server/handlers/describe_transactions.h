// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/describe_transactions.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// DescribeTransactions (key 65), version 0.
//   What is known of transactional ids that are served here.
struct DescribeTransactionsHandler {
  static constexpr ApiKey kKey = ApiKey::kDescribeTransactions;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::DescribeTransactionsRequest;
  using Response = protocol::DescribeTransactionsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
