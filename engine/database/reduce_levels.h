// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "protocol/base/result.h"

// RocksDB's tools and bindings default to seven levels, and move files to the last of them.
namespace gneiss::engine {

bool HasTooManyLevels(const rocksdb::Status& failed_open);
// Moves the files that are beyond a column family's `num_levels` to its last level.
// REQUIRES: the database is not open.
Status ReduceLevels(const std::filesystem::path& database, rocksdb::DBOptions options,
                    const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
                    const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace gneiss::engine
