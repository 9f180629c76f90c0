// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "engine/database/database.h"
#include "engine/rocks/rocks_options.h"

namespace gneiss::engine {

// Flushes column families of a database that is being written; `handles` are of that of `any`.
// NoSpace after a failed write, until the database has resumed: RocksDB would fail to switch the
// WAL, and never resume (docs/rocksdb-bugs.md).
rocksdb::Status FlushFamilies(const Family& any, const rocksdb::FlushOptions& options,
                              const std::vector<rocksdb::ColumnFamilyHandle*>& handles);

inline rocksdb::Status FlushFamily(const Family& family,
                                   const rocksdb::FlushOptions& options = FlushAtOnce()) {
  return FlushFamilies(family, options, {family.handle()});
}

}  // namespace gneiss::engine
