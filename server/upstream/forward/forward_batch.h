// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

#include "engine/api/partition_log.h"
#include "server/upstream/forward/forward_cursor.h"

namespace gneiss::server {

struct ForwardRead {
  Offset from;
  Offset to;  // at most the last stable offset
  ProducerId producer_id = kNoProducerId;
  std::int32_t sequence = 0;
  std::size_t bytes_max = std::numeric_limits<std::size_t>::max();  // before compression
  std::int32_t records_max = std::numeric_limits<std::int32_t>::max();
};

struct ForwardBatch {
  ForwardRange range{};  // may have an end but no records
  SharedBytes bytes{};
  std::size_t plain_bytes = 0;  // as ForwardRead::bytes_max counts
  TimestampMs max_timestamp = kNoTimestamp;
};

// Merges committed records into one batch of an idempotent producer, with the codec of the first.
// The first record may exceed bytes_max, and so may a stored batch that would take much memory to
// decompress. kOutOfRange if the log start has passed `from`. Blocks.
Result<ForwardBatch> ReadForwardBatch(const engine::PartitionLog& log, const ForwardRead& read);

}  // namespace gneiss::server
