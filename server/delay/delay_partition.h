// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "engine/api/key_index.h"
#include "protocol/base/backoff.h"
#include "server/delay/timer_target.h"

namespace gneiss::server {

// DelayPartition delivers the timers of one partition that this broker leads, round by round:
//
//  1. It reads the timers that are due.
//  2. With other replicas, a write of its own must have been committed that began after they were
//     due: an empty batch, or the last tombstones. So no other leader has accepted a cancellation.
//  3. It produces them to the target.
//  4. It appends a tombstone for each whose key is unchanged. No round follows until these are
//     committed, so that a full disk or a lost leadership repeats one round at most.
//
// Threads: any. From TryBegin until `done`, all other state belongs to the round.
class DelayPartition : public std::enable_shared_from_this<DelayPartition> {
 public:
  static constexpr TimestampMs kRefusedDelayMs = 30'000;

  // Outlives all calls of Run. The log may end a round later.
  struct Services {
    Clock& clock;
    engine::KeyIndex& index;
    const TimerTarget& target;
  };
  using Done = std::move_only_function<void()>;  // any thread; it must not block

  explicit DelayPartition(const Services& services) : services_(services), clock_(services.clock) {}

  // True: Run must follow. One thread at a time; does not block.
  bool TryBegin(const Partition& partition);
  // Blocks for the target, but not for its own replicas.
  void Run(const Partition& partition, Done done);

  bool is_running() const { return is_running_; }
  TimestampMs OverdueMs() const;
  std::uint64_t delivered() const { return delivered_; }
  std::uint64_t refused() const { return refused_; }

 private:
  struct Finished {
    std::string key;
    Offset offset;
  };

  // Steps 1 to 3. True: the empty batch is needed.
  Result<bool> DeliverDue(const Partition& partition);
  // Without finished timers it appends the empty batch. After an error `done` is not consumed.
  Status AppendTombstones(const Partition& partition, Done& done);
  void End(const Partition& partition, const Status& status, Done done);

  const Services& services_;
  Clock& clock_;
  std::atomic<bool> is_running_ = false;
  std::atomic<TimestampMs> oldest_due_ = kNoTimestamp;
  std::atomic<std::uint64_t> delivered_ = 0, refused_ = 0;

  std::vector<Finished> finished_;  // delivered, and without a committed tombstone
  bool waits_for_index_ = false;
  TimestampMs confirmed_at_ = kNoTimestamp;  // it still was the leader then
  TimePoint next_round_ = TimePoint::min();
  Backoff backoff_{std::chrono::milliseconds(20), std::chrono::milliseconds(1000)};
  std::string logged_error_;
};

}  // namespace gneiss::server
