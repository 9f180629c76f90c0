// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

class UpstreamClient;

// The first offset at which a cache may differ from upstream's log. Blocks for a few dozen
// fetches at most; any error may be temporary.
Result<Offset> FindDivergingOffset(UpstreamClient& client, const Partition& cache);

}  // namespace gneiss::server
