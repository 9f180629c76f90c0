// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace gneiss::server {

// MemoryPlan shares out what the broker may take for what clients send and read. What partitions,
// connections and groups cost while nothing happens comes on top of it; where the whole gets too
// much for the process, the shares give way (ProcessMemory).
struct MemoryPlan {
  std::size_t requests = 0;  // frames, from their first byte to the answer
  std::size_t answers = 0;   // responses until they are sent; half as much again for copies of them
  std::size_t memtables = 0;      // records and offsets that lie in no file yet
  std::size_t memtables_max = 0;  // the same with thousands of partitions
  std::size_t key_map = 0;        // beyond all that, while a partition is compacted
  std::size_t downloads = 0;      // likewise, while tiered storage is read
};
MemoryPlan PlanMemory(std::size_t bytes);

// Half of what the process can have, 1 GB at most.
std::size_t DefaultMemory();

}  // namespace gneiss::server
