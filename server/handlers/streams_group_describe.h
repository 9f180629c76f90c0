// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/streams_group_describe.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// StreamsGroupDescribe (key 89), versions 0-1.
//   The topology, members and tasks of streams groups; other groups are GROUP_ID_NOT_FOUND.
//   v1 the assignor's name, and a topology description, which is never stored here.
struct StreamsGroupDescribeHandler {
  static constexpr ApiKey kKey = ApiKey::kStreamsGroupDescribe;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::StreamsGroupDescribeRequest;
  using Response = protocol::StreamsGroupDescribeResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
