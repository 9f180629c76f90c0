// SPDX-License-Identifier: Apache-2.0
#include "engine/rocks/rocksdb_releases.h"

#include <rocksdb/sst_file_writer.h>

#include <chrono>
#include <string>
#include <thread>
#include <vector>

namespace gneiss::engine {

rocksdb::Status EnableFileDeletions(rocksdb::DB& db) {
#if GNEISS_ROCKSDB_SINCE(9, 0)
  return db.EnableFileDeletions();
#else
  return db.EnableFileDeletions(/*force=*/false);
#endif
}

void SetOptionsOfRelease([[maybe_unused]] rocksdb::DBOptions& options) {
#if !GNEISS_ROCKSDB_SINCE(10, 5)
  // An SST that was cut short is found when it is read, and keeps no other from being served.
  options.skip_checking_sst_file_sizes_on_db_open = true;
#endif
#if !GNEISS_ROCKSDB_NEEDS_OPTIONS_FILE
  options.fail_if_options_file_error = false;  // RocksFileSystem refuses those files on purpose
#endif
#if GNEISS_ROCKSDB_SINCE(10, 9)
  options.max_manifest_space_amp_pct = 0;  // Database::Open sizes the MANIFEST
#endif
}

#if GNEISS_ROCKSDB_SINCE(10, 1)

rocksdb::Status DropLevelZeroTables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                                    const rocksdb::Slice& any_key) {
  const std::string file = db.GetName() + "/deletion.tmp";
  rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), db.GetOptions(family), family);
  rocksdb::Status status = writer.Open(file);
  if (status.ok()) status = writer.Delete(any_key);
  if (status.ok()) status = writer.Finish();
  rocksdb::IngestExternalFileArg replacement;
  replacement.column_family = family;
  replacement.external_files = {file};
  replacement.options.snapshot_consistency = false;
  replacement.atomic_replace_range.emplace();  // everything
  // It is refused during a compaction, which soon fails on the unreadable SST.
  constexpr int kAttemptsMax = 100;
  for (int attempt = 0; status.ok(); ++attempt) {
    status = db.IngestExternalFiles({replacement});
    if (!status.IsInvalidArgument() || attempt == kAttemptsMax) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    status = rocksdb::Status::OK();
  }
  db.GetEnv()->DeleteFile(file).PermitUncheckedError();
  return status;
}

#else

rocksdb::Status DropLevelZeroTables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                                    const rocksdb::Slice& /*any_key*/) {
  rocksdb::ColumnFamilyMetaData listing;
  db.GetColumnFamilyMetaData(family, &listing);
  const std::vector<rocksdb::SstFileMetaData>& files = listing.levels.front().files;
  rocksdb::Status dropped;
  for (auto oldest = files.rbegin(); dropped.ok() && oldest != files.rend(); ++oldest) {
#if GNEISS_ROCKSDB_SINCE(10, 0)
    dropped = rocksdb::Status::NotSupported("RocksDB 10.0 cannot drop an SST of level 0");
#elif GNEISS_ROCKSDB_SINCE(9, 11)
    dropped = db.DEPRECATED_DeleteFile(oldest->name);
#else
    dropped = db.DeleteFile(oldest->name);
#endif
  }
  return dropped;
}

#endif

}  // namespace gneiss::engine
