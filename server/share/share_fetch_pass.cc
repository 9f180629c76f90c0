// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_fetch_pass.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

// Each partition with records pins an iterator or a file until the response is sent.
constexpr std::size_t kShareFetchViewsMax = 128;

}  // namespace

bool ShareFetchPass::Run(engine::ReadTier tier) {
  std::optional<int> dir;
  for (; !items_.empty() && views_ < kShareFetchViewsMax; items_ = items_.subspan(1)) {
    if (remaining_.acquire.max_records <= 0 || remaining_.bytes_max == 0) break;
    ShareFetchItem& item = items_.front();
    if (item.result.error != ErrorCode::kNone) continue;
    if (tier == engine::ReadTier::kAll) {
      if (!dir) dir = next_log_dir();
      if (dir != next_log_dir()) return false;
    }
    std::optional<ShareFetchResult> result = item.leader->Fetch(remaining_, tier);
    if (!result) return false;
    item.result = std::move(*result);
    if (!item.result.acquired.empty()) Count(item);
  }
  return true;
}

void ShareFetchPass::Count(const ShareFetchItem& item) {
  std::int64_t wanted = remaining_.acquire.max_records;
  for (const AcquiredRange& range : item.result.acquired) wanted -= range.last - range.first + 1;
  remaining_.acquire.max_records = static_cast<std::int32_t>(std::max<std::int64_t>(wanted, 0));
  const std::size_t bytes = item.result.records.size();
  remaining_.bytes_max -= std::min(bytes, remaining_.bytes_max);
  remaining_.bytes_min = 0;
  remaining_.at_least_one_batch = false;
  ++views_;
  TopicTraffic& traffic = *item.leader->partition().traffic;
  traffic.fetched_bytes.Add(bytes);
  traffic.fetched_batches.Add(item.result.batch_count);
}

ParkedShareFetch::ParkedShareFetch(std::span<const ShareFetchItem> items, ShareWaiter waiter)
    : items_(items), waiter_(std::move(waiter)) {
  for (const ShareFetchItem& item : items_) {
    if (item.leader != nullptr) item.leader->Park(waiter_);
  }
}

ParkedShareFetch::~ParkedShareFetch() {
  for (const ShareFetchItem& item : items_) {
    if (item.leader != nullptr) item.leader->Unpark(waiter_);
  }
}

}  // namespace gneiss::server
