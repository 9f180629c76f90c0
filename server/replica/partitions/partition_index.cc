// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/partition_index.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

namespace gneiss::server {

struct PartitionTable::Cursor::Snapshot {
  static constexpr std::size_t kBuckets = 128;
  using Bucket = std::vector<PartitionIndex::TopicPtr>;  // sorted by name

  static std::size_t BucketOf(std::string_view name) {
    return std::hash<std::string_view>()(name) % kBuckets;
  }

  std::array<std::shared_ptr<const Bucket>, kBuckets> buckets;
};

PartitionIndex::PartitionIndex() {
  auto empty = std::make_shared<Cursor::Snapshot>();
  empty->buckets.fill(std::make_shared<const Cursor::Snapshot::Bucket>());
  snapshot_ = std::move(empty);
}

std::shared_ptr<const PartitionIndex::Cursor::Snapshot> PartitionIndex::snapshot() const {
  const MutexLock lock(mutex_);
  return snapshot_;
}

void PartitionIndex::Put(const std::string& topic, std::vector<PartitionPtr> partitions) {
  Replace(topic, std::make_shared<const Cursor::Topic>(topic, std::move(partitions)));
}

void PartitionIndex::Replace(std::string_view name, const TopicPtr& topic) {
  const auto before = snapshot();  // destroyed without the mutex
  auto after = std::make_shared<Cursor::Snapshot>(*before);
  auto& slot = after->buckets[Cursor::Snapshot::BucketOf(name)];
  auto bucket = std::make_shared<Cursor::Snapshot::Bucket>(*slot);
  auto place = std::ranges::lower_bound(*bucket, name, {}, &Cursor::Topic::name);
  if (place != bucket->end() && (*place)->name == name) place = bucket->erase(place);
  if (topic != nullptr) bucket->insert(place, topic);
  slot = std::move(bucket);
  const MutexLock lock(mutex_);
  snapshot_ = std::move(after);
  ++version_;
}

const PartitionIndex::Cursor::Topic* PartitionIndex::FindTopic(Cursor& cursor,
                                                               std::string_view topic) const {
  const std::uint64_t version = version_;
  const bool is_current = std::exchange(cursor.version, version) == version;
  if (is_current && cursor.topic != nullptr && cursor.topic->name == topic)
    return cursor.topic.get();
  auto all = is_current ? cursor.snapshot.lock() : nullptr;
  if (all == nullptr) cursor.snapshot = all = snapshot();
  const auto& bucket = *all->buckets[Cursor::Snapshot::BucketOf(topic)];
  const auto found = std::ranges::lower_bound(bucket, topic, {}, &Cursor::Topic::name);
  cursor.topic = found != bucket.end() && (*found)->name == topic ? *found : nullptr;
  return cursor.topic.get();
}

const PartitionPtr* PartitionIndex::Find(Cursor& cursor, std::string_view topic,
                                         PartitionId partition) const {
  const Cursor::Topic* const found = FindTopic(cursor, topic);
  const auto index = static_cast<std::size_t>(partition.value());  // negative: very large
  return found != nullptr && index < found->partitions.size() ? &found->partitions[index] : nullptr;
}

std::vector<PartitionIndex::TopicPtr> PartitionIndex::Topics() const {
  std::vector<TopicPtr> topics;
  const auto all = snapshot();
  for (const auto& bucket : all->buckets)
    topics.insert(topics.end(), bucket->begin(), bucket->end());
  return topics;
}

}  // namespace gneiss::server
