// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/committed_scan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kKeyScanReadBytes = 256 << 10;
constexpr std::size_t kKeyScanRecordOverhead = 8;  // about the lengths and deltas of a record

}  // namespace

Result<std::size_t> VisitKeyedRecords(const records::RecordBatchView& batch, Offset from, Offset to,
                                      const KeyedRecordVisitor& visit) {
  records::IterateOptions options;
  options.decompressed_bytes_max =
      std::min(options.decompressed_bytes_max, ProcessMemory::Own().limit() / 8);
  GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(batch, options));
  std::size_t bytes = 0;
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    if (!record) return bytes;
    bytes += kKeyScanRecordOverhead + record->size_of_fields();
    if (record->key && record->offset >= from && record->offset < to) visit(*record);
  }
}

Result<Offset> ScanCommitted(const PartitionLog& log, Offset from, Offset to, ScanBudget& budget,
                             const KeyedRecordVisitor& visit) {
  const LogOffsets before = log.offsets();
  Offset position = from;
  while (position < to && budget.bytes > 0) {
    const ReadLimits limits{.bytes_max = kKeyScanReadBytes, .upper_bound = to};
    GNEISS_ASSIGN_OR_RETURN(const ReadView view, log.Read(position, limits));
    if (view.batches.empty()) position = to;
    for (const SharedBytes stored : view.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(stored.view()));
      std::size_t bytes = 0;
      if (!batch.header().is_control() && !IsAbortedBatch(log, view, batch.header())) {
        GNEISS_ASSIGN_OR_RETURN(bytes, VisitKeyedRecords(batch, from, to, visit));
      }
      position = std::min(batch.header().next_offset(), to);
      budget.bytes -= static_cast<std::int64_t>(std::max(bytes, stored.size()));
      if (budget.bytes <= 0) break;
    }
  }
  const LogOffsets after = log.offsets();
  if (after.log_start > from || after.local_start > std::max(from, before.local_start) ||
      after.clean_end != before.clean_end || after.rewind_id != before.rewind_id) {
    return Fail(Errc::kOutOfRange, "records were removed during the read");
  }
  return position;
}

}  // namespace gneiss::engine
