// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/state/state_merge.h"

#include <algorithm>
#include <limits>
#include <queue>
#include <tuple>
#include <utility>

namespace gneiss::server {
namespace {

struct HasLowerPrecedence {
  bool operator()(const ShareStateBatch& a, const ShareStateBatch& b) const {
    return std::tie(a.delivery_count, a.delivery_state) <
           std::tie(b.delivery_count, b.delivery_state);
  }
};

// Sweeps over the offsets from `offset` on, with a heap of the batches that have begun.
std::vector<ShareStateBatch> ResolveOverlaps(const std::vector<ShareStateBatch>& sorted,
                                             std::int64_t offset) {
  std::vector<ShareStateBatch> resolved;
  std::priority_queue<ShareStateBatch, std::vector<ShareStateBatch>, HasLowerPrecedence> begun;
  auto next = sorted.begin();
  while (next != sorted.end() || !begun.empty()) {
    if (begun.empty()) offset = std::max(offset, next->first_offset);
    for (; next != sorted.end() && next->first_offset <= offset; ++next) begun.push(*next);
    ShareStateBatch piece = begun.top();
    if (piece.last_offset < offset) {
      begun.pop();
      continue;
    }
    piece.first_offset = offset;
    if (next != sorted.end())
      piece.last_offset = std::min(piece.last_offset, next->first_offset - 1);
    AppendCoalesced(resolved, piece);
    offset = piece.last_offset + 1;
  }
  return resolved;
}

}  // namespace

void AppendCoalesced(std::vector<ShareStateBatch>& batches, const ShareStateBatch& next) {
  if (!batches.empty() && batches.back().last_offset + 1 == next.first_offset &&
      batches.back().delivery_state == next.delivery_state &&
      batches.back().delivery_count == next.delivery_count) {
    batches.back().last_offset = next.last_offset;
  } else {
    batches.push_back(next);
  }
}

bool HasValidOffsets(const ShareStateBatch& batch) {
  return batch.first_offset >= 0 && batch.first_offset <= batch.last_offset &&
         batch.last_offset < std::numeric_limits<std::int64_t>::max();
}

void MergeShareState(ShareState& state, const ShareState& update) {
  // The count is relative to its start offset, and writes may arrive out of order.
  if (std::tie(update.start_offset, update.delivery_complete_count) >
      std::tie(state.start_offset, state.delivery_complete_count)) {
    state.start_offset = update.start_offset;
    state.delivery_complete_count = update.delivery_complete_count;
  }
  for (const ShareStateBatch& batch : update.batches) {
    if (HasValidOffsets(batch)) state.batches.push_back(batch);
  }
  std::ranges::sort(state.batches, {}, &ShareStateBatch::first_offset);
  state.batches = ResolveOverlaps(state.batches, state.start_offset);
}

std::int64_t ShareStateEnd(const ShareState& state) {
  const bool has_batches = !state.batches.empty() && HasValidOffsets(state.batches.back());
  return std::max(state.start_offset, has_batches ? state.batches.back().last_offset + 1 : -1);
}

void TruncateShareState(ShareState& state, std::int64_t end) {
  constexpr std::int8_t kAcknowledged = 2, kArchived = 4;
  state.start_offset = std::min(state.start_offset, end);
  std::erase_if(state.batches, [end](const auto& batch) { return batch.first_offset >= end; });
  std::int64_t complete = 0;
  for (ShareStateBatch& batch : state.batches) {
    batch.last_offset = std::min(batch.last_offset, end - 1);
    if (batch.delivery_state == kAcknowledged || batch.delivery_state == kArchived)
      complete += batch.last_offset - batch.first_offset + 1;
  }
  state.delivery_complete_count = static_cast<std::int32_t>(
      std::min<std::int64_t>(complete, std::numeric_limits<std::int32_t>::max()));
}

}  // namespace gneiss::server
