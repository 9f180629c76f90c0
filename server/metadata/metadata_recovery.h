// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "server/metadata/metadata_image.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// A cluster-wide dynamic config that a recovery from a lost majority writes and an operator
// deletes. Meanwhile the metadata may be older than the data, so it must not cause any deletion.
// The value is the end offset of the recovered metadata. ON DISK: never rename.
inline constexpr const char* kRecoveryKey = "gneiss.recovery";

inline constexpr std::string_view kRecoveryNotice =
    "the metadata was recovered and may be outdated: retention, log compaction and the deletion of "
    "stray partitions are suspended. Check topics and configs, then run kafka-configs "
    "--entity-type brokers --entity-default --alter --delete-config gneiss.recovery";

// A recovery raises all epochs by this much, above any that the lost metadata may have had.
inline constexpr std::int32_t kEpochGap = 1000;

// Nothing unless a recovery is in progress.
std::optional<Offset> RecoveredEndOffset(const MetadataImage& image);
inline bool IsInRecovery(const MetadataImage& image) {
  return RecoveredEndOffset(image).has_value();
}

// `config`, without retention and log compaction during a recovery. Internal topics keep theirs.
TopicConfig SuspendCleanupInRecovery(const MetadataImage& image, std::string_view topic,
                                     TopicConfig config);

}  // namespace gneiss::server
