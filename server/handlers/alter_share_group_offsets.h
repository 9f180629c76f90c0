// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/alter_share_group_offsets.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// AlterShareGroupOffsets (key 91), version 0.
//   Resets partitions of an empty share group to new start offsets. Creates an unknown group.
struct AlterShareGroupOffsetsHandler {
  static constexpr ApiKey kKey = ApiKey::kAlterShareGroupOffsets;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::AlterShareGroupOffsetsRequest;
  using Response = protocol::AlterShareGroupOffsetsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
