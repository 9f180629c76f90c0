// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/headroom_policy.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server {

// The HeadroomPolicy by which groups go on, and transactions end, on a disk that is low on space.
engine::Headroom CoordinatorHeadroom(const MetadataSource& metadata,
                                     const engine::HeadroomRequest& append);

}  // namespace gneiss::server
