// SPDX-License-Identifier: Apache-2.0
#include "engine/api/aborted_in_view.h"

#include <algorithm>
#include <cstddef>

#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

Result<records::BatchHeader> HeaderAt(const BatchList& batches, std::size_t index) {
  return records::BatchHeader::Parse(batches[index].view());
}

// The first batch that ends at or after `offset`, or the number of batches.
Result<std::size_t> IndexOf(const BatchList& batches, Offset offset) {
  std::size_t low = 0;
  for (std::size_t high = batches.size(); low < high;) {
    const std::size_t middle = low + ((high - low) / 2);
    GNEISS_ASSIGN_OR_RETURN(const auto header, HeaderAt(batches, middle));
    if (header.last_offset() < offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

// Whether `txn` has to be listed. Truncates `view` if that is safe only then.
Result<bool> FitView(const AbortedTransaction& txn, ReadView& view) {
  if (txn.last_offset == kNoOffset) return true;
  GNEISS_ASSIGN_OR_RETURN(const std::size_t at, IndexOf(view.batches, txn.last_offset));
  if (at == view.batches.size()) return true;
  GNEISS_ASSIGN_OR_RETURN(const auto marker, HeaderAt(view.batches, at));
  // Consumers ignore a marker that log compaction has emptied.
  if (marker.is_control() && marker.record_count > 0 && marker.base_offset == txn.last_offset)
    return true;
  GNEISS_ASSIGN_OR_RETURN(const std::size_t first, IndexOf(view.batches, txn.first_offset));
  for (std::size_t index = first; index < at; ++index) {
    GNEISS_ASSIGN_OR_RETURN(const auto header, HeaderAt(view.batches, index));
    if (header.producer_id != txn.producer_id) continue;
    view.bytes = view.batches.Truncate(at);
    return true;
  }
  return false;
}

}  // namespace

Result<std::vector<AbortedTransaction>> AbortedInView(const PartitionLog& log, Offset from,
                                                      ReadView& view) {
  std::vector<AbortedTransaction> needed;
  if (view.batches.empty()) return needed;
  GNEISS_ASSIGN_OR_RETURN(const auto last, HeaderAt(view.batches, view.batches.size() - 1));
  const std::vector<AbortedTransaction> known =
      view.aborted ? *view.aborted : log.AbortedTransactions(from, last.next_offset());
  needed.reserve(known.size());
  for (const AbortedTransaction& txn : known) {
    GNEISS_ASSIGN_OR_RETURN(const bool is_needed, FitView(txn, view));
    if (is_needed) needed.push_back(txn);
  }
  return needed;
}

bool WereRecordsRemoved(Offset from, const LogOffsets& before, const LogOffsets& after) {
  const auto has_moved = [&](Offset LogOffsets::* bound) {
    return before.*bound != after.*bound && std::max(before.*bound, after.*bound) > from;
  };
  return has_moved(&LogOffsets::log_start) || has_moved(&LogOffsets::local_start) ||
         has_moved(&LogOffsets::clean_end);
}

}  // namespace gneiss::engine
