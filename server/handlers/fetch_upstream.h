// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <span>

#include <boost/asio/awaitable.hpp>

#include "server/net/dispatch/request_context.h"
#include "server/replica/fetch/fetch_pass.h"

namespace gneiss::server {

// CopyFetch adapts a consumer's fetch to caches and mirrors, whose logs may end before upstream's.
// Threads: the request's loop.
class CopyFetch {
 public:
  static bool IsCopy(const FetchItem& item) {
    return item.partition != nullptr && item.partition->config->link.IsCopy();
  }

  // Starts the caches, and asks upstream for its end where the fetch offset may be beyond it.
  boost::asio::awaitable<void> Begin(RequestContext& ctx, std::span<const FetchItem> items);
  // An offset beyond the local end is out of range only if upstream has just said so.
  void AllowOffsetsAhead(std::span<FetchItem> items) const;
  // A high watermark at the fetch offset tells a client that it has read everything. This raises it
  // while upstream has more.
  void HideLocalEnds(std::span<const FetchItem> items, std::span<FetchedPartition> answers) const;

 private:
  Offset UpstreamEndOf(const FetchItem& item) const;

  // Known to be current if below the fetch offset, else a lower bound.
  std::map<TopicPartition, Offset> upstream_ends_;
};

}  // namespace gneiss::server
