// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "engine/files/table_mappings.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// TableList caches which SSTs a partition's column family has, until RocksDB installs another
// SuperVersion. Threads: any that may wait for RocksDB's mutex.
class TableList {
 public:
  struct Table {
    Offset first_key;
    Offset last_key;
    std::uint64_t number = 0;
    std::uint64_t bytes = 0;
    TableMappings::Hint* hint = nullptr;  // lives as long as a list from Current
  };
  using Tables = std::vector<Table>;

  // In the order of their offsets. Null while they overlap each other or the memtables: only
  // RocksDB knows which entries count then.
  std::shared_ptr<const Tables> Current(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) const
      EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  mutable std::uint64_t super_version_ GUARDED_BY(mutex_) = 0;  // they count from 1
  mutable std::shared_ptr<const Tables> tables_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::engine
