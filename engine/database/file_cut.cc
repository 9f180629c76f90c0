// SPDX-License-Identifier: Apache-2.0
#include "engine/database/file_cut.h"

#include <rocksdb/convenience.h>

#include <algorithm>
#include <memory>
#include <string>

#include "engine/base/rocks_status.h"
#include "engine/format/format.h"
#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

rocksdb::Slice SliceOf(const format::BatchKey& key) { return {key.data(), key.size()}; }

}  // namespace

bool IsInNoFile(const Family& family, Offset end) {
  // In this order: what is flushed in between is in the listing.
  std::uint64_t on_their_way = 1;
  family.db().GetIntProperty(family.handle(), rocksdb::DB::Properties::kNumImmutableMemTable,
                             &on_their_way);
  if (on_their_way != 0) return false;
  const format::BatchKey from = format::EncodeBatchKey(end);
  rocksdb::ColumnFamilyMetaData listing;
  family.db().GetColumnFamilyMetaData(family.handle(), &listing);
  return std::ranges::none_of(listing.levels, [&](const rocksdb::LevelMetaData& level) {
    return std::ranges::any_of(level.files, [&](const rocksdb::SstFileMetaData& file) {
      return rocksdb::Slice(file.largestkey).compare(SliceOf(from)) >= 0;
    });
  });
}

bool CanRewriteAtCut(const Family& family, Offset end) {
  const format::BatchKey from = format::EncodeBatchKey(end);
  rocksdb::ColumnFamilyMetaData listing;
  family.db().GetColumnFamilyMetaData(family.handle(), &listing);
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;  // or files that do not open are passed over
  const std::unique_ptr<rocksdb::Iterator> it(family.db().NewIterator(options, family.handle()));
  for (const rocksdb::LevelMetaData& level : listing.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const bool is_dropped = level.level > 0 && SliceOf(from).compare(file.smallestkey) <= 0;
      if (is_dropped || SliceOf(from).compare(file.largestkey) > 0) continue;
      it->Seek(file.smallestkey);
      while (it->Valid() && it->key().compare(file.largestkey) < 0) it->Next();
      if (!it->status().ok()) return false;
    }
  }
  return true;
}

Status RewriteAtCut(const Family& family, Offset end) {
  const std::string doing = "truncate the files of " + family.name();
  const format::BatchKey key = format::EncodeBatchKey(end);
  const rocksdb::Slice from = SliceOf(key);
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  GNEISS_RETURN_IF_ERROR(
      FromRocks(family.db().CompactRange(options, family.handle(), &from, nullptr), doing));
  const rocksdb::Range behind(from, format::kBatchKeysEnd);
  rocksdb::TablePropertiesCollection tables;
  GNEISS_RETURN_IF_ERROR(FromRocks(
      family.db().GetPropertiesOfTablesInRange(family.handle(), &behind, 1, &tables), doing));
  for (const auto& [name, table] : tables) {
    if (table->num_range_deletions != 0) return Fail(Errc::kWouldBlock, doing + ": " + name);
  }
  return {};
}

rocksdb::Status DropFiles(const Family& family, const rocksdb::Slice& first,
                          const rocksdb::Slice& last) {
  rocksdb::DB& db = family.db();
  DiskFaults& faults = family.file_system().faults();
  const MutexLock turn(faults.manifest_turn());
  const rocksdb::Status dropped =
      rocksdb::DeleteFilesInRange(&db, family.handle(), &first, &last, /*include_end=*/true);
  // As RocksDB 7.8 does it after all other failures of its MANIFEST.
  if (dropped.IsIOError()) faults.KeepFilesUntilResumed(db);
  return dropped;
}

rocksdb::Status DropLevelZero(const Family& family) {
  DiskFaults& faults = family.file_system().faults();
  const MutexLock turn(faults.manifest_turn());
  const format::BatchKey any_key = format::EncodeBatchKey(Offset(0));
  const rocksdb::Status dropped =
      DropLevelZeroTables(family.db(), family.handle(), SliceOf(any_key));
  if (dropped.IsIOError()) faults.KeepFilesUntilResumed(family.db());
  return dropped;
}

}  // namespace gneiss::engine
