// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/committed_scan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "protocol/base/process_memory.h"
#include "protocol/records/control_record.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kKeyScanReadBytes = 256 << 10;
constexpr std::size_t kKeyScanRecordOverhead = 8;  // about the lengths and deltas of a record

// The records of one key, as the markers that follow them decide.
struct UnstableRecords {
  std::vector<Offset> committed{};
  std::map<ProducerId, std::vector<Offset>> open{};

  // Returns about the size of the batch's records.
  Result<std::size_t> Add(const records::RecordBatchView& batch, std::string_view key, Offset from,
                          Offset to) {
    const records::BatchHeader& header = batch.header();
    GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
    if (marker) {
      const auto ended = open.extract(header.producer_id);
      if (!ended.empty() && marker->type == records::ControlType::kCommit)
        committed.insert(committed.end(), ended.mapped().begin(), ended.mapped().end());
    }
    if (header.is_control()) return 0;
    return VisitKeyedRecords(batch, from, to, [&](const records::RecordView& record) {
      if (*record.key != key) return;
      (header.is_transactional() ? open[header.producer_id] : committed).push_back(record.offset);
    });
  }
};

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
                             const KeyedRecordVisitor& visit,
                             const std::function<void(const records::BatchHeader&)>& on_batch) {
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
        if (on_batch) on_batch(batch.header());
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

Result<std::vector<Offset>> ScanUnstable(const PartitionLog& log, std::string_view key, Offset from,
                                         Offset awaited_end, ScanBudget& budget) {
  const Offset end = log.offsets().high_watermark;
  UnstableRecords found;
  for (Offset position = from; position < end;) {
    if (budget.bytes <= 0)
      return Fail(Errc::kResourceExhausted, "too much of the log is behind an open transaction");
    const ReadLimits limits{.bytes_max = kKeyScanReadBytes, .upper_bound = end};
    GNEISS_ASSIGN_OR_RETURN(const ReadView view, log.Read(position, limits));
    if (view.batches.empty()) break;
    for (const SharedBytes stored : view.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(stored.view()));
      GNEISS_ASSIGN_OR_RETURN(const std::size_t bytes, found.Add(batch, key, from, end));
      position = batch.header().next_offset();
      budget.bytes -= static_cast<std::int64_t>(std::max(bytes, stored.size()));
      if (budget.bytes <= 0) break;
    }
  }
  std::ranges::sort(found.committed);
  if (!found.committed.empty()) awaited_end = std::max(awaited_end, found.committed.back());
  for (const auto& [producer, offsets] : found.open) {
    if (offsets.front() < awaited_end)
      return Fail(Errc::kWouldBlock, "the key has a record in an open transaction");
  }
  return std::move(found.committed);
}

}  // namespace gneiss::engine
