// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// WatchedTopics follows which topics have certain configs, for a background task that costs nothing
// while there are none. Threads: any. It outlives the last change of the metadata.
class WatchedTopics {
 public:
  using Predicate = bool (*)(const MetadataImage&, const std::string& topic);

  WatchedTopics(MetadataSource& metadata, const PartitionTable& partitions, Predicate is_wanted)
      : metadata_(metadata), partitions_(partitions), is_wanted_(is_wanted) {}

  // `on_added` runs for each such topic, now and later. It must not block.
  void Start(const std::function<void()>& on_added) EXCLUDES(mutex_);

  bool empty() const EXCLUDES(mutex_);
  // Those that this broker leads or follows.
  std::vector<PartitionPtr> Replicas() const EXCLUDES(mutex_);

 private:
  MetadataSource& metadata_;
  const PartitionTable& partitions_;
  const Predicate is_wanted_;
  mutable Mutex mutex_;
  std::set<std::string> topics_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
