// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "engine/tier/partition_bucket.h"

// A manifest ends at the last stable offset. Just before a topic is deleted, the rest of each log
// goes into unstable objects, which list the transactions that are still open as aborted. No
// manifest names them, so the next claim sweeps them if the topic stays.
namespace gneiss::engine::tier {

// After LoadAndCheck: continues the bucket's manifest with them, which must then not be written.
// Returns how many transactions are open at its end. Blocks.
Result<std::int32_t> AddUnstableObjects(PartitionBucket& bucket);

}  // namespace gneiss::engine::tier
