// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/delete_share_group_offsets.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// DeleteShareGroupOffsets (key 92), version 0.
//   Deletes the state of an empty share group for whole topics.
struct DeleteShareGroupOffsetsHandler {
  static constexpr ApiKey kKey = ApiKey::kDeleteShareGroupOffsets;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::DeleteShareGroupOffsetsRequest;
  using Response = protocol::DeleteShareGroupOffsetsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
