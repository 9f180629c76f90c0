// SPDX-License-Identifier: Apache-2.0
#include "engine/files/current_file.h"

#include <glog/logging.h>

#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "engine/files/rocks_file_system.h"
#include "engine/files/wal_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

constexpr char kCurrent[] = "CURRENT";
constexpr std::string_view kManifestPrefix = "MANIFEST-";
// RocksDB removes what a killed start has left of it.
constexpr char kUnfinishedCurrent[] = "000000.dbtmp";

// Whether it names a MANIFEST that is there.
bool IsCurrentSound(const fs::path& database) {
  std::ifstream file(database / kCurrent, std::ios::binary);
  std::string name;
  const bool has_line = std::getline(file, name) && !file.eof();
  std::error_code error;
  return has_line && name.starts_with(kManifestPrefix) && fs::exists(database / name, error);
}

// The name of the only MANIFEST. Nothing if there are others, or if it is damaged or empty.
std::optional<std::string> OnlyManifest(const fs::path& database) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator it(database, error), end; !error && it != end; it.increment(error)) {
    std::string name = it->path().filename();
    if (name.starts_with(kManifestPrefix)) names.push_back(std::move(name));
  }
  if (error || names.size() != 1) return std::nullopt;
  bool has_records = false;
  const auto damage = ScanWal(database / names.front(), [&](std::string_view) {
    has_records = true;
    return Status();
  });
  if (!damage || !damage->empty() || !has_records) return std::nullopt;
  return std::move(names.front());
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

bool HoldsDatabase(const fs::path& directory) {
  std::error_code error;
  return fs::exists(directory / kCurrent, error) || OnlyManifest(directory).has_value();
}

rocksdb::IOStatus RestoreCurrent(const fs::path& database, rocksdb::FileSystem& files) {
  if (IsCurrentSound(database)) return rocksdb::IOStatus::OK();
  const std::optional<std::string> manifest = OnlyManifest(database);
  if (!manifest) return rocksdb::IOStatus::OK();  // a new database, or one to be repaired
  LOG(WARNING) << "the file CURRENT was lost or damaged and is written anew path="
               << database.string() << " manifest=" << *manifest;
  return WriteCurrent(database, *manifest, files);
}

}  // namespace gneiss::engine
