// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

class OffsetsClient;
class UpstreamClient;

// Forwarder sends the records of the `forward` partitions that this broker leads to the upstream
// cluster. It has no thread until there is such a partition. Threads: any.
class Forwarder {
 public:
  // REQUIRES: `client` is not started yet.
  Forwarder(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata);
  ~Forwarder();

  // Ignores partitions in other modes. Does not block.
  void SetLedPartitions(std::vector<PartitionPtr> led);
  // REQUIRES: calls to the client and to `offsets` no longer block.
  void Stop();

 private:
  void Run();
  std::optional<std::vector<PartitionPtr>> TakePartitions();

  UpstreamClient& client_;
  OffsetsClient& offsets_;
  const MetadataSource& metadata_;

  Mutex mutex_;
  bool is_started_ GUARDED_BY(mutex_) = false;
  std::optional<std::vector<PartitionPtr>> partitions_ GUARDED_BY(mutex_);  // not yet taken
  // Shared with the watches of logs, which may still be running when they are removed.
  const std::shared_ptr<Worker> worker_ = std::make_shared<Worker>("upstream-fwd");
};

}  // namespace gneiss::server
