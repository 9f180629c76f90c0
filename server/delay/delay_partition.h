// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/key_index.h"
#include "protocol/base/backoff.h"
#include "protocol/base/mutex.h"
#include "server/delay/delay_problem.h"
#include "server/delay/timer_target.h"

namespace gneiss::server {

// DelayPartition delivers the timers of one partition that this broker leads, round by round:
//
//  1. It reads the timers that are due.
//  2. With other replicas, a write of its own must have been committed that began after they were
//     due: an empty batch, or the last tombstones. So no other leader has accepted a cancellation.
//  3. It produces them to the target. Those that the target refuses are postponed. Those for an
//     unavailable partition keep their place, and rounds skip them until it is tried again.
//  4. It appends a tombstone for each whose key is unchanged. No round follows until these are
//     committed, so that a full disk or a lost leadership repeats one round at most.
//
// Threads: any. From TryBegin until `done`, all other state belongs to the round.
class DelayPartition : public std::enable_shared_from_this<DelayPartition> {
 public:
  static constexpr TimestampMs kRefusedDelayMs = 30'000;  // doubles up to eight minutes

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
  // Counts records that wait for the index as due, since their times are unknown.
  TimestampMs OverdueMs() const EXCLUDES(mutex_);
  // At most one for each reason. `postponed`: as the index counts them.
  std::vector<DelayProblem> Problems(std::int64_t postponed) const EXCLUDES(mutex_);
  std::uint64_t delivered() const { return delivered_; }
  std::uint64_t refused() const { return refused_; }

 private:
  struct Finished {
    std::string key;
    Offset offset;
  };

  struct TimedProblem {
    DelayProblem problem;
    TimePoint since;
  };

  void WatchIndex(const engine::PartitionLog& log) EXCLUDES(mutex_);
  bool SkipsUnavailable() const { return !unavailable_.empty() && clock_.Now() < next_probe_; }
  // Steps 1 to 3. True: the empty batch is needed.
  Result<bool> DeliverDue(const Partition& partition);
  Status Deliver(const Partition& partition, std::vector<engine::Timer> timers);
  void NoteUnavailable(const Partition& partition, const Delivery& delivery,
                       TimePoint::duration took) EXCLUDES(mutex_);
  // What the round does from now on, which is its problem if that fails or takes long.
  void BeginStep(DelayProblem::Reason reason, const char* if_slow) EXCLUDES(mutex_);
  void MarkFinished(const engine::PartitionLog& log);
  // Without finished timers it appends the empty batch. After an error `done` is not consumed.
  Status AppendTombstones(const Partition& partition, Done& done);
  void End(const Partition& partition, const Status& status, Done done);

  const Services& services_;
  Clock& clock_;
  std::atomic<bool> is_running_ = false;
  std::atomic<TimestampMs> oldest_due_ = kNoTimestamp;
  std::atomic<std::uint64_t> delivered_ = 0, refused_ = 0;

  std::vector<Finished> finished_;          // delivered, and without a committed tombstone
  std::shared_ptr<const void> delivering_;  // the mark of those, or of the round's timers
  bool waits_for_index_ = false;
  TimestampMs confirmed_at_ = kNoTimestamp;  // it still was the leader then
  TimePoint next_round_ = TimePoint::min();
  Backoff backoff_{std::chrono::milliseconds(20), std::chrono::milliseconds(1000)};
  std::string logged_error_;
  bool waits_for_transactions_ = false;

  std::map<PartitionId, std::string> unavailable_;  // of the target, since the last probe
  TimestampMs oldest_skipped_ = INT64_MAX;
  TimePoint next_probe_{};
  Backoff probe_backoff_{std::chrono::milliseconds(20), std::chrono::milliseconds(1000)};

  mutable Mutex mutex_;
  std::optional<TimedProblem> step_ GUARDED_BY(mutex_);
  std::optional<DelayProblem> failure_ GUARDED_BY(mutex_);  // of the last round
  std::optional<DelayProblem> skipping_ GUARDED_BY(mutex_);
  std::string refusal_ GUARDED_BY(mutex_);
  // The index has yet to reach an offset that was the high watermark at that time.
  Offset awaited_offset_ GUARDED_BY(mutex_){0};
  std::optional<TimedProblem> unindexed_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
