// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// LedLinks tracks the partitions that this broker leads of topics that are or were linked.
// Threads: any. The listener runs on the thread that applies metadata changes, and within Start.
class LedLinks {
 public:
  // Gets all of them, whenever one has changed. Must not block.
  using Listener = std::function<void(const std::vector<PartitionPtr>&)>;

  // REQUIRES: `partitions` has subscribed before, and this outlives the last metadata change.
  LedLinks(MetadataSource& metadata, const PartitionTable& partitions);

  void Start(Listener listener) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);  // the listener does not run afterwards

 private:
  void Follow(const MetadataImage& before, const MetadataImage& after) REQUIRES(mutex_);
  bool UpdateTopic(const MetadataImage& image, const std::string& name) REQUIRES(mutex_);

  const MetadataSource& metadata_;
  const PartitionTable& partitions_;
  Mutex mutex_;
  Listener listener_ GUARDED_BY(mutex_);
  std::map<std::string, std::vector<PartitionPtr>> led_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
