// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <thread>

#include "engine/api/partition_log.h"
#include "engine/format/damage_format.h"
#include "engine/format/format.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "engine/metadata/stored_clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// What a LogEndWriter has written down.
using LogEnds = std::map<format::PartitionRef, format::Checkpoint>;
Result<LogEnds> ReadLogEnds(rocksdb::DB& metadata);

// LogEndWriter writes down every few seconds, fsynced, where the logs end, and how far others have
// copies of them. A store's own WAL cannot
// tell what a power cut took of it, nor what was behind a damage; by this the next start reports
// what is gone, but for the last seconds. It lies in the metadata store and costs appends nothing.
// Threads: any; it writes on a thread of its own.
class LogEndWriter {
 public:
  using ReadBackup = format::StateBackup (*)(const PartitionLog&);

  // It saves the state of `clock` too. Both references outlive it.
  LogEndWriter(RocksMetadataLog& metadata, const Clock& clock, std::chrono::milliseconds interval,
               ReadBackup read_backup);
  ~LogEndWriter();  // as Stop
  LogEndWriter(const LogEndWriter&) = delete;
  LogEndWriter& operator=(const LogEndWriter&) = delete;

  // Reads what an earlier process has written down. Call it once, first.
  Status Load() EXCLUDES(mutex_);
  // Where the log and its high watermark have been at least; 0 when nothing is known.
  format::Checkpoint EndOf(const format::PartitionRef& ref) const EXCLUDES(mutex_);

  format::StateBackup BackupOf(const format::PartitionRef& ref) const EXCLUDES(mutex_);

  void Add(const std::shared_ptr<PartitionLog>& log) EXCLUDES(mutex_);
  // The partition was deleted.
  void Forget(const format::PartitionRef& ref) EXCLUDES(mutex_);

  // What the thread does every interval: one write, if any log has moved.
  // `are_synced`: so no power cut can take these records.
  Status RecordNow(bool are_synced = false) EXCLUDES(record_mutex_, mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  struct Entry {
    format::Checkpoint end;  // as written down
    format::StateBackup backup;
    std::weak_ptr<PartitionLog> log;  // empty while nobody has opened it
  };

  void Run();

  RocksMetadataLog& metadata_;
  const std::chrono::milliseconds interval_;
  const ReadBackup read_backup_;
  Mutex record_mutex_;  // one at a time records
  StoredClock clock_ GUARDED_BY(record_mutex_);
  mutable Mutex mutex_;
  CondVar wake_;
  std::map<format::PartitionRef, Entry> entries_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;  // last: it uses all of the above
};

}  // namespace gneiss::engine
