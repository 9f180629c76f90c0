// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "engine/api/engine.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// For a broker that has lost the disk with its metadata store and kept others; else it does
// nothing. The controllers know which replicas were not in the `directories` that are left. These
// are recorded as lost, so that none comes up empty unless it can be fetched again. Call it before
// partitions are opened.
Status RestorePlacements(engine::Engine& engine, const MetadataImage& image, BrokerId self,
                         std::span<const Uuid> directories);

}  // namespace gneiss::server
