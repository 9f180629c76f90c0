// SPDX-License-Identifier: Apache-2.0
#include "engine/database/reduce_levels.h"

#include <glog/logging.h>

#include <algorithm>

#include "engine/base/rocks_status.h"
#include "engine/rocks/rocks_options.h"
#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

rocksdb::Status MoveToLevel(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, int last) {
  rocksdb::ColumnFamilyMetaData listing;
  db.GetColumnFamilyMetaData(family, &listing);
  const auto is_too_deep = [last](const rocksdb::LevelMetaData& level) {
    return level.level > last && !level.files.empty();
  };
  if (std::ranges::none_of(listing.levels, is_too_deep)) return rocksdb::Status::OK();
  rocksdb::CompactRangeOptions options;
  options.change_level = true;
  options.target_level = last;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kSkip;
  return db.CompactRange(options, family, nullptr, nullptr);
}

}  // namespace

bool HasTooManyLevels(const rocksdb::Status& failed_open) {
  return failed_open.IsInvalidArgument() && failed_open.ToString().contains("more levels than");
}

Status ReduceLevels(const std::filesystem::path& database, rocksdb::DBOptions options,
                    const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
                    const std::shared_ptr<rocksdb::FileSystem>& files) {
  LOG(WARNING) << "another program has moved SSTs to deeper levels; moving them back path="
               << database.string();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files);
  options.env = env.get();
  options.listeners.clear();
  std::vector<rocksdb::ColumnFamilyDescriptor> deeper = families;
  for (rocksdb::ColumnFamilyDescriptor& family : deeper) {
    family.options.num_levels = kLevelsOfAnyDatabase;
    family.options.level_compaction_dynamic_level_bytes = false;
    family.options.disable_auto_compactions = true;
    family.options.compaction_filter_factory.reset();  // its rules are not loaded yet
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  std::unique_ptr<rocksdb::DB> db;
  rocksdb::Status status = rocksdb::DB::Open(options, database, deeper, &handles, OutDb(db));
  for (std::size_t i = 0; i < handles.size(); ++i) {
    if (status.ok()) status = MoveToLevel(*db, handles[i], families[i].options.num_levels - 1);
    db->DestroyColumnFamilyHandle(handles[i]).PermitUncheckedError();
  }
  if (status.ok()) status = db->Close();
  return FromRocks(status, "reduce the levels of " + database.string());
}

}  // namespace gneiss::engine
