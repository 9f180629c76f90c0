// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

struct PartitionTable::Cursor::Topic {
  std::string name;
  std::vector<PartitionPtr> partitions;  // by id. Null: it is not here, or its log did not open.
};

// PartitionIndex finds partitions by name in an immutable snapshot, of which a change copies a
// small part. Threads: any; one Put or Erase at a time.
class PartitionIndex {
 public:
  using Cursor = PartitionTable::Cursor;
  using TopicPtr = std::shared_ptr<const Cursor::Topic>;

  PartitionIndex();

  void Put(const std::string& topic, std::vector<PartitionPtr> partitions);
  void Erase(std::string_view topic) { Replace(topic, nullptr); }

  // Both are null if the index lacks it, and valid until `cursor` is used again.
  const Cursor::Topic* FindTopic(Cursor& cursor, std::string_view topic) const;
  const PartitionPtr* Find(Cursor& cursor, std::string_view topic, PartitionId partition) const;
  std::vector<TopicPtr> Topics() const;
  std::uint64_t version() const { return version_; }

 private:
  std::shared_ptr<const Cursor::Snapshot> snapshot() const EXCLUDES(mutex_);
  void Replace(std::string_view name, const TopicPtr& topic) EXCLUDES(mutex_);

  mutable Mutex mutex_;
  std::shared_ptr<const Cursor::Snapshot> snapshot_ GUARDED_BY(mutex_);
  alignas(64) std::atomic<std::uint64_t> version_ = 1;  // not in the mutex's cache line
};

}  // namespace gneiss::server
