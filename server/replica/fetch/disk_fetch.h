// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "server/base/loops/bulk_queue.h"
#include "server/net/dispatch/request_context.h"
#include "server/replica/fetch/fetch_pass.h"

namespace gneiss::server {

// Completes a pass that needs a thread, with the connection's ColdReads. Partitions whose disk
// takes too long get FetchedPartition::awaits_disk. Throws WorkDropped if the client has left.
boost::asio::awaitable<void> FinishFromDisks(RequestContext& ctx, FetchPass& pass);

// Where a fetch has to take turns for its passes. Null: it is a follower's, or likely to be small.
BulkQueue* BulkQueueOfFetch(const RequestContext& ctx);
FetchPass::Progress RunCharged(FetchPass& pass, BulkQueue* bulk);

}  // namespace gneiss::server
