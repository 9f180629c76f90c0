// SPDX-License-Identifier: Apache-2.0
#include "engine/api/device_scan.h"

#include <glog/logging.h>

#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/database/flush.h"
#include "engine/files/numbered_files.h"
#include "engine/housekeeping/device_check.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/rocks_engine.h"

namespace gneiss::engine {
namespace {

void ReplaceIfDamaged(const std::vector<std::filesystem::path>& files, const ScanPace& pace,
                      const std::function<rocksdb::Status()>& replace) {
  for (const std::filesystem::path& path : files) {
    DeviceFile file(path);
    if (!file.opened()) continue;
    const Status compared = file.CompareWithCache(0, pace);
    if (!IsCorrupt(compared)) continue;
    const rocksdb::Status replaced = replace();
    LOG(ERROR) << "a damaged file is rewritten from memory error=\"" << compared.error().detail
               << "\" result=\"" << replaced.ToString() << '"';
  }
}

void ScanDatabase(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, const ScanPace& pace,
                  const std::function<rocksdb::Status()>& flush_all) {
  if (const auto wals = ListNumberedFiles(db.GetName(), ".log")) {
    ReplaceIfDamaged(*wals, pace, flush_all);
  } else {
    LOG(WARNING) << "the WAL is left to the next scan error=\"" << wals.error().detail << '"';
  }
  rocksdb::ColumnFamilyMetaData listing;
  db.GetColumnFamilyMetaData(family, &listing);
  std::vector<std::filesystem::path> tables;
  for (const rocksdb::LevelMetaData& level : listing.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files)
      tables.emplace_back(file.db_path + file.name);
  }
  ReplaceIfDamaged(tables, pace, [&] {
    if (rocksdb::Status flushed = flush_all(); !flushed.ok())
      return flushed;  // the disk may be full
    rocksdb::CompactRangeOptions options;
    options.exclusive_manual_compaction = false;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    return db.CompactRange(options, family, nullptr, nullptr);
  });
}

}  // namespace

Status VerifyOnDevice(const PartitionLog& log, Offset from, Offset to, const ScanPace& pace,
                      std::chrono::milliseconds idle_min) {
  const auto& rocks = dynamic_cast<const RocksPartitionLog&>(log);
  const RocksPartitionLog::TierView before = rocks.GetTierView();
  if (before.family == nullptr) return {};
  const auto check_unchanged = [&]() -> Status {
    const RocksPartitionLog::TierView now = rocks.GetTierView();
    if (now.is_open && now.family == before.family && now.cuts == before.cuts) return {};
    return Fail(Errc::kWouldBlock, "the log was closed, moved or truncated");
  };
  Status intact;
  const auto report = [&](Offset offset, const Error& error) -> Status {
    GNEISS_RETURN_IF_ERROR(check_unchanged());
    rocks.read_failures().Report(log.topic_partition(), offset, error);
    intact = std::unexpected(error);
    return {};
  };
  const auto after_read = [&](std::size_t bytes) -> Status {
    if (pace) GNEISS_RETURN_IF_ERROR(pace(bytes));
    return check_unchanged();
  };
  const Status finished = DeviceCheck{*before.family, from, to, report, after_read, idle_min}.Run();
  return intact ? finished : intact;
}

void ScanSharedFiles(Engine& engine, const ScanPace& pace) {
  for (const std::shared_ptr<Store>& store : dynamic_cast<RocksEngine&>(engine).stores()) {
    if (store->health() != StoreHealth::kWritable) continue;
    ScanDatabase(store->db(), store->state().handle(), pace, [&store] {
      const auto families = store->PartitionFamilies();
      std::vector handles{store->state().handle()};
      for (const auto& family : families) handles.push_back(family->handle());
      return FlushFamilies(store->state(), FlushAtOnce(), handles);
    });
  }
  auto& metadata = dynamic_cast<RocksMetadataLog&>(engine.metadata_log());
  ScanDatabase(metadata.db(), metadata.db().DefaultColumnFamily(), pace,
               [&metadata]() -> rocksdb::Status {
                 const MutexLock lock(metadata.write_mutex());
                 const Status writable = metadata.EnsureWritable("flush the metadata");
                 if (!writable) return ToRocks(writable.error());
                 return metadata.db().Flush(FlushAtOnce());
               });
}

}  // namespace gneiss::engine
