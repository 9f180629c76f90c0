// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "protocol/base/process_memory.h"

namespace gneiss::server {

// MemoryBudget bounds the bytes that one purpose may hold, over all connections. It gives
// less than its limit when the process is short of memory.
// Threads: any.
class MemoryBudget {
 public:
  explicit MemoryBudget(std::size_t bytes, ProcessMemory& process = ProcessMemory::Own())
      : limit_(bytes), process_(process) {}

  bool TryReserve(std::size_t bytes);
  void Release(std::size_t bytes);
  // While somebody waited: as long as others get through, its turn will come.
  TimePoint last_release() const { return last_release_; }
  // Who cannot go on without memory says so, with what it holds, and says when it can.
  void BeginWait(std::size_t held);
  void EndWait(std::size_t held);
  bool is_short() const { return waiting_.load(std::memory_order_relaxed) > 0; }
  std::size_t used() const { return used_.load(std::memory_order_relaxed); }
  std::size_t limit() const { return limit_; }

 private:
  friend class Reservation;

  bool TryBeginOverdraft(std::size_t bytes);

  const std::size_t limit_;
  ProcessMemory& process_;
  std::atomic<std::size_t> used_ = 0;
  std::atomic<std::size_t> waiting_ = 0;
  std::atomic<std::size_t> held_by_waiting_ = 0;
  std::atomic<TimePoint> last_release_{};
  std::atomic<bool> overdrawn_ = false;
};

// Reservation is a share of a budget, given back when it is destroyed, on whichever thread.
class Reservation {
 public:
  explicit Reservation(std::shared_ptr<MemoryBudget> budget) : budget_(std::move(budget)) {}
  Reservation(Reservation&& other) noexcept
      : budget_(std::move(other.budget_)),
        bytes_(std::exchange(other.bytes_, 0)),
        overdraws_(std::exchange(other.overdraws_, false)) {}
  Reservation& operator=(Reservation&&) = delete;
  ~Reservation() {
    if (bytes_ > 0) budget_->Release(bytes_);
    if (overdraws_) budget_->overdrawn_ = false;
  }

  std::size_t bytes() const { return bytes_; }
  // False, and unchanged, if the budget lacks the difference.
  bool TryGrowTo(std::size_t bytes);
  // For one who waits. When those who wait hold most of the budget nobody will give any back, so
  // one of them at a time may grow beyond it, to `whole`.
  void AskForOverdraft(std::size_t whole);

 private:
  std::shared_ptr<MemoryBudget> budget_;
  std::size_t bytes_ = 0;
  bool overdraws_ = false;
};

}  // namespace gneiss::server
