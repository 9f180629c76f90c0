// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <expected>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/net/dispatch/request_context.h"
#include "server/replica/fetch/fetch_pass.h"
#include "server/replica/fetch/replica_feed.h"
#include "server/replica/partitions/partition_lookup.h"

// What Fetch and FetchWriteBatches have in common when a follower asks.

namespace gneiss::server {

struct FollowerRequest {
  BrokerId replica;
  std::int64_t replica_epoch = 0;
  std::int32_t session_id = kNoFetchSession;
  std::int32_t session_epoch = kFinalFetchEpoch;
  std::vector<FetchTarget> wanted;
  std::vector<ForgottenTarget> forgotten;
  ReplicaFeed::LastAnswer last = ReplicaFeed::LastAnswer::kNamed;
  std::int32_t max_bytes = 0;
  std::int32_t max_wait_ms = 0;
};

// One look at what is due, with a metadata image of its own.
struct FollowerRead {
  PartitionFinder finder;
  std::vector<FetchTarget> targets;
  std::vector<FetchItem> items;  // these point to the targets
  std::vector<FetchedPartition> answers;
};

struct FollowerReadResult {
  std::int32_t session_id = kNoFetchSession;
  FollowerRead look;
  std::vector<bool> must_send;  // for each item of the look
};

// Goes on with the request's session, or begins one. Reads the partitions that are due, and tells
// their replica sets how far the follower is: by asking for what is at an offset it says that it
// has all before. Without records it waits for the logs to call, and a moment longer for others
// when there is nothing to tell but a new high watermark.
boost::asio::awaitable<std::expected<FollowerReadResult, ErrorCode>> ReadForFollower(
    RequestContext& ctx, FollowerRequest request);

}  // namespace gneiss::server
