// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/list_waiting_records.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// ListWaitingRecords (key 20008), version 0. Not Kafka's, and not offered to clients.
//   Lists up to 1000 timers or blocking records of a partition that this broker leads, for the
//   console. Needs READ on the topic, and DESCRIBE on the group.
struct ListWaitingRecordsHandler {
  static constexpr ApiKey kKey = ApiKey::kListWaitingRecords;
  static constexpr VersionRange kVersions{0, 1};
  static constexpr bool kForPeers = true;
  using Request = protocol::ListWaitingRecordsRequest;
  using Response = protocol::ListWaitingRecordsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
