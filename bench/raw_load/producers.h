// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "bench/raw_load/produce_requests.h"
#include "bench/raw_load/run.h"
#include "bench/raw_load/topic.h"

namespace gneiss::bench {

// Send requests that were built once, as fast as the leader acknowledges them.
std::vector<Run::Task> Producers(const Leader& leader, const RequestShape& shape,
                                 std::size_t connections, std::size_t in_flight);

// In place of round robin. The first share s of the partitions gets s^(1 / skew) of the batches.
struct RandomPartitions {
  unsigned seed = 0;
  double skew = 1;
};

// Requests are due at fixed times and latency counts from then, so that a stall is charged to every
// request that it delays.
Run::Task PacedProducer(const Leader& leader, const RequestShape& shape, double requests_per_second,
                        std::optional<RandomPartitions> drawn = {});

}  // namespace gneiss::bench
