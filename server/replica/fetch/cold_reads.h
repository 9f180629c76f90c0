// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/mutex.h"
#include "server/base/response_memory.h"

namespace gneiss::server {

// One read of a fetch that an event loop cannot do.
struct ColdRead {
  std::shared_ptr<const engine::PartitionLog> log;
  Offset from;
  engine::ReadLimits limits;
  engine::LogOffsets before;
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // a consumer's, whose end is to be looked up
  int log_dir = 0;

  // Sets `view`, which is charged to `account`. May block, by limits.tier.
  void Perform(ResponseAccount* account);

  Result<engine::ReadView> view{};
  Offset end = kNoOffset;  // after the last batch of `view`, noted while that is in the CPU's cache
  bool lacks_memory = false;  // for more than `view` has
  std::optional<engine::EpochEnd> epoch_end{};
  TimePoint done_at{};
};

// ColdReads runs the reads of one connection that need a disk, with at most one job for each log
// directory. A job outlives its request, and the next one finds the results. So a fetch can respond
// without a slow disk's partitions, and these still advance. Threads: any.
class ColdReads : public std::enable_shared_from_this<ColdReads> {
 public:
  // Results keep files and memory, so they are dropped if no fetch has taken them by then.
  static constexpr std::chrono::seconds kResultAgeMax{5};

  struct Terms {
    std::size_t bytes_max = 0;  // of each job
    // After a job that took longer, the directory's next one is not awaited.
    TimePoint::duration patience{};
    std::shared_ptr<ResponseAccount> account{};
    std::function<void(int log_dir, std::move_only_function<void(bool is_dropped)>)> submit;
  };
  // Starts jobs for the directories that have none. Returns whether the first read is awaited.
  bool Start(std::vector<ColdRead> reads, const Terms& terms) EXCLUDES(mutex_);
  // How many reads are worth planning for a job of `bytes`, by the sizes of the last job's.
  std::size_t ReadsToFill(std::size_t bytes) const EXCLUDES(mutex_);
  // False if the awaited jobs have ended. Otherwise `wake` runs when they have.
  bool WatchAwaited(std::function<void()> wake) EXCLUDES(mutex_);
  void StopAwaiting() EXCLUDES(mutex_);
  // `wake` runs, perhaps at once, when a job has ended a turn since StopAwaiting, or none is left.
  void WatchNews(std::function<void()> wake) EXCLUDES(mutex_);

  // A result that serves a read with `limits`. The caller checks it against ColdRead::before.
  std::optional<ColdRead> Take(const engine::PartitionLog& log, Offset from,
                               const engine::ReadLimits& limits) EXCLUDES(mutex_);
  std::optional<engine::EpochEnd> EndOfEpoch(const engine::PartitionLog& log, Offset from,
                                             LeaderEpoch epoch) EXCLUDES(mutex_);

  bool was_dropped() const EXCLUDES(mutex_);  // a job, because the client has left
  TimePoint::duration TakeThreadTime() EXCLUDES(mutex_);
  // True: the caller has to call Expire regularly, until that returns false.
  bool ClaimExpiry() EXCLUDES(mutex_);
  bool Expire(TimePoint now) EXCLUDES(mutex_);

 private:
  struct Job;
  struct LogDir {
    bool is_busy = false, is_awaited = false, is_slow = false;
  };
  using Results = std::map<std::pair<const engine::PartitionLog*, Offset>, ColdRead>;

  void Submit(const std::shared_ptr<Job>& job);
  void RunTurn(const std::shared_ptr<Job>& job, bool is_dropped) EXCLUDES(mutex_);
  bool ReadNext(Job& job) EXCLUDES(mutex_);
  // After a result was lost: its pages are cached by now, and it must not be lost each time.
  void AwaitNextJob(int log_dir) EXCLUDES(mutex_);
  bool Any(bool LogDir::* state) const REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::map<int, LogDir> log_dirs_ GUARDED_BY(mutex_);
  Results results_ GUARDED_BY(mutex_);
  std::function<void()> wake_ GUARDED_BY(mutex_);
  TimePoint::duration thread_time_ GUARDED_BY(mutex_){};
  std::size_t bytes_per_read_ GUARDED_BY(mutex_) = 0;
  bool has_news_ GUARDED_BY(mutex_) = false;
  bool was_dropped_ GUARDED_BY(mutex_) = false;
  bool has_expiry_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
