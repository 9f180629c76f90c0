// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>

#include "engine/api/partition_log.h"
#include "protocol/records/compression.h"
#include "server/share/dead_letters/dead_letter_writer.h"

namespace gneiss::server {

// How much of a list of ranges one batch covers.
struct DeadLetterProgress {
  std::size_t ranges = 0;   // the first ones, whole
  Offset next = kNoOffset;  // the range after them is covered below this offset
  std::size_t records = 0;
  bool is_internal = false;  // its topic
};

struct DeadLetterBatch {
  SharedBytes bytes{};  // empty: the covered offsets hold no record
  DeadLetterProgress progress{};
};

struct DeadLetterFormat {
  bool copy_record = false;
  bool needs_key = false;           // the dead-letter topic is compacted
  std::size_t batch_bytes_max = 0;  // before compression
  records::Codec codec = records::Codec::kNone;
  TimestampMs now = kNoTimestamp;
};

// The dead letters of as many offsets as fit in one batch. Transaction markers get none. A record
// that is gone from the log, or too large for a batch, gets one without a copy. Blocks.
// Errors: kInvalidRecord for a damaged batch; those of reading `source`.
Result<DeadLetterBatch> BuildDeadLetterBatch(const engine::PartitionLog& source,
                                             std::span<const DeadLetterRange> ranges,
                                             const DeadLetterFormat& format);

}  // namespace gneiss::server
