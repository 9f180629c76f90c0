// SPDX-License-Identifier: Apache-2.0
#pragma once

// All that differs between the releases of RocksDB that we build with, 7.8 to 11.8. No other file
// looks at RocksDB's version.
#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <cstddef>
#include <memory>
#include <string_view>

#define GNEISS_ROCKSDB_SINCE(major, minor) \
  (ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= (major) * 100 + (minor))

#if !GNEISS_ROCKSDB_SINCE(7, 8)
#error "Gneiss needs RocksDB 7.8 or later"
#endif

#if GNEISS_ROCKSDB_SINCE(8, 0)
#include <rocksdb/advanced_cache.h>
#else
#include <rocksdb/cache.h>
#endif

// Which of RocksDB's functions we replace: rocksdb_file_locks.cc, rocksdb_memtable_switch.cc and
// rocksdb_options_file.cc.
#define GNEISS_ROCKSDB_NEWS_FILE_LOCKS GNEISS_ROCKSDB_SINCE(9, 0)
#define GNEISS_ROCKSDB_FRAGMENTS_AFTER_FAILURE (!GNEISS_ROCKSDB_SINCE(9, 4))
#define GNEISS_ROCKSDB_NEEDS_OPTIONS_FILE GNEISS_ROCKSDB_SINCE(10, 2)

namespace gneiss::engine {

// The release that we were built for. Patch releases have the same interface.
inline constexpr int kRocksDbMajor = ROCKSDB_MAJOR;
inline constexpr int kRocksDbMinor = ROCKSDB_MINOR;
inline constexpr int kRocksDbPatch = ROCKSDB_PATCH;

// The newest format_version of SSTs that it reads.
inline constexpr unsigned kTableFormatMax = GNEISS_ROCKSDB_SINCE(10, 4)  ? 7
                                            : GNEISS_ROCKSDB_SINCE(8, 6) ? 6
                                                                         : 5;

// Whether Resume takes back every DisableFileDeletions, whoever has asked for it.
inline constexpr bool kResumeEnablesFileDeletions = !GNEISS_ROCKSDB_SINCE(8, 7);

// Whether DB::Open fails for any missing SST, and not only for the few that it opens.
inline constexpr bool kOpenFindsMissingTables = !GNEISS_ROCKSDB_SINCE(10, 5);

// The last argument of DB::Open and DB::OpenForReadOnly, as std::out_ptr would make it.
#if GNEISS_ROCKSDB_SINCE(9, 11)
inline std::unique_ptr<rocksdb::DB>* OutDb(std::unique_ptr<rocksdb::DB>& db) { return &db; }
#else
class OutDb {
 public:
  explicit OutDb(std::unique_ptr<rocksdb::DB>& db) : db_(db) {}
  OutDb(const OutDb&) = delete;
  OutDb& operator=(const OutDb&) = delete;
  ~OutDb() { db_.reset(opened_); }

  operator rocksdb::DB**() { return &opened_; }  // NOLINT(google-explicit-constructor)

 private:
  std::unique_ptr<rocksdb::DB>& db_;
  rocksdb::DB* opened_ = nullptr;
};
#endif

// Whether DB::Open has failed because a WAL file lacks records that are older than an SST.
inline bool SaysTablesAreAheadOfWal(std::string_view failure) {
  return failure.contains("ahead of WALs") || failure.contains("beyond the point of corruption");
}

// Takes back one DisableFileDeletions; those of others still hold.
rocksdb::Status EnableFileDeletions(rocksdb::DB& db);

// Sets the options that only some releases have, or whose defaults differ.
void SetOptionsOfRelease(rocksdb::DBOptions& options);

// What an idle column family takes beyond that of 7.8, mostly for its memtable.
inline constexpr std::size_t kFamilyBytesAdded = GNEISS_ROCKSDB_SINCE(10, 0) ? 14 << 10 : 0;

// Drops the SSTs of level 0 without reading them. Some releases can only replace them, and leave
// an SST that deletes `any_key`; 10.0 returns NotSupported.
// REQUIRES: all keys of the family are deleted, and the other levels are empty.
rocksdb::Status DropLevelZeroTables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                                    const rocksdb::Slice& any_key);

}  // namespace gneiss::engine
