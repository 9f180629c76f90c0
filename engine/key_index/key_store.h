// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/key_hash.h"
#include "engine/files/cached_reads.h"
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

  const KeyHasher& hasher() const { return hasher_; }
  const rocksdb::Options& table_options() const { return table_options_; }  // for Ingest's files
  const CachedReadFileSystem& files() const { return *files_; }

  Checkpoints checkpoints() const EXCLUDES(mutex_);
  std::optional<format::KeyIndexCheckpoint> FindCheckpoint(const std::string& partition) const
      EXCLUDES(mutex_);

  struct Lookup {
    std::optional<format::KeyIndexCheckpoint> checkpoint{};
    std::optional<format::KeyIndexEntry> entry{};  // as of that checkpoint
  };
  Result<Lookup> Get(const std::string& partition, std::string_view key) const;

  Result<std::optional<format::KeyIndexEntry>> GetEntry(const std::string& partition,
                                                        std::string_view key) const;
  std::string EntryKey(const std::string& partition, std::string_view key) const;
  std::string HistoryKey(std::uint64_t build_id, std::string_view key, Offset offset) const;

  // Visits history entries or timers in [begin, end), while `visit` returns true. What it saw
  // counts only if the checkpoint still has their build id afterwards.
  using Visitor = std::function<Result<bool>(std::string_view key, std::string_view value)>;
  Status Scan(const std::string& begin, const std::string& end, bool is_backward,
              const Visitor& visit) const;

  Status Commit(rocksdb::WriteBatch batch, const std::string& partition,
                const format::KeyIndexCheckpoint& checkpoint) EXCLUDES(mutex_);
  // As Commit, for SSTs that have the entries and the checkpoint. Moves them, and is durable.
  Status Ingest(const std::vector<std::string>& files, const std::string& partition,
                const format::KeyIndexCheckpoint& checkpoint) EXCLUDES(mutex_);
  Status Drop(const std::vector<std::string>& partitions) EXCLUDES(mutex_);

 private:
  Status LoadSecret();
  Status LoadWriteNumber();
  rocksdb::Status Write(rocksdb::WriteBatch& batch);
  Status LoadCheckpoints() EXCLUDES(mutex_);

  const std::shared_ptr<CachedReadFileSystem> files_ = std::make_shared<CachedReadFileSystem>();
  rocksdb::Options table_options_;
  KeyHasher hasher_{0, 0};
  std::uint64_t write_number_ = 0;  // the writer's
  mutable Mutex mutex_;
  Checkpoints checkpoints_ GUARDED_BY(mutex_);
  std::shared_ptr<rocksdb::DB> db_;  // last: its compactions read the checkpoints
};

}  // namespace gneiss::engine
