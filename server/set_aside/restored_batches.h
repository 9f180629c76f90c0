// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include "engine/api/set_aside.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::server {

struct RestoredCounts {
  std::int64_t records = 0;
  std::int64_t undecided = 0;  // among these: of transactions whose marker is not in the entry
  std::int64_t aborted = 0;    // left out
};

// Where restored batches go. `options` gives the producer and sequence of the next one.
struct RestoreSink {
  std::function<records::BatchOptions()> options;
  std::function<Status(std::string batch, std::int32_t records)> write;
  std::size_t batch_bytes_max = SIZE_MAX;  // only a single record makes a larger batch
};

// Turns an entry's records into batches for Produce, with their keys, values, headers and
// timestamps. Leaves out markers and aborted transactions. Markers are also sought in the `later`
// entries that continue it. Threads: any.
Result<RestoredCounts> RestoreBatches(const engine::SetAsideEntry& entry,
                                      std::span<const engine::SetAsideEntry> later,
                                      const RestoreSink& sink);

}  // namespace gneiss::server
