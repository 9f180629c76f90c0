// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "engine/format/format.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// MoveTable remembers, in the metadata store beside the placements, which partitions are to lie in
// another data directory, and in which stores there may be a copy that is not the partition: one
// that is being filled, or one that a move has left behind. The placement alone says which of
// several families is the partition. Threads: any.
class MoveTable {
 public:
  // `metadata` outlives it.
  explicit MoveTable(RocksMetadataLog& metadata) : metadata_(metadata) {}

  // Reads what an earlier process has left. Once, first.
  Status Load() EXCLUDES(mutex_);

  // The directory in which each partition is to lie; nothing: it may stay where it is.
  using Wishes = std::map<format::PartitionRef, std::optional<Uuid>>;
  // One write; durable when it returns. Costs nothing when nothing changes.
  Status Record(const Wishes& wishes) EXCLUDES(mutex_);
  std::map<format::PartitionRef, Uuid> Wanted() const EXCLUDES(mutex_);

  // From before there is anything of a copy until nothing is left of it. Adding is durable when it
  // returns; what a crash brings back of a forgotten one is forgotten at the next start.
  Status AddCopy(const format::Copy& copy) EXCLUDES(mutex_);
  void ForgetCopy(const format::Copy& copy) EXCLUDES(mutex_);
  bool HasCopy(const format::Copy& copy) const EXCLUDES(mutex_);
  std::vector<format::Copy> Copies() const EXCLUDES(mutex_);

  // The copy in `to` becomes the partition, and what was the partition becomes a copy: one write.
  // After an error nobody knows which of them the next start will take for it, until a call the
  // other way round has succeeded.
  Status Switch(const format::PartitionRef& ref, const format::Placement& from,
                const format::Placement& to) EXCLUDES(mutex_);
  // Call before Switch. If this fails, the placement is unchanged.
  Status EnsureWritable();

 private:
  RocksMetadataLog& metadata_;
  mutable Mutex mutex_;
  std::map<format::PartitionRef, Uuid> wanted_ GUARDED_BY(mutex_);
  std::set<format::Copy> copies_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::engine
