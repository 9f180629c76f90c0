// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/files/file_mapping.h"
#include "engine/files/sst_format.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// TableMappings keeps the SSTs mapped that were fetched from most recently. A mapping holds no file
// descriptor. A database is identified by its file system. Threads: any.
class TableMappings {
 public:
  struct Limits {
    std::size_t tables = 0;
    std::size_t bytes = 0;  // of small tables, whose page tables FreePageTables cannot free
  };
  struct Table {
    std::shared_ptr<const FileMapping> mapping;
    sst::BlockHandle index;
  };

  // Remembers the mapping of one table, so that most reads do not take the shared mutex.
  class Hint {
    friend class TableMappings;

    Mutex mutex_;
    std::uint64_t evictions_ GUARDED_BY(mutex_) = 0;
    std::weak_ptr<const FileMapping> mapping_ GUARDED_BY(mutex_);
    sst::BlockHandle index_ GUARDED_BY(mutex_);
  };

  explicit TableMappings(Limits limits) : limits_(limits) {}
  // The limits on mappings and memory are those of the process, so all stores share one.
  static TableMappings& OfProcess();

  // Nothing if the file cannot be opened, its footer is damaged, or it has lost pages. May block.
  std::optional<Table> Get(rocksdb::FileSystem& files, const std::string& directory,
                           std::uint64_t number) EXCLUDES(mutex_);
  // REQUIRES: `hint` is always used with the same `files` and `number`.
  std::optional<Table> Get(rocksdb::FileSystem& files, const std::string& directory,
                           std::uint64_t number, Hint& hint) EXCLUDES(mutex_);
  // To be called after a file was deleted: a mapping would keep its disk space.
  void Forget(const rocksdb::FileSystem& files, std::uint64_t number) EXCLUDES(mutex_);
  void ForgetAll(const rocksdb::FileSystem& files) EXCLUDES(mutex_);

 private:
  using Key = std::pair<std::uintptr_t, std::uint64_t>;
  using Entries = std::list<std::pair<Key, Table>>;

  static Key KeyOf(const rocksdb::FileSystem& files, std::uint64_t number);
  std::optional<Table> Find(const Key& key) EXCLUDES(mutex_);
  void Insert(const Key& key, const Table& table) EXCLUDES(mutex_);
  void ForgetRange(const Key& first, const Key& last) EXCLUDES(mutex_);
  // Unmapping takes time, so the caller destroys `evicted` after unlocking.
  void Evict(Entries::iterator entry, Entries& evicted) REQUIRES(mutex_);

  const Limits limits_;
  std::atomic<std::uint64_t> evictions_ = 0;  // each outdates all hints
  Mutex mutex_;
  Entries entries_ GUARDED_BY(mutex_);  // least recently used first
  std::map<Key, Entries::iterator> by_key_ GUARDED_BY(mutex_);
  std::size_t bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::engine
