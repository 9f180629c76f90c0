// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/offline_flush.h"

#include <memory>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "engine/api/membership.h"
#include "engine/files/passing_errors.h"
#include "engine/files/store_directories.h"
#include "engine/format/format.h"
#include "engine/metadata/log_end_writer.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "engine/repair/cut_manifest.h"
#include "engine/segment/segment_journal.h"
#include "engine/segment/segment_scan.h"
#include "engine/store/store.h"
#include "engine/stores/data_directory.h"

namespace gneiss::engine {
namespace {

Result<std::unique_ptr<DataDirectory>> ClaimStoppedDirectory(const std::filesystem::path& path) {
  std::error_code error;  // Claim would create it
  if (!std::filesystem::exists(path / format::kFormatFile, error)) {
    return Fail(Errc::kNotFound, path.string() + " is not a data directory: it has no file " +
                                     format::kFormatFile + ".");
  }
  GNEISS_ASSIGN_OR_RETURN(auto claim, DataDirectory::Claim(path));
  if (claim->format() >= format::kFirstFormatWithSnapshots) return claim;
  return Fail(Errc::kUnsupportedVersion,
              path.string() + " has an older format: start the broker once.");
}

Result<LogEnds> LogEndsIn(const std::filesystem::path& metadata_dir) {
  GNEISS_ASSIGN_OR_RETURN(const auto db,
                          OpenMetadataReadOnly(metadata_dir / format::kMetadataDirectory));
  return ReadLogEnds(*db);
}

Status FlushStoppedStore(const std::filesystem::path& path, Replication replication,
                         const LogEnds& log_ends,
                         const std::shared_ptr<rocksdb::FileSystem>& files) {
  GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(path));
  GNEISS_ASSIGN_OR_RETURN(const bool has_journal, HasJournal(path));
  if (segments.empty() && !has_journal) return {};
  GNEISS_ASSIGN_OR_RETURN(const bool is_cut, HasCutManifest(path));
  if (is_cut) return Fail(Errc::kCorrupt, "the MANIFEST is truncated");
  StoreOptions options;
  options.path = path;
  options.budget.open_files_max = 256;
  options.segments = {};
  options.file_system =
      std::make_shared<PassingErrors>(files != nullptr ? files : rocksdb::FileSystem::Default());
  GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr<Store> store, Store::Open(std::move(options)));
  store->BeginShutdown();
  const Status ingested = store->IngestIntactSegments(replication, [&](const auto& ref) {
    const auto known = log_ends.find(ref);
    return known == log_ends.end() ? Offset(0) : known->second.log_end;
  });
  store->Stop();
  Status synced = store->Sync();
  store->Release();
  GNEISS_ASSIGN_OR_RETURN(const auto left, ListSegments(path));
  if (left.empty()) return synced;
  GNEISS_RETURN_IF_ERROR(ingested);
  return Fail(Errc::kCorrupt, "some belong to no known partition");
}

}  // namespace

Status FlushStoppedStores(const std::vector<std::filesystem::path>& data_dirs,
                          const std::filesystem::path& metadata_dir,
                          const std::shared_ptr<rocksdb::FileSystem>& files) {
  std::set<std::filesystem::path> directories(data_dirs.begin(), data_dirs.end());
  directories.insert(metadata_dir);
  std::vector<std::unique_ptr<DataDirectory>> claims;
  for (const std::filesystem::path& directory : directories) {
    GNEISS_ASSIGN_OR_RETURN(claims.emplace_back(), ClaimStoppedDirectory(directory));
  }
  const Result<LogEnds> log_ends = LogEndsIn(metadata_dir);
  if (!log_ends) {
    return Fail(log_ends.error().code, "The metadata cannot be read (" + log_ends.error().detail +
                                           "): give the broker's --config, or start the broker.");
  }
  Status all;
  for (const std::filesystem::path& directory : directories) {
    const Replication copies = HasOwner(directory) ? Replication::kReplicated : Replication::kNone;
    GNEISS_ASSIGN_OR_RETURN(const auto stores, ListStores(directory));
    for (const std::filesystem::path& store : stores) {
      const Status flushed = FlushStoppedStore(store, copies, *log_ends, files);
      if (flushed || !all) continue;
      all = Fail(flushed.error().code, "Segments are left in " + store.string() + " (" +
                                           flushed.error().detail +
                                           "): start the broker, and run this command again.");
    }
  }
  return all;
}

}  // namespace gneiss::engine
