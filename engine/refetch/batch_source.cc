// SPDX-License-Identifier: Apache-2.0
#include "engine/refetch/batch_source.h"
#include <algorithm>
#include "engine/api/log_gaps.h"
#include "protocol/records/aborted_filter.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::engine {

Result<BatchSource::Piece> BatchSource::At(Offset offset) {
  while (!fetched_.empty() && fetched_.front().end <= offset) fetched_.pop_front();
  const auto is_usable = [this] { return is_compacted_ || !fetched_.front().batch.empty(); };
  if (!fetched_.empty() && is_usable()) return fetched_.front();

  std::string errors;
  std::vector<Offset> gap_ends;
  for (const ReplicaReader& replica : replicas_) {
    auto pieces = Fetch(replica, offset);
    if (!pieces) {
      errors += "; " + pieces.error().detail;
      continue;
    }
    fetched_ = std::move(*pieces);
    if (is_usable()) return fetched_.front();
    gap_ends.push_back(fetched_.front().end);
  }
  if (errors.empty() && !gap_ends.empty()) return Piece{{}, std::ranges::min(gap_ends)};
  return Fail(Errc::kNotFound,
              "no other replica returns offset " + std::to_string(offset.value()) + errors);
}

Result<std::deque<BatchSource::Piece>> BatchSource::Fetch(const ReplicaReader& replica,
                                                          Offset from) const {
  GNEISS_ASSIGN_OR_RETURN(ReplicaBatches read, replica(from, /*read_committed=*/is_compacted_));
  std::deque<Piece> pieces;
  records::AbortedFilter filter(read.aborted);
  for (SharedBytes& batch : read.batches) {
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
    if (header.next_offset() <= from) continue;
    const Offset gap_end = IsGapBatch(header) ? header.next_offset() : header.base_offset;
    if (gap_end > from) {
      if (gap_end > read.high_watermark) break;  // a gap has no epoch to compare
      pieces.push_back({{}, gap_end});
    }
    from = header.next_offset();
    if (IsGapBatch(header)) continue;
    if (header.leader_epoch != log_.EpochAt(header.last_offset())) break;
    // Compaction here may have removed the transaction already, and with it the note of its abort.
    if (filter.IsAborted(header) && !header.is_control())
      batch = SharedBytes::Own(records::BuildEmptiedBatch(header));
    pieces.push_back({std::move(batch), from});
  }
  if (pieces.empty()) return Fail(Errc::kNotFound, "one is behind or has diverged");
  return pieces;
}

}  // namespace gneiss::engine
