// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <span>

#include "engine/format/format.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// PlacementTable remembers in which store each partition has its family. It lies in the metadata
// store, so it is there when the partition's own store is not. Threads: any.
class PlacementTable {
 public:
  // `metadata` outlives it.
  explicit PlacementTable(RocksMetadataLog& metadata) : metadata_(metadata) {}

  // Calls `found` for each placement, in the order of topic ids and partitions.
  using Visitor = std::function<void(const format::PartitionRef&, const format::Placement&)>;
  static Status Load(rocksdb::DB& metadata, const Visitor& found);
  Status Load(const Visitor& found) const { return Load(metadata_.db(), found); }
  // Of the metadata store at `path`, which nobody has open. Writes nothing.
  static Status LoadReadOnly(const std::filesystem::path& path, const Visitor& found);

  // Durable when it returns: one fsync for all, and for what other threads record while an earlier
  // one lasts. Blocks.
  Status Record(std::span<const format::PartitionRef> partitions,
                const format::Placement& placement) EXCLUDES(mutex_);

  // Not fsynced: what a crash brings back is erased again at the next start. What is written to the
  // metadata later does not outlive it.
  Status Erase(const format::PartitionRef& partition);

 private:
  // What is written with one fsync.
  struct Group {
    rocksdb::WriteBatch batch;
    Status result;
    bool done = false;
  };

  RocksMetadataLog& metadata_;
  Mutex mutex_;
  CondVar written_;
  bool writing_ GUARDED_BY(mutex_) = false;
  std::shared_ptr<Group> next_ GUARDED_BY(mutex_);  // may be none
};

}  // namespace gneiss::engine
