// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/metadata_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// MetadataCheckpoint keeps the cluster's metadata in the data directory of a member, which can go
// on alone with them when there are no controllers any more (server/broker/join/leave_cluster.h).
// They are the snapshot of its own metadata log, in which a member has nothing else. Threads: one
// at a time.
class MetadataCheckpoint {
 public:
  // `log` outlives it.
  explicit MetadataCheckpoint(engine::MetadataLog& log) : log_(log) {}

  // `image` is the present one. It is written down at once, and then when it has changed and the
  // last time is a second ago for each 100 partitions, at most a minute; not while the data are on
  // their way into the cluster, which needs the log as it is. Blocks.
  void Note(const MetadataImagePtr& image, TimePoint now);
  // Likewise, without waiting.
  void Finish(const MetadataImagePtr& image);

 private:
  bool Keep(const MetadataImagePtr& image);  // whether it was time to; also after an error
  bool HasChanged(const MetadataImage& image) const;

  engine::MetadataLog& log_;
  MetadataImagePtr written_;  // null: none yet
  TimePoint next_;
};

// Puts these metadata in the place of all that the log has.
Status ReplaceLog(engine::MetadataLog& log, const MetadataImage& image);

// The last offset of the cluster's metadata log that `checkpoint`, as replayed from `log`, is known
// to cover.
Offset CheckpointOffset(engine::MetadataLog& log, const MetadataImage& checkpoint);

}  // namespace gneiss::server
