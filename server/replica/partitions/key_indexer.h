// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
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

namespace gneiss::server {

// Whether the topic has gneiss.key.index=true.
bool HasKeyIndex(const MetadataImage& image, const std::string& topic);

// KeyIndexer keeps the key index up to date for this broker's replicas of such topics, followers
// included, so that a new leader has its index already. Its thread starts with the first topic.
// Threads: Start and Stop the owner's; index() any.
class KeyIndexer {
 public:
  KeyIndexer(const std::filesystem::path& data_dir, const engine::Engine& engine,
             MetadataSource& metadata, const PartitionTable& partitions);

  void Start();
  void Stop() { worker_.Stop(); }

  engine::KeyIndex& index() const { return *index_; }

 private:
  using Logs = std::vector<std::shared_ptr<engine::PartitionLog>>;

  void OnMetadataChange(const MetadataImage& before, const MetadataImage& after) EXCLUDES(mutex_);
  void Wake() REQUIRES(mutex_);
  void Run();
  Logs IndexedLogs() EXCLUDES(mutex_);
  // One step for each log. True: there is more to index.
  bool Update(const Logs& logs);
  void Pause(const Logs& logs) EXCLUDES(mutex_);

  const std::filesystem::path directory_;
  const engine::Engine& engine_;
  MetadataSource& metadata_;
  const PartitionTable& partitions_;
  const std::unique_ptr<engine::KeyIndex> index_;
  std::set<TopicPartition> failed_;  // the thread's: skipped until the next retry

  Mutex mutex_;
  std::set<std::string> topics_ GUARDED_BY(mutex_);
  bool is_started_ GUARDED_BY(mutex_) = false;
  Worker worker_{"key-index"};
};

}  // namespace gneiss::server
