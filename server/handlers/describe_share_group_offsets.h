// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/describe_share_group_offsets.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// DescribeShareGroupOffsets (key 90), versions 0-1.
//   The start offsets of share groups; -1 for an unknown group, topic or partition. v1 the lag.
struct DescribeShareGroupOffsetsHandler {
  static constexpr ApiKey kKey = ApiKey::kDescribeShareGroupOffsets;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::DescribeShareGroupOffsetsRequest;
  using Response = protocol::DescribeShareGroupOffsetsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
