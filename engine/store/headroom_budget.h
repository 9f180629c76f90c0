// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "engine/api/headroom_policy.h"

namespace gneiss::engine {

// HeadroomBudget shares out the space of a disk that refuses records. Near the limit only the free
// space counts. Further down, where a flush or another program may have taken the disk, appends
// stop once they amount to a fraction of what is still free, so they never fill it.
// Threads: one at a time.
class HeadroomBudget {
 public:
  // Whenever the free space was measured. Below `limit` records are refused.
  void Update(std::uint64_t free_bytes, std::uint64_t limit) {
    free_ = free_bytes;
    limit_ = limit;
    if (free_ >= limit_) taken_ = fetched_ = 0;
  }

  bool Take(Headroom headroom, std::uint64_t bytes) {
    if (headroom == Headroom::kNone || headroom == Headroom::kAll)
      return headroom == Headroom::kAll;
    const std::uint64_t cost = 2 * bytes;  // in the WAL, and then in an SST
    if (cost > free_) return false;
    const std::uint64_t left = free_ - cost;
    if (headroom == Headroom::kFetchedRecords) {
      if (left < limit_ / 2 || fetched_ + bytes > kFetchedBytesMax) return false;
      fetched_ += bytes;
    } else if (left < limit_ / 4 * 3) {
      // A restart forgets what was taken.
      if (headroom != Headroom::kUnblocking && left < limit_ / 32) return false;
      if ((taken_ + bytes) * FreePerTakenByte(headroom) > left) return false;
      taken_ += bytes;
    }
    free_ = left;
    return true;
  }

 private:
  // A leader overshoots by its queued requests, whatever the size of its volume.
  static constexpr std::uint64_t kFetchedBytesMax = std::uint64_t{128} << 20;

  static std::uint64_t FreePerTakenByte(Headroom headroom) {
    if (headroom == Headroom::kState) return 4;
    return headroom == Headroom::kFetchedState ? 3 : 2;
  }

  std::uint64_t limit_ = 0;
  std::uint64_t free_ = 0;     // an estimate between two updates
  std::uint64_t taken_ = 0;    // below three quarters of the limit
  std::uint64_t fetched_ = 0;  // kFetchedRecords, counted apart: they may use up theirs at once
};

}  // namespace gneiss::engine
