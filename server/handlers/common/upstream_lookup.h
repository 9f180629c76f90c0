// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/net/dispatch/request_context.h"
#include "server/upstream/proxy/offset_lookups.h"

// What a request waits for from upstream, for kUpstreamLookupWait at most.
namespace gneiss::server {

// False without an upstream, and for upstream's own link, whose lookup would go in a circle.
// The functions below require it.
bool MayAskUpstream(const RequestContext& ctx);

// Waits for the first metadata of these partitions' topics, unless upstream is known to be down.
boost::asio::awaitable<void> AwaitUpstreamMetadata(RequestContext& ctx,
                                                   std::vector<PartitionPtr> copies);

boost::asio::awaitable<UpstreamOffsets> ListUpstreamOffsets(
    RequestContext& ctx, std::vector<UpstreamOffsetQuery> queries, std::int8_t isolation_level);

boost::asio::awaitable<UpstreamGroups> FetchUpstreamPositions(RequestContext& ctx,
                                                              std::set<std::string> groups,
                                                              PositionStability stability);

}  // namespace gneiss::server
