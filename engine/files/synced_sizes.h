// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

inline constexpr char kSyncedSizesFile[] = "SYNCED";

// SyncedSizes records in a database's file SYNCED how much of each WAL file and MANIFEST has been
// fsynced. RocksDB takes one that is truncated or outdated, and a missing WAL file, for the result
// of a crash. The sizes are lower bounds, so the file needs no fsync and a failed write does no
// harm. Threads: any.
class SyncedSizes {
 public:
  struct Entry {
    std::uint64_t size = 0;
    std::uint32_t head = 0;  // the file's first four bytes, a checksum that tells it from others
  };
  using Sizes = std::map<std::string, Entry>;  // by file name

  // `files`, the database's file system, outlives it.
  explicit SyncedSizes(const rocksdb::FileSystem& files) : file_system_(files) {}

  // Empty if the file is missing or damaged.
  static Sizes Read(const std::filesystem::path& database);

  static std::uint32_t HeadOf(std::string_view bytes);

  // Nothing is written before this call, so a failed open leaves the earlier evidence.
  void Start(std::filesystem::path database, const Sizes& inherited) EXCLUDES(mutex_);
  // For a database that may fsync thousands of times a second: the size of its newest WAL file is
  // then recorded once a second.
  void LimitRate() EXCLUDES(mutex_);

  void OnCreated(const std::filesystem::path& file) EXCLUDES(mutex_);
  void OnFirstWrite(const std::filesystem::path& file, std::string_view bytes) EXCLUDES(mutex_);
  void OnSynced(const std::filesystem::path& file, std::uint64_t size) EXCLUDES(mutex_);
  void OnDeleted(const std::filesystem::path& file) EXCLUDES(mutex_);
  // A file is listed once its name is durable. `created`: created() from before the fsync.
  std::uint64_t created() const EXCLUDES(mutex_);
  void OnDirectorySynced(std::uint64_t created) EXCLUDES(mutex_);

  void Flush() EXCLUDES(mutex_);

 private:
  struct File {
    std::uint64_t serial = 0;
    Entry entry{};
  };

  void Write() REQUIRES(mutex_);

  const rocksdb::FileSystem& file_system_;
  mutable Mutex mutex_;
  std::filesystem::path database_ GUARDED_BY(mutex_);
  std::map<std::string, File> files_ GUARDED_BY(mutex_);
  std::uint64_t created_ GUARDED_BY(mutex_) = 0;
  std::uint64_t named_ GUARDED_BY(mutex_) = 0;
  std::uint64_t newest_wal_ GUARDED_BY(mutex_) = 0;
  bool is_rate_limited_ GUARDED_BY(mutex_) = false;
  TimePoint written_at_ GUARDED_BY(mutex_){};
  std::string written_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::engine
