// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/arrival_check.h"

#include <algorithm>

#include "protocol/records/record_batch.h"

namespace gneiss::server {
namespace {

// How many pending records the batch proves to have arrived. A data directory that was restored
// finds higher sequence numbers too, which may belong to records that it never had.
std::int32_t PendingRecordsIn(const records::BatchHeader& header, const ForwardCursor& cursor) {
  if (header.producer_id != cursor.producer_id || header.base_sequence > cursor.sequence) return 0;
  const std::int64_t count = std::int64_t{header.last_sequence()} + 1 - cursor.sequence;
  return static_cast<std::int32_t>(std::clamp<std::int64_t>(count, 0, cursor.pending.records));
}

}  // namespace

ArrivalCheck SearchFetched(const ForwardCursor& cursor, std::span<const std::byte> fetched,
                           Offset high_watermark) {
  constexpr ArrivalCheck kCannotTell{.arrival = Arrival::kUnknown};
  records::BatchScanner scanner(fetched);
  Offset position = cursor.floor;
  bool has_gap = false;  // log compaction may have removed the batch
  while (true) {
    const auto batch = scanner.Next();
    if (!batch) return kCannotTell;
    if (!batch->has_value()) break;
    const records::BatchHeader& header = (*batch)->header();
    if (header.base_offset > kForwardOffsetMax || header.last_offset_delta < 0) return kCannotTell;
    if (const std::int32_t found = PendingRecordsIn(header, cursor); found > 0) {
      return {.arrival = Arrival::kFound, .records = found, .floor = header.next_offset()};
    }
    has_gap = has_gap || header.base_offset > position || header.record_count == 0;
    position = std::max(position, header.next_offset());
  }
  if (has_gap || high_watermark < Offset(0)) return kCannotTell;
  if (position >= high_watermark) return {.arrival = Arrival::kAbsent, .floor = high_watermark};
  return {.floor = position, .bytes_read = fetched.size()};
}

}  // namespace gneiss::server
