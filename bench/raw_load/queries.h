// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "bench/raw_load/run.h"
#include "bench/raw_load/topic.h"

// Requests without records, about all of a leader's partitions. Each connection has one in flight.
namespace gneiss::bench {

Run::Task MetadataQueries(const Leader& leader, std::size_t connections);
Run::Task ListOffsetsQueries(const Leader& leader, std::size_t connections);
// Each connection is a group, and sends OffsetCommit and OffsetFetch in turn.
Run::Task GroupOffsetQueries(const Leader& leader, std::size_t connections);

}  // namespace gneiss::bench
