// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <memory>
#include <string>

#include "protocol/base/mutex.h"

namespace gneiss::engine {

// DiskFaults remembers how a RocksDB has failed to write, where version 7.8 does not:
// - When a MANIFEST cannot be written twice in a row it takes the broken one for the present one,
//   and deletes the one that CURRENT names: the store never opens again (mended in 9.5). Here that
//   one stays until CURRENT names another.
// - To go on after a full disk it needs a new write-ahead log if the present one has a damaged end,
//   and only then.
// Threads: any.
class DiskFaults : public rocksdb::FileSystemWrapper {
 public:
  explicit DiskFaults(const std::shared_ptr<rocksdb::FileSystem>& base)
      : rocksdb::FileSystemWrapper(base) {}

  const char* Name() const override { return "DiskFaults"; }

  // Held by who has RocksDB make or drop families or take over files, and by who has it go on after
  // a full disk: an assertion ends the process when its MANIFEST fails while it does that.
  Mutex& manifest_turn() RETURN_CAPABILITY(manifest_turn_) { return manifest_turn_; }

  // How the MANIFEST has failed; OK when there is a sound one.
  rocksdb::IOStatus manifest_failure() const EXCLUDES(mutex_);
  // Deletes none of the files of `db` until it has resumed: the MANIFEST on disk may name them.
  void KeepFilesUntilResumed(rocksdb::DB& db);
  void HasResumed(rocksdb::DB& db);
  // From the first attempt to resume until one has succeeded.
  void BeginResuming() { is_resuming_ = true; }
  bool is_resuming() const { return is_resuming_; }
  // Whether a write or an fsync of this log has failed. `name`: without the directory.
  bool IsDamaged(const std::string& log_name) const EXCLUDES(mutex_);

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  friend class WatchedFile;
  // Notes how a write to a log or a MANIFEST went, and returns that.
  rocksdb::IOStatus Note(const std::string& name, rocksdb::IOStatus status) EXCLUDES(mutex_);

  Mutex manifest_turn_;
  std::atomic<int> kept_files_ = 0;  // how often they are to be kept until it has resumed
  std::atomic<bool> is_resuming_ = false;
  mutable Mutex mutex_;
  rocksdb::IOStatus manifest_failure_ GUARDED_BY(mutex_);
  std::string damaged_log_ GUARDED_BY(mutex_);  // the newest; without the directory
};

}  // namespace gneiss::engine
