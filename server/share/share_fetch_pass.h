// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>

#include "server/share/share_partition_leader.h"
#include "server/share/share_session_cache.h"

namespace gneiss::server {

struct ShareFetchItem {
  ShareTopicPartition id;
  SharePartitionLeaderPtr leader{};  // null only with an error
  ShareFetchResult result{};
};

// ShareFetchPass acquires records from the partitions of one request, in their order, until its
// limits are used up. Threads: one at a time.
class ShareFetchPass {
 public:
  ShareFetchPass(std::span<ShareFetchItem> items, const ShareFetchLimits& limits)
      : items_(items), remaining_(limits) {}

  // False: it must be continued with ReadTier::kAll, on a thread of next_log_dir().
  bool Run(engine::ReadTier tier);
  int next_log_dir() const { return items_.front().leader->partition().log->log_dir_index(); }
  void SkipNext() { items_ = items_.subspan(1); }

 private:
  void Count(const ShareFetchItem& item);

  std::span<ShareFetchItem> items_;  // those not yet read
  ShareFetchLimits remaining_;
  std::size_t views_ = 0;
};

// Keeps a fetch in the wait queues of its partitions. REQUIRES: the leaders of `items` stay.
class ParkedShareFetch {
 public:
  ParkedShareFetch(std::span<const ShareFetchItem> items, ShareWaiter waiter);
  ~ParkedShareFetch();
  ParkedShareFetch(const ParkedShareFetch&) = delete;
  ParkedShareFetch& operator=(const ParkedShareFetch&) = delete;

 private:
  const std::span<const ShareFetchItem> items_;
  const ShareWaiter waiter_;
};

}  // namespace gneiss::server
