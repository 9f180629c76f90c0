// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "engine/api/engine_stats.h"
#include "protocol/base/clock.h"

namespace gneiss::server {

// What a store is good for, as far as other brokers are concerned.
enum class StoreFitness : std::uint8_t {
  kFit,
  kFull,        // takes no records for the time being: somebody else should lead what lies there
  kHung,        // a write or fsync has not returned within the timeout
  kRecovering,  // it has returned, but the disk has not been responsive for long
  kFailed,      // takes nothing before a restart
};

// StallWatch judges one log directory by its slowest write. Pure. Threads: one at a time.
class StallWatch {
 public:
  // `stall`: as engine::WriteStalls.
  void Update(std::chrono::nanoseconds stall, std::chrono::nanoseconds timeout, TimePoint now);
  StoreFitness fitness() const { return fitness_; }

 private:
  StoreFitness fitness_ = StoreFitness::kFit;
  TimePoint slow_at_{};
};

// StoreWatch judges the stores of this broker by how they were for some time: a disk that is full
// for a moment moves no leadership. Pure. Threads: one at a time.
class StoreWatch {
 public:
  // How all of them are now, the newest last.
  void Look(std::span<const engine::StoreHealth> healths, TimePoint now);

  // One that no look has seen yet is fit.
  StoreFitness FitnessOf(std::size_t store) const;
  // Rises when one has become another, and again and again while one is full: what it has given
  // away may have come back.
  std::uint64_t changes() const { return changes_; }

 private:
  struct Store {
    engine::StoreHealth health = engine::StoreHealth::kWritable;
    TimePoint since{};  // it is like that
    StoreFitness fitness = StoreFitness::kFit;
    TimePoint counted_at{};  // as a change
  };

  std::vector<Store> stores_;
  std::uint64_t changes_ = 0;
};

}  // namespace gneiss::server
