// SPDX-License-Identifier: Apache-2.0
#include "engine/files/current_file.h"

#include <glog/logging.h>

#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "engine/files/manifest_scan.h"
#include "engine/files/rocks_file_system.h"
#include "engine/files/wal_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

constexpr char kCurrent[] = "CURRENT";
constexpr std::string_view kManifestPrefix = "MANIFEST-";
// RocksDB removes what a killed start has left of it.
constexpr char kUnfinishedCurrent[] = "000000.dbtmp";

// The name of the only MANIFEST. Nothing if there are others, or if it is damaged or empty.
std::optional<std::string> OnlyManifest(const fs::path& database) {
  const auto manifests = ManifestsOf(database);
  if (!manifests || manifests->size() != 1) return std::nullopt;
  bool has_records = false;
  const auto damage = ScanWal(manifests->front(), [&](std::string_view) {
    has_records = true;
    return Status();
  });
  if (!damage || !damage->empty() || !has_records) return std::nullopt;
  return manifests->front().filename().string();
}

rocksdb::IOStatus WriteCurrent(const fs::path& database, const std::string& manifest,
                               rocksdb::FileSystem& files) {
  const rocksdb::IOOptions options;
  const std::string unfinished = database / kUnfinishedCurrent, line = manifest + "\n";
  std::unique_ptr<rocksdb::FSWritableFile> file;
  rocksdb::IOStatus done =
      files.NewWritableFile(unfinished, rocksdb::FileOptions(), &file, nullptr);
  if (done.ok()) done = file->Append(line, options, nullptr);
  if (done.ok()) done = file->Fsync(options, nullptr);
  if (done.ok()) done = file->Close(options, nullptr);
  if (done.ok()) done = files.RenameFile(unfinished, database / kCurrent, options, nullptr);
  return done.ok() ? SyncNames(files, database) : done;
}

}  // namespace

std::optional<std::string> CurrentManifest(const fs::path& database) {
  std::ifstream file(database / kCurrent, std::ios::binary);
  std::string name;
  if (!std::getline(file, name) || file.eof() || !name.starts_with(kManifestPrefix)) return {};
  std::error_code error;
  return fs::exists(database / name, error) ? std::optional(name) : std::nullopt;
}

bool HoldsDatabase(const fs::path& directory) {
  std::error_code error;
  return fs::exists(directory / kCurrent, error) || OnlyManifest(directory).has_value();
}

rocksdb::IOStatus RestoreCurrent(const fs::path& database, rocksdb::FileSystem& files) {
  if (CurrentManifest(database)) return rocksdb::IOStatus::OK();
  const std::optional<std::string> manifest = OnlyManifest(database);
  if (!manifest) return rocksdb::IOStatus::OK();  // a new database, or one to be repaired
  LOG(WARNING) << "re-creating a missing or damaged CURRENT file path=" << database.string()
               << " manifest=" << *manifest;
  return WriteCurrent(database, *manifest, files);
}

}  // namespace gneiss::engine
