// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/share_fetch.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ShareFetch (key 78), versions 1-2.
//   Applies the acknowledgements, waits until they are durable, and acquires records from the
//   partitions of the share session. Waits up to MaxWaitMs while there are none.
//   v2 acquire mode record_limit (KIP-1206), renewal of locks (KIP-1222).
struct ShareFetchHandler {
  static constexpr ApiKey kKey = ApiKey::kShareFetch;
  static constexpr VersionRange kVersions{1, 2};
  using Request = protocol::ShareFetchRequest;
  using Response = protocol::ShareFetchResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
