// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/ids.h"
#include "server/base/error_mapping.h"

namespace gneiss::server {

// FetchedPartition is the answer for one partition of a fetch, before it becomes a message.
// Its view keeps RocksDB iterators alive: it is dropped before a fetch is parked.
struct FetchedPartition {
  ErrorCode error = ErrorCode::kNone;
  // All -1 with an error: an offset that is wrong is worse than none.
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start_offset = kNoOffset;
  std::optional<engine::EpochEnd> diverging_epoch;
  BrokerId preferred_replica{-1};  // where the consumer is to read from now on; -1: here
  // Present for read_committed, null on the wire for read_uncommitted.
  std::optional<std::vector<engine::AbortedTransaction>> aborted;
  engine::ReadView view;
  // What could be returned if the limits were at byte, not batch borders: counts to MinBytes.
  std::size_t readable_bytes = 0;
  // Of a replica that is out of sync: so long it gets no records, which others have had enough of.
  std::chrono::milliseconds pause{0};
  bool awaits_download = false;  // from tiered storage
  bool awaits_disk = false;      // it has records, which are still being read
};

}  // namespace gneiss::server
