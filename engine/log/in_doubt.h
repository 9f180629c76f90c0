// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <vector>

#include "engine/format/damage_format.h"
#include "engine/store/store.h"

namespace gneiss::engine {

// A transaction that was open where records are lost may have been aborted there, and its
// producer's next commit marker would make it visible. This sets its batches aside, and puts empty
// ones in their place. `before_removal` gets the first such offset.
// REQUIRES: `lost` ascends, the partition has no segments, and nobody else writes to it.
Status RemoveTransactionsInDoubt(Store& store, const format::PartitionRef& ref, Offset log_start,
                                 const std::vector<format::OffsetRange>& lost,
                                 const std::function<Status(Offset)>& before_removal);

}  // namespace gneiss::engine
