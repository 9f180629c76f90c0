// SPDX-License-Identifier: Apache-2.0
#include "engine/snapshot/missing_stores.h"

#include <map>
#include <string>

#include "engine/files/current_file.h"
#include "engine/files/small_files.h"
#include "engine/format/format.h"
#include "engine/metadata/placement_table.h"

namespace gneiss::engine {

Status CheckNoStoreIsMissing(const std::vector<std::filesystem::path>& data_dirs,
                             const std::filesystem::path& metadata_dir) {
  std::map<format::Placement, int> counts;
  const Status loaded = PlacementTable::LoadReadOnly(
      metadata_dir / format::kMetadataDirectory,
      [&counts](const auto&, const format::Placement& store) { ++counts[store]; });
  if (!loaded) {
    return Fail(loaded.error().code,
                "The metadata, which name the broker's log directories, cannot be read (" +
                    loaded.error().detail + "). Copy damaged directories with cp -a.");
  }
  std::map<Uuid, std::filesystem::path> by_id;
  for (const std::filesystem::path& directory : data_dirs) {
    GNEISS_ASSIGN_OR_RETURN(const auto text, BeginningOf(directory / format::kDirectoryIdFile));
    if (const auto id = format::ParseDirectoryId(text.value_or(""))) by_id[*id] = directory;
  }
  int elsewhere = 0;
  for (const auto& [store, count] : counts) {
    const auto directory = by_id.find(store.directory_id);
    if (directory == by_id.end()) {
      elsewhere += count;
    } else if (const auto path = directory->second / format::StoreDirectory(store.store);
               !HoldsDatabase(path)) {
      return Fail(Errc::kNotFound, "The store " + path.string() + " is missing, and with it " +
                                       std::to_string(count) + " of the broker's partitions.");
    }
  }
  if (elsewhere == 0) return {};
  return Fail(Errc::kNotFound,
              "Log directories are missing, and with them " + std::to_string(elsewhere) +
                  " of the broker's partitions: give its --config, or all of them in --data_dir, "
                  "separated by commas.");
}

}  // namespace gneiss::engine
