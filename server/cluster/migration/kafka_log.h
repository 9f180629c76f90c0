// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "protocol/base/result.h"
#include "server/cluster/migration/source_log.h"

namespace gneiss::server {

inline constexpr char kKafkaMetadataPartition[] = "__cluster_metadata-0";

// Replays the latest snapshot and the log segments in the metadata directory of an Apache Kafka
// controller. A torn last batch is dropped, as Kafka's recovery does; other damage is an error.
// Leaves `cluster_id` and `node_id` to the caller.
Result<SourceLog> ReadKafkaLog(const std::filesystem::path& directory);

// END_OFFSET-EPOCH.checkpoint
std::string KafkaSnapshotName(const RaftSnapshot& snapshot);

}  // namespace gneiss::server
