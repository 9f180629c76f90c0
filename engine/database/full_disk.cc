// SPDX-License-Identifier: Apache-2.0
#include "engine/database/full_disk.h"

#include <chrono>
#include <memory>
#include <optional>
#include <thread>

#include "engine/database/flush.h"
#include "engine/database/flush_gate.h"
#include "engine/rocks/rocks_options.h"
#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

// RocksDB needs a few milliseconds to recover by itself, unless the disk is full again.
constexpr std::chrono::milliseconds kRecoveryPause{1};
constexpr int kPausesMax = 200;

// Nothing if the current WAL is not found.
std::optional<bool> HasDamagedEnd(rocksdb::DB& db, RocksFileSystem& file_system) {
  std::unique_ptr<rocksdb::LogFile> log;
  if (!db.GetCurrentWalFile(&log).ok()) return std::nullopt;
  return file_system.faults().IsDamaged(log->PathName().substr(1));  // "/000123.log"
}

}  // namespace

void FullDiskRecovery::BeforeWrite() {
  std::uint64_t entries = 0;
  const bool known =
      db_.GetIntProperty(family_, rocksdb::DB::Properties::kNumEntriesActiveMemTable, &entries);
  if (known && entries != 0) return;
  rocksdb::WriteOptions memory_only;
  memory_only.disableWAL = true;
  // If it fails so will the write.
  db_.Delete(memory_only, family_, "").PermitUncheckedError();
}

// What RocksDB does not get over it calls fatal, at the next attempt at the latest.
rocksdb::Status FullDiskRecovery::Resume() {
  MutexLock turn(file_system_.faults().manifest_turn());
  file_system_.faults().BeginResuming();
  rocksdb::Status resumed = TryResume();
  if (!resumed.ok()) {
    return resumed.severity() >= rocksdb::Status::kFatalError
               ? rocksdb::Status::IOError(resumed.ToString())
               : rocksdb::Status::NoSpace(resumed.ToString());
  }
  file_system_.faults().HasResumed(db_);
  if (LogIsDamaged()) return rocksdb::Status::IOError("the log has a damaged end");
  BeforeWrite();
  return resumed;
}

rocksdb::Status FullDiskRecovery::TryResume() {
  if (!recovers_by_itself_) {
    if (rocksdb::Status resumed = ResumeWithoutDeletions(); !resumed.ok()) return resumed;
    if (rocksdb::Status played = PlayFailure(); !played.ok()) return played;
  }
  return AwaitRecovery();
}

// After a failed write of the MANIFEST no file may be deleted: RocksDB sees to that for its own
// writes, and asserts it here for all. When it has resumed it deletes files again.
rocksdb::Status FullDiskRecovery::ResumeWithoutDeletions() {
  db_.DisableFileDeletions().PermitUncheckedError();
  rocksdb::Status resumed = FlushGate::Of(db_).Resume();
  EnableFileDeletions(db_).PermitUncheckedError();
  return resumed;
}

rocksdb::Status FullDiskRecovery::PlayFailure() {
  db_.DisableFileDeletions().PermitUncheckedError();  // as above, until AwaitRecovery
  // A memtable with a range tombstone must not meet the failure: its next switch would abort.
  rocksdb::Status flushed = db_.Flush(FlushAtOnce(), family_);
  if (!flushed.ok()) {
    EnableFileDeletions(db_).PermitUncheckedError();
    return flushed;
  }
  while (flushed.ok()) {  // else the failure was that of somebody else's flush
    BeforeWrite();
    // Behind an empty log no other one is begun, and nothing may be written behind a damage.
    if (!LogIsDamaged()) {
      const rocksdb::Status written = db_.Delete(rocksdb::WriteOptions(), family_, "");
      if (!written.ok()) {
        EnableFileDeletions(db_).PermitUncheckedError();
        return written;
      }
    }
    file_system_.FailNextWal();
    flushed = db_.Flush(FlushAtOnce(), family_);
  }
  recovers_by_itself_ = true;
  return rocksdb::Status::OK();
}

rocksdb::Status FullDiskRecovery::AwaitRecovery() {
  rocksdb::Status recovered = FlushGate::Of(db_).Resume();
  for (int pauses = 0; recovered.IsBusy() && pauses < kPausesMax; ++pauses) {
    std::this_thread::sleep_for(kRecoveryPause);
    recovered = FlushGate::Of(db_).Resume();
  }
  if (recovered.IsBusy()) return recovered;  // it goes on trying
  recovers_by_itself_ = false;
  EnableFileDeletions(db_).PermitUncheckedError();
  return recovered;
}

bool FullDiskRecovery::LogIsDamaged() const {
  return HasDamagedEnd(db_, file_system_).value_or(true);
}

rocksdb::Status FlushFamilies(const Family& any, const rocksdb::FlushOptions& options,
                              const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
  if (any.file_system().faults().is_resuming())
    return rocksdb::Status::NoSpace("the store has not resumed yet");
  // A flush is what saves the records of a WAL that is missing.
  if (HasDamagedEnd(any.db(), any.file_system()).value_or(false))
    return rocksdb::Status::NoSpace("a write to the WAL has failed");
  // A background job may have failed since the last write. Only a write reports that.
  rocksdb::WriteOptions probe;
  probe.disableWAL = probe.no_slowdown = true;
  rocksdb::WriteBatch empty;
  if (rocksdb::Status stopped = any.db().Write(probe, &empty); stopped.IsIOError()) return stopped;
  return any.db().Flush(options, handles);
}

}  // namespace gneiss::engine
