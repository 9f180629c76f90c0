// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>

#include "engine/api/partition_log.h"
#include "protocol/records/record_batch.h"
#include "server/coordinator/runtime/state_memory.h"

namespace gneiss::server {

// How a partition of an internal topic becomes the state of a shard.
struct ShardReplay {
  StateKind kind;
  std::function<bool()> is_loading;  // false once the shard is closed, which ends the replay
  std::function<Status(const records::RecordBatchView&)> add;
  // The size of what `add` has collected and no StateCharge counts yet. May take linear time.
  std::function<std::size_t()> measure;
  std::function<void(Status)> finish;  // starts the shard, or closes it after an error
};

// Returns false, without calling `finish`, as soon as the state would exceed LoadedStateBytesMax.
// Blocks. Threads: any.
[[nodiscard]] bool ReplayIfItFits(const engine::PartitionLog& log, const ShardReplay& replay);

}  // namespace gneiss::server
