// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "engine/api/partition_move.h"
#include "engine/cleaner/throttle.h"
#include "engine/format/format.h"
#include "engine/housekeeping/housekeepers.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/metadata/move_table.h"
#include "engine/move/partition_copy.h"
#include "engine/stores/store_set.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// PartitionMover moves partitions to other data directories, on one thread: a pass over what one
// has to copy, then one of the next, so that a partition that is written to faster than it may be
// copied holds up nobody else.
//
// A move that fails is begun anew after a while, for ever; so is one that a restart has interrupted
// (Resume). Threads: any; Stop comes before the stores stop.
class PartitionMover {
 public:
  // All outlive it.
  PartitionMover(StoreSet& stores, MoveTable& table, Housekeepers& housekeeper, const Clock& clock);
  ~PartitionMover();  // as Stop
  PartitionMover(const PartitionMover&) = delete;
  PartitionMover& operator=(const PartitionMover&) = delete;

  struct Wish {
    std::shared_ptr<RocksPartitionLog> log;
    std::size_t directory = 0;
  };
  // Each partition is to lie in its `directory`. Another wish for it is forgotten; where it lies
  // already that is all. On record when it returns. Blocks.
  // REQUIRES: the directories are online, and each partition is named once.
  Status Request(std::span<const Wish> wishes) EXCLUDES(places_mutex_, mutex_);

  // After a start: goes on with the moves on record. `find` gives the log of a partition, null when
  // it is not open; `is_gone` says of those whether they are deleted for good.
  using FindLog = std::function<std::shared_ptr<RocksPartitionLog>(const format::PartitionRef&)>;
  void Resume(const FindLog& find, const std::function<bool(const format::PartitionRef&)>& is_gone)
      EXCLUDES(places_mutex_, mutex_);

  // The partition was deleted.
  void Forget(const format::PartitionRef& ref) EXCLUDES(mutex_);

  void SetPace(const MovePace& pace) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

  // By topic and partition.
  std::vector<PartitionMove> List() const EXCLUDES(mutex_);
  MoveStats stats() const EXCLUDES(mutex_);

  // While somebody holds it no partition changes its place.
  Mutex& places_mutex() RETURN_CAPABILITY(places_mutex_) { return places_mutex_; }

 private:
  struct Move {
    std::shared_ptr<RocksPartitionLog> log;
    std::size_t directory = 0;
    CopyProgress progress;
    // Of the thread.
    StoreSet::MoveDestination target;
    bool has_target = false;
    std::unique_ptr<PartitionCopy> copy;
    std::string failure;  // as last reported
    // Under the mover's mutex.
    TimePoint not_before{};
  };
  enum class Outcome { kUnfinished, kMoved, kOffline };

  void Run();
  std::shared_ptr<Move> TakeNext() EXCLUDES(mutex_);
  Result<Outcome> Advance(Move& move) EXCLUDES(places_mutex_, mutex_);
  Status Begin(Move& move);
  Result<Outcome> HandOver(Move& move) REQUIRES(places_mutex_) EXCLUDES(mutex_);
  PartitionCopy::Switched Relocate(const Move& move);
  void Settle(const std::shared_ptr<Move>& move, const Result<Outcome>& outcome) EXCLUDES(mutex_);
  void GiveUpCopy(Move& move) EXCLUDES(mutex_);
  bool IsWanted(const Move& move) const REQUIRES(mutex_);
  void End(const Move& move) EXCLUDES(mutex_);
  void ForgetWish(const format::PartitionRef& ref);
  void Cancel(const format::PartitionRef& ref) REQUIRES(mutex_);
  void Report(Move& move, const Error& error) const;

  StoreSet& stores_;
  MoveTable& table_;
  Housekeepers& housekeeper_;
  const Clock& clock_;
  Throttle throttle_;

  Mutex places_mutex_;
  mutable Mutex mutex_;
  CondVar wake_;
  MovePace pace_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::map<format::PartitionRef, std::shared_ptr<Move>> moves_ GUARDED_BY(mutex_);  // wanted ones
  // All of them but the one that the thread has in hand; with those that are cancelled.
  std::deque<std::shared_ptr<Move>> queue_ GUARDED_BY(mutex_);
  MoveStats stats_ GUARDED_BY(mutex_);

  std::thread thread_;  // last: it uses all of the above
};

}  // namespace gneiss::engine
