// SPDX-License-Identifier: Apache-2.0
#include "server/share/partition/acquisition.h"

#include <algorithm>

namespace gneiss::server {

AcquisitionPlan::AcquisitionPlan(const AcquireRequest& request, std::int16_t delivery_count_limit,
                                 std::int64_t records_max)
    : remaining_(request.max_records),
      allowed_(records_max),
      range_size_(request.record_limit ? request.max_records : request.batch_size),
      delivery_count_limit_(delivery_count_limit),
      exact_(request.record_limit) {}

void AcquisitionPlan::Add(const ShareLogBatch& batch, const InFlightRecords& records, bool is_new) {
  bool may_merge = !selected_.empty() && is_new == previous_was_new_ &&
                   selected_.back().last - selected_.back().first + 1 < range_size_;
  previous_was_new_ = is_new;
  for (const InFlightRange& range : records.Overlapping(batch.first, batch.last)) {
    if (!range.IsAcquirable()) continue;
    if (allowed_ <= 0 || (exact_ && IsFull()) || !Admit(range)) {
      remaining_ = 0;
      return;
    }
    const std::int64_t first = std::max(range.first, batch.first);
    std::int64_t count = std::min(std::min(range.last, batch.last) - first + 1, allowed_);
    if (exact_) count = std::min(count, remaining_);
    Append({first, first + count - 1, static_cast<std::int16_t>(range.delivery_count + 1)},
           may_merge);
    remaining_ -= count;
    allowed_ -= count;
    may_merge = true;
  }
}

// Whether `range` may join the selection. The first range decides whether the fetch is throttled.
bool AcquisitionPlan::Admit(const InFlightRange& range) {
  const int delivery = range.delivery_count + 1;
  if (throttled_) return delivery == selected_.back().delivery_count;
  if (delivery_count_limit_ <= 2 || 2 * range.delivery_count < delivery_count_limit_) return true;
  if (!selected_.empty()) return false;
  const std::int64_t half = std::max<std::int64_t>(range.acquired_together / 2, 1);
  remaining_ = delivery >= delivery_count_limit_ ? 1 : std::min(remaining_, half);
  throttled_ = true;
  exact_ = true;
  return true;
}

void AcquisitionPlan::Append(const AcquiredRange& range, bool may_merge) {
  if (may_merge && selected_.back().last + 1 == range.first &&
      selected_.back().delivery_count == range.delivery_count) {
    selected_.back().last = range.last;
  } else {
    selected_.push_back(range);
  }
}

}  // namespace gneiss::server
