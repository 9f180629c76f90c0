// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "protocol/records/record_batch.h"

namespace gneiss::records {

// A batch of one offset and no record, by whose commit a leader learns that it still leads. Its
// base timestamp tells it from what log compaction or a loss leaves.
inline StampedHeader NoOpBatch(TimestampMs now) {
  BatchHeader header;
  header.last_offset_delta = 0;
  header.base_timestamp = header.max_timestamp = now;
  StampedHeader stamped(header);
  stamped.Seal({});
  return stamped;
}

// Whether an offset from `from` to the end of the batch has lost its record.
inline bool LacksRecordsFrom(Offset from, const BatchHeader& batch) {
  const bool is_no_op =
      batch.record_count == 0 && !batch.has_producer_id() && batch.base_timestamp != kNoTimestamp;
  return (is_no_op ? 1 : batch.record_count) < batch.next_offset() - from;
}

}  // namespace gneiss::records
