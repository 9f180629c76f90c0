// SPDX-License-Identifier: Apache-2.0
#include "engine/snapshot/missing_stores.h"

#include <map>
#include <memory>
#include <string>

#include <rocksdb/db.h>

#include "engine/base/rocks_status.h"
#include "engine/files/current_file.h"
#include "engine/files/small_files.h"
#include "engine/format/format.h"
#include "engine/metadata/placement_table.h"
#include "engine/rocks/rocks_logger.h"
#include "engine/rocks/rocks_options.h"

namespace gneiss::engine {
namespace {

Result<std::map<format::Placement, int>> CountPartitionsByStore(const std::filesystem::path& path) {
  rocksdb::Options options = MetadataOptions();
  options.create_if_missing = false;
  options.info_log = std::make_shared<RocksLogger>("metadata");
  rocksdb::DB* db = nullptr;
  const rocksdb::Status opened = rocksdb::DB::OpenForReadOnly(options, path, &db);
  const std::unique_ptr<rocksdb::DB> owner(db);
  GNEISS_RETURN_IF_ERROR(FromRocks(opened, "open " + path.string()));
  std::map<format::Placement, int> counts;
  GNEISS_RETURN_IF_ERROR(PlacementTable::Load(
      *db, [&counts](const auto&, const format::Placement& store) { ++counts[store]; }));
  return counts;
}

}  // namespace

Status CheckNoStoreIsMissing(const std::vector<std::filesystem::path>& data_dirs,
                             const std::filesystem::path& metadata_dir) {
  const auto counts = CountPartitionsByStore(metadata_dir / format::kMetadataDirectory);
  if (!counts) {
    return Fail(counts.error().code,
                "The metadata, which name the broker's log directories, cannot be read (" +
                    counts.error().detail + "). Copy damaged directories with cp -a.");
  }
  std::map<Uuid, std::filesystem::path> by_id;
  for (const std::filesystem::path& directory : data_dirs) {
    GNEISS_ASSIGN_OR_RETURN(const auto text, BeginningOf(directory / format::kDirectoryIdFile));
    if (const auto id = format::ParseDirectoryId(text.value_or(""))) by_id[*id] = directory;
  }
  int elsewhere = 0;
  for (const auto& [store, count] : *counts) {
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
