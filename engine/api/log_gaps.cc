// SPDX-License-Identifier: Apache-2.0
#include "engine/api/log_gaps.h"

#include <algorithm>
#include <utility>

#include "protocol/records/no_op_batch.h"

namespace gneiss::engine {
namespace {

// The offset behind the batch, if it stands for a gap.
std::optional<Offset> EndOfGap(const SharedBytes& batch) {
  if (batch.size() != records::kHeaderBytes) return std::nullopt;
  const auto header = records::BatchHeader::Parse(batch.view());
  return header && IsGapBatch(*header) ? std::optional(header->next_offset()) : std::nullopt;
}

}  // namespace

bool IsGapBatch(const records::BatchHeader& batch) {
  return batch.record_count == 0 && !batch.has_producer_id() && batch.max_timestamp == kNoTimestamp;
}

Result<bool> AllHeaders(const PartitionLog& log, Offset from, Offset end,
                        const std::function<bool(const records::BatchHeader&)>& holds) {
  while (from < end) {
    GNEISS_ASSIGN_OR_RETURN(const ReadView read, log.Read(from, {256 << 10, end}));
    if (read.batches.empty()) break;
    for (const SharedBytes& batch : read.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
      if (!holds(header)) return false;
      from = header.next_offset();
    }
  }
  return true;
}

Result<bool> HasAllRecords(const PartitionLog& log, Offset from, Offset end) {
  GNEISS_ASSIGN_OR_RETURN(const bool has_no_gap, AllHeaders(log, from, end, [&](const auto& batch) {
                            return !records::LacksRecordsFrom(
                                std::exchange(from, batch.next_offset()), batch);
                          }));
  return has_no_gap && from >= end;
}

std::optional<EpochEnd> EndOfEpochForConsumer(const PartitionLog& log, LeaderEpoch epoch,
                                              ReadTier tier) {
  const Offset log_end = log.offsets().log_end;
  EpochEnd end = log.EndOffsetForEpoch(epoch);
  while (end.end_offset != kNoOffset && end.end_offset < log_end) {
    const Result<ReadView> next =
        log.Read(end.end_offset, {.bytes_max = 1, .upper_bound = end.end_offset + 1, .tier = tier});
    if (!next && next.error().code == Errc::kWouldBlock && tier == ReadTier::kMemory) {
      return std::nullopt;
    }
    if (!next || next->batches.empty()) break;  // a fetch reports what cannot be read
    const std::optional<Offset> behind = EndOfGap(next->batches.front());
    if (!behind) break;
    end.end_offset = *behind;
  }
  return end;
}

void RemoveGapBatches(ReadView& view) {
  const auto is_gap = [](const SharedBytes& batch) { return EndOfGap(batch).has_value(); };
  const auto gaps = static_cast<std::size_t>(std::ranges::count_if(view.batches, is_gap));
  if (gaps == 0 || gaps == view.batches.size()) return;
  for (const SharedBytes& batch : std::exchange(view.batches, {})) {
    if (!is_gap(batch)) view.batches.push_back(batch);
  }
  view.bytes -= gaps * records::kHeaderBytes;
}

}  // namespace gneiss::engine
