// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/process_memory.h"

namespace gneiss::server {

// FetchMemoryBudget bounds what fetches hold for their partitions while they are read or parked.
// That is many times their frames, and does not depend on whether there are records.
//
// When there is not room for all, they take turns: some are turned away, and those who get in leave
// again at once. One at a time gets in even so, for fetches that were parked before may stay as
// long as their clients like. Threads: any.
class FetchMemoryBudget {
 public:
  static constexpr std::size_t kBytesPerPartition = 256;
  // A fetch of so few takes less than its connection does, and is never turned away.
  static constexpr std::size_t kFewPartitions = 64;
  // Between two that get in without room. Answers that are read slowly would pile up otherwise.
  static constexpr std::chrono::milliseconds kOverdraftInterval{100};
  // So long after a fetch has found no room, none may stay.
  static constexpr std::chrono::milliseconds kCrowdedTime{1000};

  enum class Grant {
    kNone,
    kBrief,  // it may be read, but not parked
    kWhole,
  };

  // The part of one fetch, until it is destroyed.
  class Share {
   public:
    Share(FetchMemoryBudget& room, std::size_t partitions);
    ~Share();
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    Grant grant() const { return grant_; }

   private:
    friend class FetchMemoryBudget;

    FetchMemoryBudget& room_;
    const std::size_t bytes_;  // 0 for few partitions
    Grant grant_ = Grant::kWhole;
  };

  FetchMemoryBudget(ProcessMemory& process, Clock& clock) : process_(process), clock_(clock) {}

  std::uint64_t refusals() const EXCLUDES(mutex_);

 private:
  Grant Take(const Share& share) EXCLUDES(mutex_);
  void GiveBack(const Share& share) EXCLUDES(mutex_);

  ProcessMemory& process_;
  Clock& clock_;
  mutable Mutex mutex_;
  std::size_t used_ GUARDED_BY(mutex_) = 0;
  const Share* overdraft_ GUARDED_BY(mutex_) = nullptr;  // the one that is in without room
  TimePoint next_overdraft_ GUARDED_BY(mutex_);
  TimePoint crowded_until_ GUARDED_BY(mutex_);
  std::uint64_t refusals_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::server
