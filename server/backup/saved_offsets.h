// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "engine/api/remote_tier.h"
#include "protocol/messages/gneiss/backup.h"
#include "server/metadata/metadata_image.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/offsets/offsets_client.h"

namespace gneiss::server {

// Writes a DeletionNote for each topic, with the groups that this broker coordinates and the ends
// of the logs that it leads. Blocks. REQUIRES: those refuse appends.
Status SaveGroupOffsets(Broker& broker, OffsetsClient& offsets, engine::ObjectStore& store,
                        std::span<const std::string> topics);

// For topics that stay. Blocks.
Status RemoveDeletionNotes(Broker& broker, engine::ObjectStore& store,
                           std::span<const std::string> topics);

// Sets the saved offsets of `groups` on a topic that an undo fills, unless they have committed
// there since. The response has those that were restored, and a problem for all others. Blocks.
Result<protocol::BackupResponse> RestoreGroupOffsets(const MetadataImage& image,
                                                     OffsetsClient& offsets,
                                                     const engine::RemoteTier& tier,
                                                     const std::string& topic,
                                                     std::span<const std::string> groups);

}  // namespace gneiss::server
