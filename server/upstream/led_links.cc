// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/led_links.h"

#include <set>
#include <utility>

#include "server/metadata/topic_link.h"

namespace gneiss::server {

LedLinks::LedLinks(MetadataSource& metadata, const PartitionTable& partitions)
    : metadata_(metadata), partitions_(partitions) {
  metadata.Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    const MutexLock lock(mutex_);
    if (listener_) Follow(before, after);
  });
  partitions.SubscribeToDeferred([this] {
    const MutexLock lock(mutex_);
    if (listener_) Follow(MetadataImage(), *metadata_.image());
  });
}

void LedLinks::Start(Listener listener) {
  const MutexLock lock(mutex_);
  listener_ = std::move(listener);
  Follow(MetadataImage(), *metadata_.image());
}

void LedLinks::Stop() {
  const MutexLock lock(mutex_);
  listener_ = nullptr;
  led_.clear();
}

void LedLinks::Follow(const MetadataImage& before, const MetadataImage& after) {
  std::set<std::string> touched;
  for (const TopicChange& change : ChangedTopics(before, after)) {
    touched.insert((change.after != nullptr ? change.after : change.before)->name);
  }
  for (const auto& [type, name] : ChangedConfigs(before, after)) {
    if (type == ConfigResourceType::kTopic) touched.insert(name);
    if (type != ConfigResourceType::kBroker) continue;
    for (const auto& [topic, partitions] : led_) touched.insert(topic);  // their defaults
  }
  bool has_changed = false;
  for (const std::string& name : touched) has_changed = UpdateTopic(after, name) || has_changed;
  if (!has_changed) return;
  std::vector<PartitionPtr> all;
  for (const auto& [topic, partitions] : led_)
    all.insert(all.end(), partitions.begin(), partitions.end());
  listener_(all);
}

bool LedLinks::UpdateTopic(const MetadataImage& image, const std::string& name) {
  std::vector<PartitionPtr> led;
  const auto topic = image.FindTopic(name);
  if (topic != nullptr && ReadTopicLink(image, name).mode != UpstreamMode::kLocal) {
    for (std::int32_t i = 0; std::cmp_less(i, topic->partitions.size()); ++i) {
      if (PartitionPtr partition = partitions_.Find(name, PartitionId(i)))
        led.push_back(std::move(partition));
    }
  }
  if (led.empty()) return led_.erase(name) > 0;
  return std::exchange(led_[name], led) != led;
}

}  // namespace gneiss::server
