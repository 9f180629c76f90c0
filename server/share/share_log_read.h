// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <vector>

#include "engine/api/partition_log.h"
#include "server/share/partition/acquisition.h"

namespace gneiss::server {

// Where the records of one fetch may come from.
struct ShareReadRange {
  Offset from;
  Offset wanted_end;    // the fetch cannot acquire batches that begin here or later
  Offset readable_end;  // the high watermark, or the last stable offset
  bool read_committed = false;
};

struct ShareLogRead {
  engine::ReadView view;
  std::vector<ShareLogBatch> batches;  // one for each of the view
};

// Reads at least one batch, unless there is none below the readable end. Only headers are parsed.
// Errors: those of PartitionLog::Read; kOutOfRange means that the read should be planned again.
Result<ShareLogRead> ReadForShareFetch(const engine::PartitionLog& log, const ShareReadRange& range,
                                       std::size_t bytes_max, engine::ReadTier tier);

// The batches that contain acquired offsets, without a copy.
engine::BatchList AcquiredBatches(const ShareLogRead& read,
                                  std::span<const AcquiredRange> acquired);

}  // namespace gneiss::server
