// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <vector>

#include "engine/api/metadata_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/uuid.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// PeerDirectories remembers, across restarts, the log directories that each other broker had when
// it and this broker were last in the ISR of all their common partitions. A leader in any other
// directory may have been elected with an empty disk.
// Threads: any. Calls block while a change is written, which is rare.
class PeerDirectories {
 public:
  // `log` outlives it.
  PeerDirectories(engine::MetadataLog& log, BrokerId self);

  void Update(const MetadataImage& image) EXCLUDES(mutex_);
  bool IsInNewDirectory(const PartitionImage& partition, BrokerId replica) const EXCLUDES(mutex_);

 private:
  using Directories = std::map<BrokerId, std::vector<Uuid>>;

  bool IsInSyncWith(const MetadataImage& image, BrokerId other) const;

  engine::MetadataLog& log_;
  const BrokerId self_;
  mutable Mutex mutex_;
  Directories stored_ GUARDED_BY(mutex_);
  Directories known_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
