// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "engine/api/remote_tier.h"
#include "protocol/messages/gneiss/backup.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Finds what an undo would return, and describes the topic that it has to create. If the name is
// ambiguous, the response has only the candidates, as deleted topics. Blocks.
Result<protocol::BackupResponse> PlanUndo(const MetadataImage& image,
                                          const engine::RemoteTier& tier,
                                          const std::string& name_or_id,
                                          engine::UndoSource::Kind kind);

// By partition. Fails unless the offsets of all are known. Blocks.
Result<std::vector<engine::PartitionBackup>> InspectSource(const engine::BucketRestore& bucket,
                                                           const engine::RemoteTopicId& id);

std::int16_t ReplicationFactorOf(const TopicImage& topic);

}  // namespace gneiss::server
