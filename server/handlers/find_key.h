// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/find_key.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// FindKey (key 20003), versions 0-1. Not Kafka's, and not offered to clients.
//   Answers the offset of a key's newest committed record in partitions that this broker leads, for
//   the console. Scans up to 16 MiB that the key index does not cover. Needs READ on the topic.
//   v1 the history of a key, for topics with conditional append.
struct FindKeyHandler {
  static constexpr ApiKey kKey = ApiKey::kFindKey;
  static constexpr VersionRange kVersions{0, 1};
  static constexpr bool kForPeers = true;
  using Request = protocol::FindKeyRequest;
  using Response = protocol::FindKeyResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
