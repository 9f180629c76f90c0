// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>
#include "engine/api/metadata_log.h"
#include "protocol/base/mutex.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// ReplicaCatchUp knows which replicas of this broker have not been in the ISR since it started, and
// which of these are blank: created empty where the metadata say that a log existed, as on a new or
// an unmounted volume. A blank replica stays so across restarts until it is in the ISR.
//
// ON DISK: the property "blank.replicas" of the metadata log, "TOPIC_ID:PARTITION,...".
// Threads: Begin, then Follow, on one at a time; the rest any.
class ReplicaCatchUp {
 public:
  struct Replica {
    Uuid topic_id;
    PartitionId partition;

    auto operator<=>(const Replica&) const = default;
  };
  // kMissing: its store is offline. It is created blank as soon as another broker leads.
  enum class State : std::uint8_t { kBehind, kMissing, kBlank };
  enum class Stored : std::uint8_t { kNothing, kOffline, kOnline };
  using Pending = std::map<Replica, State>;

  // `log` outlives it.
  ReplicaCatchUp(engine::MetadataLog& log, BrokerId self) : log_(log), self_(self) {}

  // Before partitions are opened. `image` has this broker's registration, and `previous` is the
  // image that its last run has stored.
  Status Begin(const MetadataImage& image, const MetadataImage& previous,
               const std::function<Stored(const Replica&)>& stored) EXCLUDES(mutex_);
  // Before the partition table sees the image. Blocks while it records a change of blank replicas.
  void Follow(const MetadataImage& image) EXCLUDES(mutex_);

  bool IsBlank(const Replica& replica) const EXCLUDES(mutex_);
  Pending pending() const EXCLUDES(mutex_);

  // Null if the image has no such partition.
  static const PartitionImage* Find(const MetadataImage& image, const Replica& replica);

 private:
  bool ShouldExist(const MetadataImage& image, const MetadataImage& previous,
                   const Replica& replica) const;
  static bool MarkRefetched(const MetadataImage& image, Pending& pending);
  Status StoreBlank(const Pending& pending);

  engine::MetadataLog& log_;
  const BrokerId self_;
  std::string stored_;  // the property
  mutable Mutex mutex_;
  Pending pending_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
