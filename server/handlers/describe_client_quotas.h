// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/describe_client_quotas.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// DescribeClientQuotas (key 48), versions 0-1.
//   The quotas whose entities match a filter (KIP-546): by name, by being the default, or by type
//   alone; with Strict they have no other part. v1 flexible.
struct DescribeClientQuotasHandler {
  static constexpr ApiKey kKey = ApiKey::kDescribeClientQuotas;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::DescribeClientQuotasRequest;
  using Response = protocol::DescribeClientQuotasResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
