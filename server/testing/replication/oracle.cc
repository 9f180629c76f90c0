// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication/oracle.h"

#include <algorithm>
#include <utility>

#include "protocol/records/aborted_filter.h"

namespace gneiss::server::replication_simulation {
namespace {

// A hole at the very end only makes the log shorter.
bool HasRecordsAfterHole(const testing::SteppedLog& log) {
  if (!log.health().has_hole) return false;
  const auto hole = log.store().facts().extract(engine::format::HoleKey(log.ref()));
  return !hole || engine::format::DecodeHole(hole.mapped()).value() < log.store().end();
}

}  // namespace

Oracle::BatchId Oracle::NewBatch(std::shared_ptr<Transaction> transaction) {
  sent_.push_back({std::move(transaction)});
  return std::ssize(sent_) - 1;
}

const Oracle::Committed* Oracle::At(Offset offset) const {
  const auto index = static_cast<std::size_t>(offset.value());
  return index < committed_.size() ? &committed_[index] : nullptr;
}

bool Oracle::IsCommitted(Offset offset, const SharedBytes& batch) const {
  const Committed* const committed = At(offset);
  return committed != nullptr && committed->batch.bytes.text() == batch.text();
}

void Oracle::NoteCommitted(const testing::SteppedLog& log, Offset from, Offset to,
                           LeaderEpoch epoch) {
  for (Offset next = std::max(from, deleted_to_); next < to;) {
    const auto batch = log.store().Seek(next);
    if (!batch || batch->header.base_offset > next || batch->header.record_count == 0)
      return Blame("offset ", next, " is below a high watermark, and not in that log");
    if (next == committed_end()) Commit(*batch, epoch);
    if (!IsCommitted(next, batch->bytes))
      return Blame("two records are committed at offset ", next);
    if (log.EpochAt(next) != batch->header.leader_epoch)
      return Blame("a log has the wrong leader epoch for offset ", next);
    next = batch->header.next_offset();
  }
}

// Replicas may forget a producer together with its records.
void Oracle::Commit(const testing::MemoryStore::Batch& batch, LeaderEpoch epoch) {
  const records::BatchHeader& header = batch.header;
  const Offset base = header.base_offset;
  committed_.resize(static_cast<std::size_t>(header.next_offset().value()), {batch, epoch});
  Sent& sent = SentOf(header.max_timestamp);
  const bool has_ended = sent.transaction != nullptr && sent.transaction->marker != kNoOffset;
  if (header.is_control()) {  // which may be repeated
    if (!has_ended) sent.transaction->marker = base;
    return;
  }
  if (has_ended) Blame("offset ", base, " follows the marker of its transaction");
  if (std::exchange(sent.committed_at, base) >= deleted_to_)
    Blame("offset ", base, " is a duplicate");
  if (!header.has_producer_id()) return;
  const records::BatchHeader last = std::exchange(last_batches_[header.producer_id], header);
  if (last.producer_epoch == header.producer_epoch && last.base_offset >= deleted_to_ &&
      last.last_sequence() + 1 != header.base_sequence)
    Blame("offset ", base, " is out of order");
}

void Oracle::CheckAcknowledged(BatchId id, const engine::AppendResult& result) {
  const Committed* const committed = At(result.base_offset);
  if (committed == nullptr)
    return Blame("offset ", result.base_offset, " is acknowledged before it is committed");
  const records::BatchHeader& header = committed->batch.header;
  if (header.max_timestamp != id || header.base_offset != result.base_offset ||
      header.last_offset() != result.last_offset)
    Blame("a record is acknowledged at offset ", result.base_offset, ", which has another");
}

void Oracle::CheckConsumed(Offset from, const FetchedPartition& fetched, Offset loaded_end) {
  auto aborted =
      fetched.aborted ? records::AbortedFilter(*fetched.aborted) : records::AbortedFilter();
  for (const SharedBytes& batch : fetched.view.batches) {
    const auto header = records::BatchHeader::Parse(batch.view()).value();
    if (header.base_offset > std::max(from, deleted_to_))
      return Blame("a consumer misses offset ", from);
    if (!IsCommitted(header.base_offset, batch))
      return Blame("a consumer sees an uncommitted record at offset ", header.base_offset);
    const bool is_dropped = aborted.IsAborted(header);
    if (fetched.aborted && header.is_transactional() && !header.is_control())
      CheckStable(header, is_dropped, loaded_end);
    from = header.next_offset();
  }
}

void Oracle::CheckStable(const records::BatchHeader& batch, bool is_dropped, Offset loaded_end) {
  const Transaction& transaction = *SentOf(batch.max_timestamp).transaction;
  if (!transaction.outcome || (transaction.marker == kNoOffset && batch.base_offset >= loaded_end))
    return Blame("read_committed sees an open transaction at offset ", batch.base_offset);
  if (is_dropped != (transaction.outcome == records::ControlType::kAbort))
    Blame("read_committed ", is_dropped ? "drops a committed" : "sees an aborted",
          " record at offset ", batch.base_offset);
}

void Oracle::CheckHasCommitted(const char* role, const testing::SteppedLog& log,
                               LeaderEpoch before) {
  if (HasRecordsAfterHole(log)) return Blame(role, " has a hole");
  Offset last = committed_end() - 1;
  while (last >= deleted_to_ && At(last)->epoch >= before) last = last - 1;
  if (last < deleted_to_) return;
  const auto batch = log.store().Seek(last);
  if (!batch || !IsCommitted(last, batch->bytes) || log.offsets().log_end <= last)
    Blame(role, " lacks committed offset ", last);
}

void Oracle::CheckProducers(const testing::SteppedLog& log) {
  const Offset end = std::min(log.offsets().high_watermark, committed_end());
  for (const auto& [id, known] : log.producers()) {
    if (known.batches.empty()) continue;
    for (Offset next = known.batches.front().last_offset + 1; next < end; next += 1) {
      const records::BatchHeader& later = At(next)->batch.header;
      if (later.producer_id == id && (!later.is_control() || known.txn_first_offset != kNoOffset))
        return Blame("the state of producer ", id, " lacks offset ", next);
    }
  }
}

void Oracle::CheckFinal(const testing::SteppedLog& log) {
  const engine::LogOffsets own = log.offsets();
  const Offset end = committed_end();
  if (own.log_start > deleted_to_ || own.log_end != end || log.store().end() > end)
    return Blame("a final log has offsets ", own.log_start, " to ", own.log_end, ", not ",
                 deleted_to_, " to ", end);
  if (own.last_stable != end) return Blame("a transaction stays open at offset ", own.last_stable);
  NoteCommitted(log, own.log_start, end, kNoLeaderEpoch);
  CheckProducers(log);
  FetchedPartition all;
  all.view = log.Read(own.log_start, {.bytes_max = SIZE_MAX, .upper_bound = end}).value();
  all.aborted = log.AbortedTransactions(own.log_start, end);
  CheckConsumed(own.log_start, all, Offset(0));
}

}  // namespace gneiss::server::replication_simulation
