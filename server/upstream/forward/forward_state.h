// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "protocol/base/clock.h"
#include "server/upstream/forward/arrival_check.h"
#include "server/upstream/forward/forward_batch.h"
#include "server/upstream/forward/forward_cursor.h"

namespace gneiss::server {

inline constexpr std::size_t kForwardBatchBytesInitial = 16 << 10;
// Below the default message.max.bytes of every Kafka version.
inline constexpr std::size_t kForwardBatchBytesMax = 1'000'000;

// What became of a batch in a Produce request.
enum class SendOutcome : std::uint8_t {
  kAcknowledged,
  kUncertain,    // it may be stored, now or later
  kNotAppended,  // for a temporary reason
  kTooLarge,
  kInvalidRecord,
  kDenied,  // whatever its records are
  kOutOfSequence,
  kUnknownProducer,
};

// ForwardState decides what one partition sends upstream. It does no I/O and reads no clock.
//
// Under one producer id, a sequence number always means the same record, because upstream compares
// only numbers. So a stored id is used for the stored pending range only. Upstream also forgets
// producers, so a batch that may have arrived is searched for before it is sent again.
//
// A round calls: OnChecked if needs_check(); Reconcile; NextRead and OnRead; then, once the records
// and cursor() are durable, OnSent; EndRound. Threads: one at a time.
class ForwardState {
 public:
  // From `valid_end` on, the log no longer has the records that the cursor was written for.
  ForwardState(const ForwardCursor& stored, Offset valid_end);

  const ForwardCursor& cursor() const { return cursor_; }
  // While true, cursor() must not be committed: it would hide a truncation or an operator's reset.
  bool must_move() const { return truncated_at_ || reset_to_; }
  bool needs_check() const {
    return (may_have_arrived_ || sequence_error_) && arrival_ == Arrival::kUnchecked;
  }
  bool needs_floor(TimePoint now) const { return cursor_.pending.empty() && now >= floor_expiry_; }

  // An operator has moved the committed offset.
  void Reset(Offset from, Offset to);
  // Chooses the upstream partition, once for each upstream topic. REQUIRES: partition_count > 0.
  void Route(PartitionId local, const Uuid& topic_id, std::int32_t partition_count);

  // `found_end` is the local offset after the records found, or kNoOffset if they are gone.
  void OnChecked(const ArrivalCheck& check, Offset found_end);
  // Follows truncation, resets, the log start and sequence errors, unless a check must come first.
  void Reconcile(Offset log_start);
  void OnUpstreamEnd(Offset end, TimePoint now);

  std::optional<ForwardRead> NextRead(Offset last_stable,
                                      const std::function<ProducerId()>& new_producer_id);
  // Whether the batch is to be sent.
  bool OnRead(const ForwardBatch& batch, TimestampMs wall_time);
  // False if upstream refuses the batch and a smaller one would not help.
  bool OnSent(SendOutcome outcome, Offset base_offset, TimePoint sent_at, TimePoint now);
  // The batch is lost again and again: halves it even if the next check cannot tell its fate.
  void SuspectSize() { shrinks_if_unknown_ = true; }
  void EndRound();

 private:
  void CheckInvariants() const;
  void Advance(ForwardRange arrived);
  void MoveTo(Offset offset);
  void RetireProducer();
  void CountDoubtful(std::int64_t records);
  bool is_in_doubt() const { return may_have_arrived_ && arrival_ != Arrival::kAbsent; }
  bool HalveBatch();

  ForwardCursor cursor_;
  std::optional<Offset> truncated_at_;
  std::optional<Offset> reset_to_;
  bool is_rewind_ = false;
  bool owns_producer_id_ = false;
  bool may_have_arrived_;  // some pending record was sent without a clear outcome
  bool shrinks_if_absent_ = false;
  bool shrinks_if_unknown_ = false;
  std::vector<ForwardRange> halved_in_doubt_;  // earlier forms of the batch, largest first
  std::optional<SendOutcome> sequence_error_;
  Arrival arrival_ = Arrival::kUnchecked;
  std::size_t searched_bytes_ = 0;
  Offset upstream_end_ = kNoOffset;
  TimePoint floor_expiry_;
  std::size_t batch_bytes_ = 0;  // of the last batch read
  std::size_t bytes_max_ = kForwardBatchBytesInitial;
  std::size_t bytes_ceiling_ = kForwardBatchBytesMax;  // lowered by "too large"
  std::optional<std::int32_t> records_max_;            // for the next batch only
};

}  // namespace gneiss::server
