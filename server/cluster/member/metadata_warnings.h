// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The changes that a recovery has lost and a broker's checkpoint still has, one line each. Empty
// unless the checkpoint, which covers `checkpoint_offset`, is newer than the recovery's source.
std::vector<std::string> ChangesLostInRecovery(const MetadataImage& checkpoint,
                                               Offset checkpoint_offset,
                                               const MetadataImage& recovered);
// The same lines, whichever is newer.
std::vector<std::string> MetadataDifferences(const MetadataImage& checkpoint,
                                             const MetadataImage& recovered);

// Logs the start and end of a recovery, and a min.insync.replicas in the broker's file that the
// cluster-wide value lowers.
void WarnOfClusterConfigs(const BrokerConfig& config, const MetadataImage& before,
                          const MetadataImage& after);

}  // namespace gneiss::server
