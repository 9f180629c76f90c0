// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/find_coordinator.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// FindCoordinator (key 10), versions 0-6.
//   Answers the leader of the partition of __consumer_offsets that a group belongs to, or of that
//   of __transaction_state for a transactional id. The topic is made if it is missing;
//   COORDINATOR_NOT_AVAILABLE, which clients retry, if that fails or nobody leads the partition.
//   v1 key types, v3 flexible, v4 several keys at once, v6 share partitions, whose
//   coordinators lead the partitions of __share_group_state.
struct FindCoordinatorHandler {
  static constexpr ApiKey kKey = ApiKey::kFindCoordinator;
  static constexpr VersionRange kVersions{0, 6};
  using Request = protocol::FindCoordinatorRequest;
  using Response = protocol::FindCoordinatorResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
