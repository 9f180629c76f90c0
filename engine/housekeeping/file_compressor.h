// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "engine/api/housekeeping_stats.h"
#include "engine/housekeeping/log_files.h"
#include "engine/log/rocks_partition_log.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

// FileCompressor rewrites the older SSTs of partitions with gneiss.storage.compression, one file of
// each partition in turn (docs/decisions/0059-storage-compression.md). It has no thread while there
// is no such partition. Threads: any; Stop comes before the stores stop.
class FileCompressor {
 public:
  explicit FileCompressor(const Clock& clock) : clock_(clock) {}

  // Until the partition is closed or its config changes. May be repeated.
  void Watch(const std::shared_ptr<RocksPartitionLog>& log) EXCLUDES(mutex_);
  // All that is due, on the calling thread.
  void CompressAll() EXCLUDES(mutex_, work_mutex_);
  // Finishes the current file first: RocksDB cannot cancel a CompactFiles.
  void Stop() { worker_.Stop(); }
  void AddStats(HousekeepingStats& stats) const;

 private:
  struct Partition {
    std::weak_ptr<RocksPartitionLog> log;
    LogFiles files{};
    std::set<std::string> skipped{};  // files that would not shrink or are damaged
    TimePoint paused_until{};
  };
  using View = RocksPartitionLog::View;

  void Run() EXCLUDES(mutex_, work_mutex_);
  // These return whether there may be more to do at once.
  bool VisitAll() EXCLUDES(mutex_) REQUIRES(work_mutex_);
  bool Visit(Partition& partition, const RocksPartitionLog& log, const View& view)
      REQUIRES(work_mutex_);
  Status Compress(Partition& partition, const Store& store, const View& view, const LogFile& file);
  void Rest();

  const Clock& clock_;
  std::atomic<std::uint64_t> bytes_read_ = 0, bytes_written_ = 0;
  Mutex work_mutex_;  // comes before mutex_
  std::map<format::PartitionRef, Partition> partitions_ GUARDED_BY(work_mutex_);
  TimePoint busy_since_;  // of the thread that holds work_mutex_
  Mutex mutex_;
  std::map<format::PartitionRef, std::weak_ptr<RocksPartitionLog>> arrivals_ GUARDED_BY(mutex_);
  bool has_task_ GUARDED_BY(mutex_) = false;
  Worker worker_{"compressor", {.idle_max = std::chrono::seconds(10)}};
};

}  // namespace gneiss::engine
