// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include <boost/asio/awaitable.hpp>

#include "server/net/dispatch/request_context.h"
#include "server/replica/fetch/replica_feed.h"

namespace gneiss::server {

// Parks the request that has its turn until a log of the feed calls, the time is over or the
// follower is gone.
boost::asio::awaitable<void> WaitForNews(RequestContext& ctx, ReplicaFeed& feed,
                                         ReplicaFeed::Turn turn, std::chrono::nanoseconds time,
                                         ReplicaFeed::Interest interest);

}  // namespace gneiss::server
