// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <set>
#include <string>

#include "engine/api/headroom_policy.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/upstream/offsets/offsets_client.h"

namespace gneiss::server {

struct BrokerConfig;
class MetadataImage;
class MetadataSource;
class PartitionTable;

// CursorRetention lets retention.ms and log compaction of forwarded partitions advance to their
// cursors (PartitionLog::KeepFrom), on leaders and followers, with or without an upstream cluster.
// It reads the cursors as often as retention or the log cleaner run. On a full disk it admits
// the appends without which they could not advance.
// Threads: any. Its own starts with the first forwarded topic.
class CursorRetention {
 public:
  // The arguments outlive it.
  CursorRetention(const BrokerConfig& config, MetadataSource& metadata,
                  const PartitionTable& partitions, OffsetsClient& offsets);

  // Before the first change of the metadata.
  void Start();
  // After the calls of the OffsetsClient have been interrupted.
  void Stop() { worker_.Stop(); }

 private:
  void OnMetadataChange(const MetadataImage& before, const MetadataImage& after) EXCLUDES(mutex_);
  void Run() EXCLUDES(mutex_);
  std::set<std::string> ForwardedTopics() EXCLUDES(mutex_);
  Status Update(const std::set<std::string>& topics);
  engine::Headroom HeadroomFor(const engine::HeadroomRequest& append) EXCLUDES(mutex_);

  const std::chrono::milliseconds interval_;
  MetadataSource& metadata_;
  const PartitionTable& partitions_;
  OffsetsClient& offsets_;

  Mutex mutex_;
  std::set<std::string> topics_ GUARDED_BY(mutex_);
  bool is_started_ GUARDED_BY(mutex_) = false;
  const engine::HeadroomPolicy headroom_{
      [this](const engine::HeadroomRequest& append) { return HeadroomFor(append); }};
  Worker worker_{"upstream-cursor"};
};

}  // namespace gneiss::server
