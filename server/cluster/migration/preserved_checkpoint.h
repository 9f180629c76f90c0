// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include "engine/api/metadata_log.h"
#include "server/cluster/raft/quorum_probe.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The offset, a colon, and the record batches. Empty: none. ON DISK: never rename.
inline constexpr const char* kPreservedCheckpointProperty = "checkpoint.preserved";

// PreservedCheckpoint keeps a copy of a broker's metadata checkpoint when the controllers have an
// older or unrelated log, so that a recovery can use it. The copy is never replaced. It is dropped
// when an operator ends a recovery, or when a start finds the same metadata at the controllers.
// Threads: Open, then Follow on one thread; Notice any.
class PreservedCheckpoint {
 public:
  using IsRemoved = std::function<bool(const Uuid& topic)>;

  // Before `checkpoint`, which `log` holds, is overwritten with the controllers' `image`.
  Status Open(engine::MetadataLog& log, const MetadataImage& checkpoint, const MetadataImage& image,
              const IsRemoved& is_removed);
  void Follow(engine::MetadataLog& log, const MetadataImage& before, const MetadataImage& after);
  // A line for /readyz; empty if there is no copy.
  std::string Notice(BrokerId self) const;

 private:
  void Drop(engine::MetadataLog& log);

  std::atomic<std::int64_t> offset_ = -1;
};

Result<EncodedCheckpoint> ReadPreservedCheckpoint(engine::MetadataLog& log);

}  // namespace gneiss::server
