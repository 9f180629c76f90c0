// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_state.h"

#include <glog/logging.h>
#include <algorithm>
#include <chrono>
#include <utility>

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kFloorLifetime{10}, kSlowSend{5};
constexpr std::size_t kSearchedBytesMax = 64 << 20;
constexpr std::size_t kSlowBatchBytesMin = 1 << 10;
// Upstream is assumed to remember a producer for so long after the timestamp of its last batch.
constexpr TimestampMs kProducerMemoryMs = 3'600'000;
constexpr std::int32_t kForwardSequenceMax = 1 << 30;  // so that sequences never wrap

}  // namespace

ForwardState::ForwardState(const ForwardCursor& stored, Offset valid_end)
    : cursor_(stored), may_have_arrived_(!stored.pending.empty()) {
  if (valid_end < std::max(stored.offset, stored.pending.end)) truncated_at_ = valid_end;
}

void ForwardState::Reset(Offset from, Offset to) {
  reset_to_ = to;
  is_rewind_ = to < from;
}

void ForwardState::Route(PartitionId local, const Uuid& topic_id, std::int32_t partition_count) {
  CHECK_GT(partition_count, 0);
  const std::int32_t chosen = cursor_.upstream_partition.value();
  const bool has_ids = !topic_id.IsZero() && !cursor_.upstream_topic_id.IsZero();
  const bool is_same_topic =
      has_ids ? topic_id == cursor_.upstream_topic_id : chosen < partition_count;
  cursor_.upstream_topic_id = topic_id;
  if (chosen >= 0 && is_same_topic) return;
  if (may_have_arrived_) CountDoubtful(cursor_.pending.records);
  RetireProducer();
  cursor_.upstream_partition = PartitionId(local.value() % partition_count);
}

// ParseForwardCursor has checked a stored cursor.
void ForwardState::CheckInvariants() const {
  DCHECK_GE(cursor_.batch.records, 0);
  DCHECK_LE(cursor_.batch.records, cursor_.pending.records);
  DCHECK_LE(cursor_.batch.end, cursor_.pending.end);
  DCHECK(!may_have_arrived_ || !cursor_.pending.empty());
  DCHECK(cursor_.pending.empty() || cursor_.producer_id != kNoProducerId);
}

void ForwardState::EndRound() {
  CheckInvariants();
  if (arrival_ == Arrival::kAbsent) arrival_ = Arrival::kUnchecked;  // a request may arrive late
}

void ForwardState::OnChecked(const ArrivalCheck& check, Offset found_end) {
  if (check.floor >= Offset(0)) cursor_.floor = check.floor;
  searched_bytes_ += check.bytes_read;
  if (check.arrival == Arrival::kUnchecked && searched_bytes_ < kSearchedBytesMax) return;
  searched_bytes_ = 0;
  const bool shrinks = std::exchange(shrinks_if_absent_, false);
  const bool is_size_suspect = std::exchange(shrinks_if_unknown_, false);
  if (check.arrival == Arrival::kAbsent) {
    arrival_ = Arrival::kAbsent;
    if (shrinks) cursor_.batch = {};
  } else if (check.arrival != Arrival::kFound) {
    arrival_ = Arrival::kUnknown;
    if (is_size_suspect && cursor_.batch.records > 1) {
      halved_in_doubt_.push_back(cursor_.batch);
      HalveBatch();
    }
  } else if (found_end != kNoOffset) {
    Advance({found_end, check.records});
  } else {
    CountDoubtful(cursor_.pending.records);
    RetireProducer();
  }
}

void ForwardState::Reconcile(Offset log_start) {
  if (needs_check()) return;
  if (sequence_error_) {
    // An earlier send may be above upstream's high watermark, where a Fetch does not see it.
    if (is_in_doubt() || (may_have_arrived_ && sequence_error_ == SendOutcome::kOutOfSequence)) {
      CountDoubtful(cursor_.pending.records);
    }
    RetireProducer();
  }
  if (const auto end = std::exchange(truncated_at_, std::nullopt))
    MoveTo(std::min(cursor_.offset, *end));
  if (const auto offset = std::exchange(reset_to_, std::nullopt)) {
    // A skip must not turn into a rewind because the pending records have arrived meanwhile.
    MoveTo(std::max(*offset, is_rewind_ ? std::min(log_start, cursor_.offset) : cursor_.offset));
  }
  if (log_start > cursor_.offset) MoveTo(log_start);
}

void ForwardState::OnUpstreamEnd(Offset end, TimePoint now) {
  upstream_end_ = end;
  floor_expiry_ = now + kFloorLifetime;
}

std::optional<ForwardRead> ForwardState::NextRead(
    Offset last_stable, const std::function<ProducerId()>& new_producer_id) {
  // A new leader's last stable offset may be behind the cursor for a moment.
  if (needs_check() || last_stable <= cursor_.offset || last_stable < cursor_.pending.end)
    return std::nullopt;
  if (cursor_.pending.empty() && (!owns_producer_id_ || cursor_.sequence > kForwardSequenceMax)) {
    cursor_.producer_id = new_producer_id();
    cursor_.sequence = 0;
    owns_producer_id_ = true;
  }
  ForwardRead read{.from = cursor_.offset,
                   .to = cursor_.batch.end,
                   .producer_id = cursor_.producer_id,
                   .sequence = cursor_.sequence};
  if (cursor_.batch.empty()) {
    read.to = cursor_.pending.empty() ? last_stable : cursor_.pending.end;
    read.bytes_max = bytes_max_;
    read.records_max = records_max_.value_or(read.records_max);
  }
  return read;
}

bool ForwardState::OnRead(const ForwardBatch& batch, TimestampMs wall_time) {
  const ForwardRange& range = batch.range;
  const ForwardRange expected = cursor_.batch.empty() ? cursor_.pending : cursor_.batch;
  if (!expected.empty() &&
      (range.records > expected.records || (range.end == expected.end && range != expected))) {
    MoveTo(cursor_.offset);  // a repair has removed records, which shifts the sequence numbers
    return false;
  }
  if (range.empty()) {
    cursor_.offset = range.end;
    return false;
  }
  if (cursor_.pending.empty()) {
    cursor_.pending = range;
    cursor_.floor = upstream_end_;
  }
  cursor_.batch = range;
  DCHECK_LT(cursor_.offset, cursor_.batch.end);
  CheckInvariants();
  batch_bytes_ = batch.plain_bytes;
  records_max_.reset();
  if (is_in_doubt() && batch.max_timestamp < wall_time - kProducerMemoryMs)
    CountDoubtful(range.records);
  return true;
}

bool ForwardState::OnSent(SendOutcome outcome, Offset base_offset, TimePoint sent_at,
                          TimePoint now) {
  CHECK(!cursor_.batch.empty()) << "OnRead has not returned a batch to send";
  const bool is_slow = now - sent_at >= kSlowSend;
  if (is_slow || outcome == SendOutcome::kUncertain) {
    bytes_max_ = std::min(bytes_max_, std::max(batch_bytes_ / 2, kSlowBatchBytesMin));
  }
  switch (outcome) {
    case SendOutcome::kAcknowledged:
      if (!is_slow)
        bytes_max_ = std::min(std::max(2 * bytes_max_, kSlowBatchBytesMin), bytes_ceiling_);
      if (base_offset >= Offset(0) && base_offset <= kForwardOffsetMax) {
        OnUpstreamEnd(base_offset + cursor_.batch.records, now);
        if (!is_in_doubt()) cursor_.floor = upstream_end_;
      }
      may_have_arrived_ = is_in_doubt();
      Advance(cursor_.batch);
      break;
    case SendOutcome::kUncertain:
      shrinks_if_absent_ = is_slow || may_have_arrived_;
      may_have_arrived_ = true;
      arrival_ = Arrival::kUnchecked;
      floor_expiry_ = {};
      break;
    case SendOutcome::kOutOfSequence:
      if (!halved_in_doubt_.empty()) {  // a larger one has arrived, and upstream knows its repeat
        cursor_.batch = halved_in_doubt_.back();
        halved_in_doubt_.pop_back();
        break;
      }
      [[fallthrough]];
    case SendOutcome::kUnknownProducer:
      sequence_error_ = outcome;
      arrival_ = Arrival::kUnchecked;
      break;
    case SendOutcome::kTooLarge:
      bytes_ceiling_ = cursor_.batch.records > 1 ? std::min(bytes_ceiling_, batch_bytes_ / 2)
                                                 : kForwardBatchBytesMax;
      return HalveBatch();
    case SendOutcome::kInvalidRecord:
      return HalveBatch();
    case SendOutcome::kDenied:
      return false;
    case SendOutcome::kNotAppended:
      break;
  }
  return true;
}

// The half keeps its sequence numbers, so upstream takes either it or a late copy of the whole.
bool ForwardState::HalveBatch() {
  if (cursor_.batch.records == 1) return false;
  records_max_ = cursor_.batch.records / 2;
  bytes_max_ = std::min(bytes_max_, batch_bytes_ / 2);
  cursor_.batch = {};
  return true;
}

void ForwardState::Advance(ForwardRange arrived) {
  CHECK_LE(arrived.records, cursor_.pending.records);
  cursor_.offset = arrived.end;
  cursor_.sequence += arrived.records;
  cursor_.pending.records -= arrived.records;
  cursor_.pending_doubtful = std::max(cursor_.pending_doubtful - arrived.records, 0);
  cursor_.batch = {};
  halved_in_doubt_.clear();
  sequence_error_.reset();
  if (!cursor_.pending.empty()) return;
  cursor_.pending = {};
  may_have_arrived_ = false;
  arrival_ = Arrival::kUnchecked;
}

void ForwardState::MoveTo(Offset offset) {
  if (is_in_doubt()) CountDoubtful(cursor_.pending.end - offset);
  RetireProducer();
  cursor_.dropped += std::max<std::int64_t>(offset - cursor_.offset, 0);
  cursor_.offset = offset;
}

void ForwardState::RetireProducer() {
  cursor_.pending = cursor_.batch = {};
  cursor_.pending_doubtful = 0;
  halved_in_doubt_.clear();
  owns_producer_id_ = may_have_arrived_ = false;
  sequence_error_.reset();
  arrival_ = Arrival::kUnchecked;
  floor_expiry_ = {};
}

void ForwardState::CountDoubtful(std::int64_t records) {
  records = std::min<std::int64_t>(records, cursor_.pending.records);
  if (records <= cursor_.pending_doubtful) return;
  cursor_.doubtful += records - cursor_.pending_doubtful;
  cursor_.pending_doubtful = static_cast<std::int32_t>(records);
}

}  // namespace gneiss::server
