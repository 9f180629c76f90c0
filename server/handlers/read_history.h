// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/read_history.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ReadHistory (key 20009), version 0. Not Kafka's, and not offered to clients.
//   Answers a page of a key's committed records, for GET /topics/T/history. It does not wait. Needs
//   READ on the topic, and counts towards the consumer byte rate.
struct ReadHistoryHandler {
  static constexpr ApiKey kKey = ApiKey::kReadHistory;
  static constexpr VersionRange kVersions{0, 0};
  static constexpr bool kForPeers = true;
  using Request = protocol::ReadHistoryRequest;
  using Response = protocol::ReadHistoryResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
