// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/watched_topics.h"

#include <cstdint>
#include <utility>

namespace gneiss::server {

void WatchedTopics::Start(const std::function<void()>& on_added) {
  const auto apply = [this, on_added](const MetadataImage& before, const MetadataImage& after) {
    // Throughout: the key indexer would drop the index of a topic that is not listed yet.
    const MutexLock lock(mutex_);
    for (const auto& [type, name] : ChangedConfigs(before, after)) {
      if (type != ConfigResourceType::kTopic) continue;
      if (!is_wanted_(after, name)) {
        topics_.erase(name);
      } else if (topics_.insert(name).second) {
        on_added();
      }
    }
  };
  apply(MetadataImage(), *metadata_.image());
  metadata_.Subscribe(apply);
}

bool WatchedTopics::empty() const {
  const MutexLock lock(mutex_);
  return topics_.empty();
}

std::vector<PartitionPtr> WatchedTopics::Replicas() const {
  std::set<std::string> names;
  {
    const MutexLock lock(mutex_);
    names = topics_;
  }
  const MetadataImagePtr image = metadata_.image();
  std::vector<PartitionPtr> replicas;
  for (const std::string& name : names) {
    const auto topic = image->FindTopic(name);
    if (topic == nullptr) continue;
    for (std::int32_t i = 0; std::cmp_less(i, topic->partitions.size()); ++i) {
      if (PartitionPtr replica = partitions_.FindReplica(name, PartitionId(i)))
        replicas.push_back(std::move(replica));
    }
  }
  return replicas;
}

}  // namespace gneiss::server
