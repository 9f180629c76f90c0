// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "engine/database/database.h"
#include "engine/format/format.h"
#include "engine/segment/segment.h"
#include "engine/segment/segment_directory.h"
#include "engine/state/producer_cache.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// Finds out what an earlier process has left of a partition's segments, and what their batches
// tell.
//
// A segment goes on where RocksDB's batches end, the next one where that ends. Where one does not,
// records are lost, for the power went or the disk is damaged: in their place comes a segment that
// says so, the partition gets a damage note, and what lies behind them is kept. One of several
// copies ends there instead, as Kafka's logs do, and gets the rest from its leader. Files go that
// RocksDB has taken over, and those of which its log does not tell, for it lost its end with the
// power. Returns the producers after the replay, or null if the partition is not segmented.
// Without `keeps_gaps` the only copy is treated as one of several, so `before_drop` hears of each
// loss before anything changes.
Result<std::shared_ptr<ProducerCache>> RecoverSegments(
    const std::shared_ptr<SegmentDirectory>& directory, const Family& state,
    const format::PartitionRef& ref, const std::shared_ptr<Family>& family, TimestampMs now,
    Replication replication, const BeforeDrop& before_drop, bool keeps_gaps = true);

}  // namespace gneiss::engine
