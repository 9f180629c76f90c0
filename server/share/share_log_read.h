// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "engine/api/partition_log.h"
#include "server/replica/partitions/copy_source.h"
#include "server/share/partition/acquisition.h"
#include "server/share/partition/key_order.h"

namespace gneiss::server {

// Where the records of one fetch may come from.
struct ShareReadRange {
  Offset from;
  Offset wanted_end;    // the fetch cannot acquire batches that begin here or later
  Offset readable_end;  // the high watermark, or the last stable offset
  bool read_committed = false;
  std::int64_t rewind_id = 0;                // of the log that has this readable end
  std::optional<std::int64_t> hashed_end{};  // with order by key

  bool NeedsKeys() const { return hashed_end && *hashed_end < wanted_end.value(); }
};

struct ShareLogRead {
  engine::ReadView view;
  std::vector<ShareLogBatch> batches;  // one for each of the view
};

// Reads at least one batch, unless there is none below the readable end. Only headers are parsed.
// Errors: those of PartitionLog::Read; kOutOfRange means that the read should be planned again.
Result<ShareLogRead> ReadForShareFetch(const engine::PartitionLog& log, const ShareReadRange& range,
                                       std::size_t bytes_max, engine::ReadTier tier,
                                       std::size_t memory_max = SIZE_MAX);

// The same for what a cache has read from upstream.
ShareLogRead ReadForShareFetch(const UpstreamRecords& upstream, const ShareReadRange& range,
                               std::size_t bytes_max);

// The keys of `read` from offset `from` on: up to a bound on the work, or to a batch that cannot be
// decoded. Fails if that is the first one. Not for an event loop.
Result<HashedKeys> HashKeys(const ShareLogRead& read, std::int64_t from);

// The batches that contain acquired offsets. With `trims` they are copied without their other
// records, if that makes them smaller: order by key takes few records of a batch at a time.
engine::BatchList AcquiredBatches(const ShareLogRead& read, std::span<const AcquiredRange> acquired,
                                  bool trims = false);
bool MayTrimOnLoop(const ShareLogRead& read);

}  // namespace gneiss::server
