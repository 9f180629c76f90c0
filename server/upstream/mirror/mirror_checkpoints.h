// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <thread>
#include <vector>

#include "server/upstream/mirror/mirrored_partition.h"
#include "server/upstream/offsets/offsets_client.h"

namespace gneiss::server {

// MirrorCheckpoints carries each partition's MirrorCheckpoint over restarts and leader changes, as
// the metadata of an offset of the group gneiss.upstream. Only compacted partitions and diverged
// mirrors have one. It has no thread until there is a partition. Threads: any.
class MirrorCheckpoints {
 public:
  MirrorCheckpoints(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata)
      : client_(client), offsets_(offsets), metadata_(metadata) {}
  ~MirrorCheckpoints() { Stop(); }

  // These do not block.
  void SetPartitions(std::vector<MirrorAssignment> partitions) EXCLUDES(mutex_);
  void Wake() EXCLUDES(mutex_);  // a checkpoint has to be stored now

  // REQUIRES: calls to `offsets` no longer block.
  void Stop() EXCLUDES(mutex_);

 private:
  using Partitions = std::vector<MirrorAssignment>;

  void Run();
  std::optional<Partitions> Await(TimePoint due) EXCLUDES(mutex_);  // none: stopped
  Result<std::vector<StoredCursor>> Read(const Partitions& partitions);
  Status Restore(Partitions partitions);
  Status Store(Partitions partitions);

  UpstreamClient& client_;
  OffsetsClient& offsets_;
  const MetadataSource& metadata_;
  Mutex mutex_;
  CondVar changed_;
  bool is_woken_ GUARDED_BY(mutex_) = false;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  Partitions partitions_ GUARDED_BY(mutex_);
  std::thread thread_;  // started under the mutex
};

}  // namespace gneiss::server
