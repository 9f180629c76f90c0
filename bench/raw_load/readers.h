// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "bench/raw_load/run.h"
#include "bench/raw_load/topic.h"

namespace gneiss::bench {

struct FetchOptions {
  std::int32_t partition_max_bytes = 0;
  std::int32_t max_bytes = 0;
  bool read_committed = false;
};

// Reads the leader's partitions from offset 0 to their end offsets, `passes` times; with 0, until
// the run is over.
Run::Task ReplayReader(const Leader& leader, const FetchOptions& options, std::uint32_t passes);

// Reads what a PacedProducer appends, and records how long after its due time each batch arrives.
Run::Task TailReader(const Leader& leader, const FetchOptions& options);

}  // namespace gneiss::bench
