// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/ids.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Logs what the controllers have decided between two images: which brokers were fenced or unfenced,
// and leader, ISR and assignment of the partitions of which `self` has a replica.
void LogStateChanges(const MetadataImage& before, const MetadataImage& after, BrokerId self);

}  // namespace gneiss::server
