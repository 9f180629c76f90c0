// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "engine/api/housekeeping_stats.h"
#include "engine/format/format.h"
#include "engine/housekeeping/partition_housekeeper.h"
#include "engine/log/attention_list.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

class FileCompressor;

// Housekeeper applies retention to the partitions of a log directory and joins their small files,
// on one thread. Every check interval it looks at every partition, and at once at those on the
// attention list; every few seconds it tends the files of those that were flushed or compacted
// since.
//
// The moves of all log starts of a look join one fsync; files are dropped after that, so a power
// cut never finds a log start above a hole. Threads: any; Stop comes before the stores stop.
class Housekeeper {
 public:
  struct Options {
    const Clock* clock = &Clock::System();
    std::chrono::milliseconds check_interval{300'000};
  };

  // `attention` and `compressor` outlive it.
  Housekeeper(Options options, int log_dir, AttentionList& attention, FileCompressor& compressor);
  ~Housekeeper();  // as Stop
  Housekeeper(const Housekeeper&) = delete;
  Housekeeper& operator=(const Housekeeper&) = delete;

  // It lets go of a log that is in another directory.
  void Add(const std::shared_ptr<RocksPartitionLog>& log) EXCLUDES(mutex_);
  void Stop();

  // What the thread does every check interval, and all merging that is to be done
  // besides. For tests and measurements, which have their own time.
  void LookAtAll() EXCLUDES(work_mutex_);

  HousekeepingStats stats() const EXCLUDES(mutex_);

 private:
  using Keepers = std::map<format::PartitionRef, PartitionHousekeeper>;
  // Each with whether it is in this directory.
  using Arrivals = std::vector<std::pair<std::weak_ptr<RocksPartitionLog>, bool>>;
  struct Moved {
    TopicPartition tp;
    Offset from, to;
    LogStartReason reason;
    std::int64_t bytes = -1;
  };

  void Run();
  void MakeRound() EXCLUDES(work_mutex_);
  void TakeArrivals() REQUIRES(work_mutex_) EXCLUDES(mutex_);
  void LookAt(const AttentionList::Listed& listed) EXCLUDES(work_mutex_);
  // At the space of all `keepers`, at the retention of those `judged`.
  void LookAtKeepers(const std::vector<PartitionHousekeeper*>& keepers,
                     const std::vector<PartitionHousekeeper*>& judged) REQUIRES(work_mutex_);
  static std::vector<Moved> TakeForeignMoves(const std::vector<PartitionHousekeeper*>& keepers);
  std::vector<Moved> MoveLogStarts(const std::vector<PartitionHousekeeper*>& keepers)
      REQUIRES(work_mutex_);
  bool Tend(std::chrono::nanoseconds budget) EXCLUDES(work_mutex_);
  std::vector<PartitionHousekeeper*> AllKeepers() REQUIRES(work_mutex_);
  void Publish() REQUIRES(work_mutex_) EXCLUDES(mutex_);
  static void Log(const std::vector<Moved>& moves);

  const Options options_;
  const int log_dir_;
  AttentionList* const attention_;

  // Held for a whole look; never by anybody who must not wait for the disk.
  Mutex work_mutex_;
  Keepers keepers_ GUARDED_BY(work_mutex_);
  HousekeepingStats counting_ GUARDED_BY(work_mutex_);
  std::optional<format::PartitionRef> tended_ GUARDED_BY(work_mutex_);  // last, when time was up

  mutable Mutex mutex_;
  Arrivals arrivals_ GUARDED_BY(mutex_);
  HousekeepingStats stats_ GUARDED_BY(mutex_);

  FileCompressor* const compressor_;
  std::thread thread_;  // last: it uses all of the above
};

}  // namespace gneiss::engine
