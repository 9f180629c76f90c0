// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <filesystem>
#include <memory>

#include "engine/api/metadata_log.h"
#include "engine/database/database.h"
#include "engine/database/full_disk.h"
#include "engine/format/format.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// RocksMetadataLog is the MetadataLog in a RocksDB of its own: in the order of its keys, which is
// that of the offsets (engine/format). Threads: as MetadataLog.
class RocksMetadataLog final : public MetadataLog {
 public:
  // `base` as in Database::Open.
  static Result<std::unique_ptr<RocksMetadataLog>> Open(
      const std::filesystem::path& path, const std::shared_ptr<rocksdb::FileSystem>& base);
  static Result<std::unique_ptr<RocksMetadataLog>> Open(const std::filesystem::path& path) {
    return Open(path, rocksdb::FileSystem::Default());
  }

  Offset log_end() const override { return log_end_.load(); }
  Offset snapshot_end() const override { return snapshot_end_.load(); }
  Result<Offset> Append(std::span<const std::string> records) override;
  Status WriteSnapshot(Offset end, const SnapshotSource& source) override;
  Status Replay(const RecordVisitor& record) override;
  Result<std::string> GetProperty(const std::string& name) override;
  Status SetProperty(const std::string& name, const std::string& value) override;

  // Writes what lies beside the log in the same database (engine/metadata/placement_table.h),
  // fsynced unless told otherwise. `doing` is for errors. Blocks.
  Status Write(rocksdb::WriteBatch& batch, const char* doing, bool sync = true)
      EXCLUDES(write_mutex_);
  // Resumes after a full disk. Fails while an earlier failure makes it refuse writes. Blocks.
  Status EnsureWritable(const char* doing) REQUIRES(write_mutex_);
  // Nothing is written while somebody holds it: for a snapshot.
  Mutex& write_mutex() RETURN_CAPABILITY(write_mutex_) { return write_mutex_; }
  rocksdb::DB& db() const { return database_->db(); }

  // For a shutdown: see Database::HasDamagedWal.
  Status FlushIfWalIsDamaged();

 private:
  explicit RocksMetadataLog(std::shared_ptr<Database> database)
      : database_(std::move(database)),
        recovery_(database_->db(), database_->db().DefaultColumnFamily(),
                  database_->file_system()) {}

  Status FindEnd();
  Result<format::MetadataSnapshot> ReadSnapshot() const;
  Status ReplaySnapshot(const format::MetadataSnapshot& snapshot, const RecordVisitor& record);
  Status DropStaged(Offset present_end);
  Result<std::int64_t> Stage(Offset end, const SnapshotSource& source);
  Status SwitchTo(const format::MetadataSnapshot& snapshot, Offset before);
  void GiveBackSpace();

  std::shared_ptr<Database> database_;
  std::atomic<Offset> log_end_{};
  std::atomic<Offset> snapshot_end_{};
  Mutex write_mutex_;
  FullDiskRecovery recovery_ GUARDED_BY(write_mutex_);
  // After a failed fsync nobody knows what is on disk.
  bool failed_ GUARDED_BY(write_mutex_) = false;
  bool full_ GUARDED_BY(write_mutex_) = false;  // the disk was, at the last write
};

// The metadata store at `path`, which nobody has open. Writes nothing.
Result<std::unique_ptr<rocksdb::DB>> OpenMetadataReadOnly(const std::filesystem::path& path);

}  // namespace gneiss::engine
