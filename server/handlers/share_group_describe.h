// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/share_group_describe.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ShareGroupDescribe (key 77), version 1.
//   Epochs, members and assignments of share groups; other groups are GROUP_ID_NOT_FOUND.
struct ShareGroupDescribeHandler {
  static constexpr ApiKey kKey = ApiKey::kShareGroupDescribe;
  static constexpr VersionRange kVersions{1, 1};
  using Request = protocol::ShareGroupDescribeRequest;
  using Response = protocol::ShareGroupDescribeResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
