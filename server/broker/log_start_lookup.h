// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/coordinator/group/group_shard.h"
#include "server/share/lag/share_lag.h"

namespace gneiss::server {

// Asks the partitions' leaders. What `sources` refers to outlives the result.
ShardSettings::FindLogStarts LogStartLookup(const ShareLagSources& sources);

}  // namespace gneiss::server
