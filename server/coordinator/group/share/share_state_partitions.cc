// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/share/share_state_partitions.h"

namespace gneiss::server {

bool ShareStatePartitions::IsInitialized(const Uuid& topic, std::int32_t partition) const {
  const auto found = initialized.find(topic);
  return found != initialized.end() && found->second.partitions.contains(partition);
}

std::set<Uuid> ShareStatePartitions::TopicIds() const {
  std::set<Uuid> ids;
  for (const auto& [id, topic] : initializing) ids.insert(id);
  for (const auto& [id, topic] : initialized) ids.insert(id);
  for (const auto& [id, name] : deleting) ids.insert(id);
  return ids;
}

void ShareStatePartitions::MarkInitializing(const GroupTopic& topic, std::int32_t partition) {
  if (IsInitialized(topic.id, partition)) return;
  deleting.erase(topic.id);
  ShareTopic& entry = initializing[topic.id];
  entry.name = topic.name;
  entry.partitions.insert(partition);
}

void ShareStatePartitions::MarkInitialized(const Uuid& topic, std::int32_t partition) {
  const auto pending = initializing.find(topic);
  if (pending == initializing.end() || pending->second.partitions.erase(partition) == 0) return;
  ShareTopic& entry = initialized[topic];
  entry.name = pending->second.name;
  entry.partitions.insert(partition);
  awaited.erase(entry.name);
  if (pending->second.partitions.empty()) initializing.erase(pending);
}

void ShareStatePartitions::MarkDeleting(const GroupTopic& topic) {
  Erase(topic.id);
  awaited.erase(topic.name);
  deleting.emplace(topic.id, topic.name);
}

void ShareStatePartitions::Erase(const Uuid& topic) {
  initializing.erase(topic);
  initialized.erase(topic);
  deleting.erase(topic);
}

bool ShareStatePartitions::EraseDeletedTopics(const GroupTopics& topics) {
  bool any = false;
  for (const Uuid& id : TopicIds()) {
    if (topics.Find(id)) continue;
    for (const ShareTopics* const known : {&initializing, &initialized}) {
      if (known->contains(id)) awaited.insert(known->at(id).name);
    }
    Erase(id);
    any = true;
  }
  return any;
}

}  // namespace gneiss::server
