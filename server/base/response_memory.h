// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/process_memory.h"
#include "server/base/queue_stats.h"

namespace gneiss::server {

class ResponseAccount;

// ResponseMemory bounds what the responses of all clients hold or keep alive until they are sent.
//
// Each connection has kOwnBytes whatever the others hold. Half of the budget is shared out as
// allowances, which shrink as it fills, so a consumer gets less. The other half is for single
// batches beyond an allowance, for which consumers wait in the order of their first attempt.
// Threads: any.
class ResponseMemory {
 public:
  static constexpr std::size_t kOwnBytes = std::size_t{32} << 10;

  explicit ResponseMemory(std::size_t bytes, ProcessMemory& process = ProcessMemory::Own())
      : most_(bytes), process_(process) {}

  std::size_t used() const { return used_; }  // beyond each connection's own
  std::size_t limit() const;                  // less when the process is short of memory
  bool has_waiters() const { return waiting_ > 0; }
  // Responses without records cannot be made smaller, so large ones wait while this holds.
  bool EndangersProcess() const { return used() >= limit() && process_.IsShort(); }
  QueueStats Stats() const EXCLUDES(mutex_);

  // A connection's place in the queue, and then the memory for its batch, during one request.
  class Turn {
   public:
    // `wake` runs once it is granted, perhaps at once, under a mutex.
    Turn(ResponseAccount& account, std::function<void()> wake);
    ~Turn();
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

   private:
    friend class ResponseMemory;

    ResponseAccount& account_;
    const std::function<void()> wake_;
    std::optional<std::multimap<TimePoint, Turn*>::iterator> place_;
  };

 private:
  friend class ResponseAccount;

  void Release(std::size_t bytes) EXCLUDES(mutex_);
  void Grant() REQUIRES(mutex_);

  const std::size_t most_;
  ProcessMemory& process_;
  std::atomic<std::size_t> used_ = 0, waiting_ = 0;
  mutable Mutex mutex_;
  std::multimap<TimePoint, Turn*> turns_ GUARDED_BY(mutex_);
  QueueStats stats_ GUARDED_BY(mutex_){"response_memory"};
};

// ResponseAccount is what one connection has of a ResponseMemory. Threads: any.
class ResponseAccount : public std::enable_shared_from_this<ResponseAccount> {
 public:
  explicit ResponseAccount(std::shared_ptr<ResponseMemory> memory) : memory_(std::move(memory)) {}

  // Charges `bytes` as long as the result lives.
  std::shared_ptr<const void> Charge(std::size_t bytes);
  std::size_t held() const { return held_; }
  // What it may add without waiting.
  std::size_t Allowance() const;
  // Charge, for a batch beyond the allowance. Null: it must wait for a Turn, and try again.
  std::shared_ptr<const void> TryChargeBatch(std::size_t bytes);
  bool must_wait() const { return needed_ > 0; }

 private:
  friend class ResponseMemory;
  class Hold;

  const std::shared_ptr<ResponseMemory> memory_;
  Mutex mutex_;
  std::atomic<std::size_t> held_ = 0, needed_ = 0, granted_ = 0;
  std::atomic<TimePoint> waits_since_{};
  std::atomic<bool> had_turn_ = false;
};

}  // namespace gneiss::server
