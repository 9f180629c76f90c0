// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <vector>

#include "protocol/base/worker.h"
#include "server/upstream/mirror/mirrored_partition.h"
#include "server/upstream/offsets/offsets_client.h"

namespace gneiss::server {

MirrorCheckpoint ParseCheckpoint(const std::string& text);

// MirrorCheckpoints carries each partition's MirrorCheckpoint over restarts and leader changes, as
// the metadata of an offset of the group gneiss.upstream. Only diverged mirrors, and copies that
// are compacted or have had CopyGaps, have one. It has no thread until there is a partition.
// Threads: any.
class MirrorCheckpoints {
 public:
  MirrorCheckpoints(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata)
      : client_(client), offsets_(offsets), metadata_(metadata) {}

  // These do not block.
  void SetPartitions(std::vector<MirrorAssignment> partitions) EXCLUDES(mutex_);
  void Wake();  // a checkpoint has to be stored now

  // REQUIRES: calls to `offsets` no longer block.
  void Stop() EXCLUDES(mutex_);

 private:
  using Partitions = std::vector<MirrorAssignment>;

  void Run();
  bool AwaitWork(TimePoint due);  // false: stopped
  Partitions CurrentPartitions() EXCLUDES(mutex_);
  Result<std::vector<StoredCursor>> Read(const Partitions& partitions);
  Status Restore(Partitions partitions);
  Status Store(Partitions partitions);
  Status RewindGroups(Partitions partitions);

  UpstreamClient& client_;
  OffsetsClient& offsets_;
  const MetadataSource& metadata_;
  std::atomic<bool> is_woken_ = false;
  Mutex mutex_;
  bool is_started_ GUARDED_BY(mutex_) = false;
  Partitions partitions_ GUARDED_BY(mutex_);
  Worker worker_{"upstream-ckpt"};
};

}  // namespace gneiss::server
