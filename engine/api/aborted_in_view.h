// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "engine/api/partition_log.h"

namespace gneiss::engine {

// The aborted transactions that a read_committed consumer needs for `view`, which was read from
// `log` at `from`. See PartitionLog::AbortedTransactions for what may change meanwhile.
//
// A consumer skips a producer's batches until it meets the abort marker. The log can know a
// transaction whose marker is gone: log compaction removes the marker before it records that, and a
// damaged file is repaired from a replica that may be compacted further. The consumer would then
// skip the producer's next transaction too. So such a transaction is left out, or, if the view has
// batches of it, the view is truncated where the marker was.
// Errors: those of BatchHeader::Parse, if a mapped file cannot be read any more.
Result<std::vector<AbortedTransaction>> AbortedInView(const PartitionLog& log, Offset from,
                                                      ReadView& view);

// Whether retention, tiering or log compaction may have removed local records at or after `from`
// between the two moments. The log forgets aborted transactions with their records, so a read in
// between may have taken those for committed.
bool WereRecordsRemoved(Offset from, const LogOffsets& before, const LogOffsets& after);

}  // namespace gneiss::engine
