// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/key_index/key_entries.h"
#include "engine/key_index/key_store.h"
#include "engine/log/rocks_partition_log.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

// BulkLoad reads up to a million keys of one log on a thread of its own, and writes their entries
// and the next checkpoint into SSTs for KeyStore::Ingest. Not for delay topics, whose entries
// depend on the stored ones. Threads: one at a time, and one BulkLoad for each directory.
class BulkLoad {
 public:
  struct Source {
    std::shared_ptr<const RocksPartitionLog> log;
    std::string partition;
    std::uint64_t generation = 0;  // of the log's KeyView, from before `offsets`
    LogOffsets offsets;            // that `first` was checked against
    std::optional<format::KeyIndexCheckpoint> stored;  // when it began
    format::KeyIndexCheckpoint first;                  // that one, or a new one
  };
  struct Tables {
    std::vector<std::string> files;
    format::KeyIndexCheckpoint checkpoint;
  };

  // Starts. It does not use `store` afterwards.
  BulkLoad(Source source, const KeyStore& store, std::filesystem::path directory);
  ~BulkLoad();  // cancels, and removes the files that were not ingested
  BulkLoad(const BulkLoad&) = delete;
  BulkLoad& operator=(const BulkLoad&) = delete;

  const Source& source() const { return source_; }
  // Nothing while it runs. Returns the result once.
  std::optional<Result<Tables>> Take(std::chrono::milliseconds wait);

 private:
  Result<Tables> Run();
  Result<Offset> Scan(KeyEntries& entries) const;
  // Adds no file without entries.
  Status WriteTable(const std::function<void(const KeyEntries::Sink&)>& fill, Tables& tables) const;
  std::string PathOf(std::size_t table) const;
  void RemoveTables() const;

  const Source source_;
  const KeyHasher hasher_;
  const rocksdb::Options options_;
  const std::filesystem::path directory_;
  std::future<Result<Tables>> result_;
  Worker worker_{"key-index-bulk"};
};

// The checkpoint after `last`, once the records below `end` are indexed. `offsets` are from before
// they were read.
format::KeyIndexCheckpoint NextCheckpoint(format::KeyIndexCheckpoint last, const PartitionLog& log,
                                          const LogOffsets& offsets, Offset end);

}  // namespace gneiss::engine
