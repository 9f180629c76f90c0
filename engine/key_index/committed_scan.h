// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "engine/api/key_index.h"
#include "engine/api/partition_log.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::engine {

// Visits those in [from, to). Returns about the size of the batch's records after decompression.
Result<std::size_t> VisitKeyedRecords(const records::RecordBatchView& batch, Offset from, Offset to,
                                      const KeyedRecordVisitor& visit);

// Visits the records in [from, to) that have a key and were not aborted, until the budget runs out.
// Returns where it stopped. REQUIRES: `to` is not above the last stable offset.
// After an error the records visited must be discarded. kOutOfRange: retention, log compaction or a
// truncation interfered.
Result<Offset> ScanCommitted(
    const PartitionLog& log, Offset from, Offset to, ScanBudget& budget,
    const KeyedRecordVisitor& visit,
    const std::function<void(const records::BatchHeader&)>& on_batch = nullptr);

// The offsets of the key's committed records from `from` up to the high watermark. Errors:
// kWouldBlock while one of its records is in an open transaction, and is below `awaited_end` or
// below a committed one; kResourceExhausted. REQUIRES: `from` is an earlier last stable offset.
Result<std::vector<Offset>> ScanUnstable(const PartitionLog& log, std::string_view key, Offset from,
                                         Offset awaited_end, ScanBudget& budget);

}  // namespace gneiss::engine
