// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"
#include "server/replica/partitions/copy_source.h"

namespace gneiss::server {

// The complete batches of a Fetch response, with valid CRCs and ascending offsets, up to the first
// invalid one. An error if that is the first: kUnsupportedVersion for a message format before 2.
Result<std::vector<MirrorBatch>> SplitUpstreamBatches(const SharedBytes& fetched);

// Whether the two are equal but for the leader epoch.
bool IsSameBatch(const MirrorBatch& a, const MirrorBatch& b);
// Whether log compaction can have made both of one batch.
bool IsSameBeforeCompaction(const MirrorBatch& a, const MirrorBatch& b);

}  // namespace gneiss::server
