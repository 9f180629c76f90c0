// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/fetch.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// Fetch (key 1), versions 4-18.
//   Reads whole batches from many partitions, in the order of the request or session, up to
//   MaxBytes in all and PartitionMaxBytes each; the first partition with records gives at least one
//   batch. Waits up to MaxWaitMs while there are fewer than MinBytes; an error of a read ends the
//   wait. The records are slices of RocksDB's memory: nothing is copied on the way to the socket.
//   v4 isolation level, v5 log start offsets, v7 sessions (fetch/fetch_session_cache.h), v9 leader
//   epochs, v11 rack id, v12 flexible, diverging epochs and leader hints, v13 topic ids, v15 the
//   replica's state as a tag, v16 node endpoints, v17 directory ids, v18 high watermarks.
//   Where Kafka may cut the last batch at the limit, only whole ones are sent.
//   Consumers may read from followers, too, up to their own high watermark: with
//   replica.selector.class a leader sends them to a replica in their rack (KIP-392).
//   Tools (replica id -2) read up to the end of any replica's log.
//   Followers (replica id >= 0) read up to the end of the log, and say by what they ask for how far
//   they are (replication/replica_set.h). Those that tell in v18 which high watermark they know
//   hear of a new one within milliseconds, the others with the next records or at the end of their
//   wait.
struct FetchHandler {
  static constexpr ApiKey kKey = ApiKey::kFetch;
  static constexpr VersionRange kVersions{4, 18};
  using Request = protocol::FetchRequest;
  using Response = protocol::FetchResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
