// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/net/dispatch/request_context.h"
#include "server/replica/partitions/copy_source.h"
#include "server/upstream/proxy/offset_lookups.h"

// What a request waits for from upstream.
namespace gneiss::server {

// False without an upstream, and for upstream's own link, whose lookup would go in a circle.
// The functions below require it.
bool MayAskUpstream(const RequestContext& ctx);

// Waits for the first metadata of these partitions' topics, unless upstream is known to be down.
boost::asio::awaitable<void> AwaitUpstreamMetadata(RequestContext& ctx,
                                                   std::vector<PartitionPtr> copies);

boost::asio::awaitable<UpstreamOffsets> ListUpstreamOffsets(
    RequestContext& ctx, std::vector<UpstreamOffsetQuery> queries, std::int8_t isolation_level,
    std::chrono::seconds wait = kUpstreamLookupWait);

boost::asio::awaitable<UpstreamGroups> FetchUpstreamPositions(RequestContext& ctx,
                                                              std::set<std::string> groups,
                                                              PositionStability stability,
                                                              std::chrono::seconds wait);

// For a reader of the whole local log. A cache that lacks records starts to fetch them.
// It also takes a cache without an upstream.
CopyStatus RequestWholeCopy(const RequestContext& ctx, const Partition& copy);

}  // namespace gneiss::server
