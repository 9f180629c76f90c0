// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/cleaner/key_hash.h"
#include "engine/format/key_index_format.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// KeyStore is the RocksDB of the key index. Partitions are named by format::KeyIndexPartition.
// Writes are not fsynced: a power loss takes entries together with their checkpoint.
// Threads: any, with one writer at a time.
class KeyStore {
 public:
  using Checkpoints = std::map<std::string, format::KeyIndexCheckpoint, std::less<>>;

  static Result<std::shared_ptr<KeyStore>> Open(const std::filesystem::path& directory);

  Checkpoints checkpoints() const EXCLUDES(mutex_);
  std::optional<format::KeyIndexCheckpoint> FindCheckpoint(const std::string& partition) const
      EXCLUDES(mutex_);

  struct Lookup {
    std::optional<format::KeyIndexCheckpoint> checkpoint{};
    std::optional<format::KeyIndexEntry> entry{};  // as of that checkpoint
  };
  Result<Lookup> Get(const std::string& partition, std::string_view key) const;

  void Add(rocksdb::WriteBatch& batch, const std::string& partition, std::string_view key,
           const format::KeyIndexEntry& entry) const;
  Status Commit(rocksdb::WriteBatch batch, const std::string& partition,
                const format::KeyIndexCheckpoint& checkpoint) EXCLUDES(mutex_);
  Status Drop(const std::vector<std::string>& partitions) EXCLUDES(mutex_);

 private:
  Status LoadSecret();
  Status LoadCheckpoints() EXCLUDES(mutex_);
  std::string EntryKey(const std::string& partition, std::string_view key) const;

  KeyHasher hasher_{0, 0};
  mutable Mutex mutex_;
  Checkpoints checkpoints_ GUARDED_BY(mutex_);
  std::shared_ptr<rocksdb::DB> db_;  // last: its compactions read the checkpoints
};

}  // namespace gneiss::engine
