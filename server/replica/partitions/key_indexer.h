// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "engine/api/key_index.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/partitions/watched_topics.h"

namespace gneiss::server {

// Whether the topic has gneiss.key.index=true, or a config that implies it.
bool HasKeyIndex(const MetadataImage& image, const std::string& topic);

// KeyIndexer keeps the key index up to date for this broker's replicas of such topics, followers
// included, so that a new leader has its index already. Its thread starts with the first topic.
// Threads: Start and Stop the owner's; the rest any.
class KeyIndexer {
 public:
  KeyIndexer(const std::filesystem::path& data_dir, const engine::Engine& engine,
             MetadataSource& metadata, const PartitionTable& partitions);

  void Start();
  void Stop();

  engine::KeyIndex& index() const { return *index_; }
  // For a writer that waits for the index.
  void Wake();
  // Then the log is not indexed: the last free space is left to the stores.
  bool IsDiskFull(const engine::PartitionLog& log) const;
  // Why the log cannot be indexed, once a retry has failed too.
  std::optional<std::string> FailureOf(const engine::PartitionLog& log) const EXCLUDES(mutex_);

 private:
  using Logs = std::vector<std::shared_ptr<engine::PartitionLog>>;

  void Run();
  // One step for each log. True: there is more to index.
  bool Update(const Logs& logs);
  void Pause(const Logs& logs);
  void NoteResult(const engine::PartitionLog& log, const Result<bool>& result) EXCLUDES(mutex_);

  const std::filesystem::path directory_;
  const engine::Engine& engine_;
  WatchedTopics topics_;
  const std::unique_ptr<engine::KeyIndex> index_;
  std::set<TopicPartition> failed_;  // the thread's: skipped until the next retry
  TimePoint::duration interval_{};   // the thread's
  struct Failure {
    std::string detail;
    std::optional<Offset> indexed_end;
    bool has_repeated = false;
  };
  mutable Mutex mutex_;
  std::map<const engine::PartitionLog*, Failure> failures_ GUARDED_BY(mutex_);  // of retained logs

  std::atomic<bool> is_started_ = false;
  Worker worker_{"key-index"};
};

}  // namespace gneiss::server
