// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/directory_repair.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/file.h>
#include <tuple>

#include <algorithm>

#include "engine/api/membership.h"
#include "engine/api/quorum_store.h"
#include "engine/base/descriptor.h"
#include "engine/base/rocks_status.h"
#include "engine/files/current_file.h"
#include "engine/files/foreign_changes.h"
#include "engine/files/small_files.h"
#include "engine/files/store_directories.h"
#include "engine/format/format.h"
#include "engine/repair/metadata_salvage.h"
#include "engine/repair/repair.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

template <class Parse>
bool IsUnparsable(const fs::path& file, Parse parse) {
  const auto text = BeginningOf(file);
  if (!text || !*text || parse(**text)) return false;
  LOG(WARNING) << "replacing a damaged file path=" << file.string();
  return true;
}

// DataDirectory writes them again. Partitions are found under a new id by their column families.
void ClearDamagedFiles(const fs::path& directory) {
  std::error_code ignored;  // then DataDirectory refuses them
  if (IsUnparsable(directory / format::kFormatFile, format::ParseFormatFile))
    fs::resize_file(directory / format::kFormatFile, 0, ignored);
  if (IsUnparsable(directory / format::kDirectoryIdFile, format::ParseDirectoryId))
    fs::remove(directory / format::kDirectoryIdFile, ignored);
}

bool HasNewerFormat(const fs::path& directory) {
  const std::string text = BeginningOf(directory / format::kFormatFile).value_or("").value_or("");
  return format::ParseFormatFile(text).value_or(0) > format::kDirectoryFormat;
}

Status RepairMetadata(const fs::path& metadata, bool is_cache) {
  MetadataSalvage salvage(metadata, {});
  if (!salvage.Check().value_or(false)) return {};  // opening it reports what cannot be read
  const Result<RepairReport> repaired = RepairStore({.store = metadata, .is_automatic = true});
  if (repaired) {
    LOG(WARNING) << "the metadata store was repaired cause=\"" << salvage.DamageText()
                 << "\" damaged_kept_at=" << repaired->damaged_kept_at.string();
    return {};
  }
  if (!is_cache || repaired.error().code == Errc::kUnsupportedVersion)
    return std::unexpected(repaired.error());
  GNEISS_ASSIGN_OR_RETURN(const fs::path aside, SetStoreAside(metadata));
  LOG(ERROR) << "the metadata is fetched again from the controllers cause=\""
             << salvage.DamageText() << "\" damaged_kept_at=" << aside.string();
  return {};
}

}  // namespace

Status RepairDataDirectories(const std::vector<fs::path>& directories, MetadataOwner owner) {
  const bool is_cache =
      owner == MetadataOwner::kControllers && std::ranges::any_of(directories, HasOwner);
  for (const fs::path& directory : directories) {
    const Descriptor lock(directory / format::kFormatFile, O_RDONLY);
    if (!lock.ok() || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 || HasNewerFormat(directory))
      continue;
    const fs::path metadata = directory / format::kMetadataDirectory;
    // Before they are checked for missing files. Opening them reports a failure.
    for (const fs::path& database : {metadata, directory / kQuorumDirectory})
      std::ignore = UndoRepairDb(database);
    const auto stores = ListStores(directory);  // claiming the directory reports a failure
    if (HoldsDatabase(metadata) || HoldsDatabase(directory / kQuorumDirectory) ||
        (stores && std::ranges::any_of(*stores, HoldsDatabase)))
      ClearDamagedFiles(directory);
    GNEISS_RETURN_IF_ERROR(RepairMetadata(metadata, is_cache));
  }
  return {};
}

}  // namespace gneiss::engine
