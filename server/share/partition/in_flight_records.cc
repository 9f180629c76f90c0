// SPDX-License-Identifier: Apache-2.0
#include "server/share/partition/in_flight_records.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

namespace gneiss::server {
namespace {

constexpr std::size_t kIdleRangeCapacity = 8;

bool HaveSameState(const InFlightState& left, const InFlightState& right) { return left == right; }

void CheckInvariants(const InFlightRange& range) {
  CHECK_LE(range.first, range.last);
  CHECK_EQ(range.member != nullptr, range.state == DeliveryState::kAcquired || range.tentative);
  CHECK(!range.tentative || range.dirty || range.writing) << "no write will settle it";
  CHECK(!range.delayed || range.state == DeliveryState::kAvailable);
  CHECK(!range.dead_lettered || range.state == DeliveryState::kArchiving);
}

}  // namespace

void InFlightRecords::ExtendTo(std::int64_t last) {
  const std::int64_t first = end_offset();
  if (last < first) return;
  if (ranges_.empty() || !HaveSameState(ranges_.back(), InFlightState())) {
    ranges_.emplace_back().first = first;
  }
  ranges_.back().last = last;
}

std::span<const InFlightRange> InFlightRecords::Overlapping(std::int64_t first,
                                                            std::int64_t last) const {
  const auto begin = std::ranges::lower_bound(ranges_, first, {}, &InFlightRange::last);
  return {begin, std::ranges::upper_bound(begin, ranges_.end(), last, {}, &InFlightRange::first)};
}

std::span<InFlightRange> InFlightRecords::Isolate(std::int64_t first, std::int64_t last) {
  if (last < first) return {};
  const std::size_t begin = SplitAt(first);
  const std::size_t end = last < end_offset() ? SplitAt(last + 1) : ranges_.size();
  return ranges().subspan(begin, end - begin);
}

// Returns the index of the first range that begins at or after `offset`.
std::size_t InFlightRecords::SplitAt(std::int64_t offset) {
  auto it = std::ranges::lower_bound(ranges_, offset, {}, &InFlightRange::last);
  if (it != ranges_.end() && it->first < offset) {
    InFlightRange tail = *it;
    tail.first = offset;
    it->last = offset - 1;
    it = ranges_.insert(it + 1, std::move(tail));
  }
  return static_cast<std::size_t>(it - ranges_.begin());
}

void InFlightRecords::Compact() {
  std::size_t kept = 0;
  for (InFlightRange& range : ranges_) {
    CheckInvariants(range);
    CHECK_EQ(range.first, kept == 0 ? start_ : ranges_[kept - 1].last + 1)
        << "a hole or an overlap";
    if (range.IsFinished() && !range.dirty && !range.writing) {
      static_cast<InFlightState&>(range) = {.state = DeliveryState::kArchived};
    }
    if (kept == 0 && range.IsFinished()) {
      start_ = range.last + 1;
    } else if (kept > 0 && HaveSameState(ranges_[kept - 1], range)) {
      ranges_[kept - 1].last = range.last;
    } else {
      if (&ranges_[kept] != &range) ranges_[kept] = std::move(range);
      ++kept;
    }
  }
  ranges_.resize(kept);
  if (kept == 0 && ranges_.capacity() > kIdleRangeCapacity) ranges_.shrink_to_fit();
}

}  // namespace gneiss::server
