// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <thread>

#include "protocol/base/mutex.h"
#include "server/upstream/offsets/offsets_client.h"

namespace gneiss::server {

struct BrokerConfig;
class MetadataImage;
class MetadataSource;
class PartitionTable;

// CursorRetention lets retention.ms and log compaction of forwarded partitions advance to their
// cursors (PartitionLog::KeepFrom), on leaders and followers, with or without an upstream cluster.
// It reads the cursors as often as retention or the log cleaner run.
// Threads: any. Its own starts with the first forwarded topic.
class CursorRetention {
 public:
  // The arguments outlive it.
  CursorRetention(const BrokerConfig& config, MetadataSource& metadata,
                  const PartitionTable& partitions, OffsetsClient& offsets);
  ~CursorRetention() { Stop(); }

  // Before the first change of the metadata.
  void Start();
  // After the calls of the OffsetsClient have been interrupted.
  void Stop() EXCLUDES(mutex_);

 private:
  void OnMetadataChange(const MetadataImage& before, const MetadataImage& after) EXCLUDES(mutex_);
  void Run() EXCLUDES(mutex_);
  // The forwarded topics, when the next update is due. Empty after Stop.
  std::set<std::string> AwaitUpdate() EXCLUDES(mutex_);
  Status Update(const std::set<std::string>& topics);

  const std::chrono::milliseconds interval_;
  MetadataSource& metadata_;
  const PartitionTable& partitions_;
  OffsetsClient& offsets_;

  Mutex mutex_;
  CondVar changed_;
  std::set<std::string> topics_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::thread thread_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
