// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "protocol/base/clock.h"
#include "protocol/base/process_memory.h"
#include "server/net/write_backlogs.h"

namespace gneiss::server {

// MemoryBudget bounds the bytes that one purpose may hold, over all connections. It gives less than
// it was made with when the process is short of memory.
// Threads: any.
class MemoryBudget {
 public:
  // So little is not held back for the process's sake: members that join a group keep their frames
  // until the last one has come.
  static constexpr std::size_t kSmallBytes = std::size_t{32} << 10;

  explicit MemoryBudget(std::size_t bytes, ProcessMemory& process = ProcessMemory::Own(),
                        std::size_t log_dirs = 0)
      : most_(bytes), process_(process), backlogs_(log_dirs, Clock::System()) {}

  WriteBacklogs& backlogs() { return backlogs_; }
  WaitList& waits() { return waits_; }  // for the metrics

  // Who cannot go on without memory says so, with what it holds, and says when it can.
  void BeginWait(std::size_t held);
  void EndWait(std::size_t held);
  bool is_short() const { return waiting_.load(std::memory_order_relaxed) > 0; }
  // Whether one that waits since `since` for `bytes` waits in vain: for `patience` nobody has got
  // through, or the process has not had that much.
  bool IsHopeless(std::size_t bytes, TimePoint since, TimePoint::duration patience) const;

  std::size_t used() const { return used_.load(std::memory_order_relaxed); }
  std::size_t limit() const;  // just now

 private:
  friend class Reservation;

  bool TryReserve(std::size_t bytes, std::size_t limit);
  bool TryOverdraw(std::size_t bytes, TimePoint since);
  void Release(std::size_t bytes);
  bool Fits(std::size_t bytes) const;

  const std::size_t most_;
  ProcessMemory& process_;
  WriteBacklogs backlogs_;
  WaitList waits_;
  std::atomic<std::size_t> used_ = 0;
  std::atomic<std::size_t> waiting_ = 0;
  std::atomic<std::size_t> held_by_waiting_ = 0;
  std::atomic<TimePoint> last_progress_{};  // while somebody waited
};

// Reservation is a share of a budget, given back when it is destroyed, on whichever thread.
class Reservation {
 public:
  explicit Reservation(std::shared_ptr<MemoryBudget> budget) : budget_(std::move(budget)) {}
  Reservation(Reservation&& other) noexcept
      : budget_(std::move(other.budget_)), bytes_(std::exchange(other.bytes_, 0)) {}
  Reservation& operator=(Reservation&&) = delete;
  ~Reservation() {
    if (bytes_ > 0) budget_->Release(bytes_);
  }

  MemoryBudget& budget() const { return *budget_; }
  std::size_t bytes() const { return bytes_; }
  // False, and unchanged, if the budget lacks the difference. `log_dir`: WriteBacklogs::Expect.
  bool TryGrowTo(std::size_t bytes, int log_dir = WriteBacklogs::kUnknown);
  // For one that waits since `since`: beyond the limit, if nobody is going to give anything back.
  bool TryOverdrawTo(std::size_t bytes, TimePoint since);

 private:
  std::shared_ptr<MemoryBudget> budget_;
  std::size_t bytes_ = 0;
};

}  // namespace gneiss::server
