// SPDX-License-Identifier: Apache-2.0
#include "engine/state/transaction_index.h"

#include <algorithm>
#include <set>
#include <utility>

#include "protocol/base/shared_bytes.h"
#include "protocol/records/varint.h"

namespace gneiss::engine {

void TransactionIndex::Chunk::Add(const format::AbortedTxn& txn) {
  std::string encoded;
  const auto add = [&encoded](auto field, auto base) {
    records::AppendVarint(encoded, records::SubtractWrapping(field.value(), base.value()));
  };
  add(txn.last_offset, last_offset);
  add(txn.producer_id, producer_id);
  add(txn.first_offset, txn.last_offset);
  add(txn.last_stable_offset, txn.last_offset);
  bytes += encoded;
  last_offset = txn.last_offset;
  producer_id = txn.producer_id;
}

std::vector<format::AbortedTxn> TransactionIndex::Chunk::Decode() const {
  const std::byte* at = AsBytes(bytes).data();
  const std::byte* const end = at + bytes.size();
  const auto next = [&]<class Field>(Field base) {
    std::int64_t delta = 0;
    at = records::ReadVarlong(at, end, delta);
    return Field(records::AddWrapping(base.value(), delta));
  };
  std::vector<format::AbortedTxn> txns;
  txns.reserve(bytes.size() / 4);
  format::AbortedTxn txn{Offset(0), ProducerId(0), {}, {}};
  while (at != end) {
    txn.last_offset = next(txn.last_offset);
    txn.producer_id = next(txn.producer_id);
    txn.first_offset = next(txn.last_offset);
    txn.last_stable_offset = next(txn.last_offset);
    txns.push_back(txn);
  }
  return txns;
}

void TransactionIndex::RestoreAborted(const format::AbortedTxn& txn) {
  constexpr std::size_t kChunkBytes = 440;  // one more fits into a string's capacity of 480
  if (!aborted_.empty() && aborted_.back().bytes.size() < kChunkBytes) {
    aborted_.back().Add(txn);
    return;
  }
  Chunk chunk;
  chunk.Add(txn);
  aborted_.push_back(std::move(chunk));
}

void TransactionIndex::Commit(Offset first_offset, Offset marker_offset) {
  const auto at = open_.find(first_offset);
  if (at != open_.end()) at->second = marker_offset;
}

format::AbortedTxn TransactionIndex::Abort(ProducerId id, Offset first_offset,
                                           Offset marker_offset) {
  Commit(first_offset, marker_offset);
  // Readers whose data ends at or below this offset need not look at later entries.
  Offset stable = marker_offset + 1;
  for (const auto& [first, marker] : open_) {
    if (marker == kNoOffset) {
      stable = first;
      break;
    }
  }
  const format::AbortedTxn aborted{.last_offset = marker_offset,
                                   .producer_id = id,
                                   .first_offset = first_offset,
                                   .last_stable_offset = stable};
  RestoreAborted(aborted);
  return aborted;
}

void TransactionIndex::KeepUnreplicated(const TransactionIndex& earlier, Offset log_end) {
  for (const auto& [first, marker] : earlier.open_) {
    if (marker != kNoOffset && marker < log_end) open_.emplace(first, marker);
  }
}

Offset TransactionIndex::LastStable(Offset high_watermark) {
  while (!open_.empty()) {
    const auto [first, marker] = *open_.begin();
    if (marker == kNoOffset || marker >= high_watermark) return std::min(first, high_watermark);
    open_.erase(open_.begin());
  }
  return high_watermark;
}

std::vector<format::AbortedTxn> TransactionIndex::AbortedIn(Offset from, Offset to) const {
  std::vector<format::AbortedTxn> found;
  auto chunk = std::ranges::lower_bound(aborted_, from, {}, &Chunk::last_offset);
  for (bool is_done = false; !is_done && chunk != aborted_.end(); ++chunk) {
    for (const format::AbortedTxn& txn : chunk->Decode()) {
      if (is_done || txn.last_offset < from) continue;
      if (txn.first_offset < to) found.push_back(txn);
      // All later markers end transactions that began at or behind this point.
      is_done = txn.last_stable_offset >= to;
    }
  }
  std::ranges::sort(found, {}, &format::AbortedTxn::first_offset);
  return found;
}

std::vector<format::AbortedTxn> TransactionIndex::TruncateBelow(Offset log_start) {
  std::vector<format::AbortedTxn> gone;
  auto chunk = aborted_.begin();
  for (; chunk != aborted_.end(); ++chunk) {
    Chunk kept;
    for (const format::AbortedTxn& txn : chunk->Decode()) {
      txn.last_offset < log_start ? gone.push_back(txn) : kept.Add(txn);
    }
    if (kept.bytes.empty()) continue;
    *chunk = std::move(kept);
    break;
  }
  aborted_.erase(aborted_.begin(), chunk);
  return gone;
}

void TransactionIndex::Forget(const std::vector<format::AbortedTxn>& spent) {
  if (spent.empty()) return;
  std::set<Offset> markers;
  for (const format::AbortedTxn& txn : spent) markers.insert(txn.last_offset);
  TransactionIndex kept;
  for (const Chunk& chunk : aborted_) {
    for (const format::AbortedTxn& txn : chunk.Decode()) {
      if (!markers.contains(txn.last_offset)) kept.RestoreAborted(txn);
    }
  }
  aborted_ = std::move(kept.aborted_);
}

}  // namespace gneiss::engine
