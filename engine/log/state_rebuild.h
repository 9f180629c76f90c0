// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>

#include "engine/database/database.h"
#include "engine/format/damage_format.h"
#include "engine/state/partition_state.h"

namespace gneiss::engine {

// What a rebuild has noticed of the batches. Each is the first of its kind.
struct RebuildFindings {
  std::optional<format::OffsetRange> gap;  // above the first dirty offset
  // A truncation was lost, so batches of two histories are mixed from there on.
  std::optional<Offset> mixed_from;
};

// Replaces a partition's stored producers, aborted transactions and leader epochs by those that its
// batches imply. Of the `salvaged` state it keeps what retention or compaction has removed from the
// log. It reads the whole log, with bounded memory, and can be repeated after a crash.
// REQUIRES: the partition has no segments, and nobody else writes to it.
Result<RebuildFindings> RebuildPartitionState(const Family& state,
                                              const std::shared_ptr<const Family>& family,
                                              const format::PartitionRef& ref,
                                              const PartitionState& salvaged,
                                              const format::DamageNote& note, TimestampMs now);

}  // namespace gneiss::engine
