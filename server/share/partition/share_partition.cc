// SPDX-License-Identifier: Apache-2.0
#include "server/share/partition/share_partition.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/share/state/state_merge.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

// A larger batch enters the window in parts, so that the share coordinator can store its state
// however its records are acknowledged. It exceeds every window: no other batch follows a part.
constexpr std::int64_t kAdmittedOffsetsMax = 15'000;
constexpr std::int16_t kDeliveryCountMax = std::numeric_limits<std::int16_t>::max() - 1;

std::chrono::milliseconds RedeliveryBackoff(const SharePartitionConfig& config, int deliveries) {
  constexpr int kMaxDoublings = 30;  // of a 31-bit setting
  const std::int64_t factor = std::int64_t{1} << std::clamp(deliveries - 1, 0, kMaxDoublings);
  return std::min(config.backoff * factor, std::max(config.backoff, config.backoff_max));
}

// An acquired range is stored as it was before the acquisition.
void AppendStoredForm(const InFlightRange& range, std::vector<ShareStateBatch>& batches) {
  const bool acquired = range.state == DeliveryState::kAcquired;
  const std::int8_t state = std::to_underlying(acquired ? DeliveryState::kAvailable : range.state);
  const auto count = static_cast<std::int16_t>(range.delivery_count - (acquired ? 1 : 0));
  if (count > 0) AppendCoalesced(batches, {range.first, range.last, state, count});
}

// A sparse window stores consecutive finished ranges as one batch, which outranks their earlier
// states. Otherwise the stored state would grow with each change of outcome behind a held record.
std::vector<ShareStateBatch> BatchesToWrite(std::span<const InFlightRange> ranges, bool is_sparse) {
  std::vector<ShareStateBatch> batches;
  for (auto range = ranges.begin(); range != ranges.end();) {
    if (!is_sparse || !range->IsTerminal()) {
      if (range->writing) AppendStoredForm(*range, batches);
      ++range;
      continue;
    }
    const auto end = std::ranges::find_if_not(range, ranges.end(), &InFlightRange::IsTerminal);
    if (std::ranges::any_of(range, end, &InFlightRange::writing)) {
      batches.push_back({range->first, std::prev(end)->last,
                         std::to_underlying(DeliveryState::kArchived), kDeliveryCountMax});
    }
    range = end;
  }
  return batches;
}

}  // namespace

SharePartition::SharePartition(const ShareState& stored, const SharePartitionConfig& config,
                               ShareOrder order)
    : config_(config),
      epochs_{.state_epoch = stored.state_epoch,
              .leader_epoch = stored.leader_epoch,
              .log_epoch = stored.log_epoch,
              .state_id = stored.state_id},
      records_(stored.start_offset) {
  if (order == ShareOrder::kByKey) key_order_.emplace();
  for (const ShareStateBatch& batch : stored.batches) Load(batch);
  records_.Compact();
  if (start_offset() > stored.start_offset) ScheduleWrite(TimePoint());
}

// The share coordinator stores batches unchecked. An unknown state counts as Available.
void SharePartition::Load(const ShareStateBatch& batch) {
  if (!HasValidOffsets(batch)) return;
  const bool is_settled = batch.delivery_state > std::to_underlying(DeliveryState::kAcquired) &&
                          batch.delivery_state <= std::to_underlying(DeliveryState::kArchived);
  records_.ExtendTo(batch.last_offset);
  for (InFlightRange& range : records_.Isolate(batch.first_offset, batch.last_offset)) {
    range.delivery_count = std::clamp<std::int16_t>(batch.delivery_count, 0, kDeliveryCountMax);
    if (is_settled) {
      range.state = static_cast<DeliveryState>(batch.delivery_state);
    } else {
      range.acquired_together = range.size();
    }
    range.rejected = range.state == DeliveryState::kArchiving &&
                     range.delivery_count < config_.delivery_count_limit;
  }
}

SharePartitionCounts SharePartition::Counts(std::int64_t log_end) const {
  SharePartitionCounts counts;
  counts.waiting = std::max(log_end, end_offset()) - end_offset();
  counts.redeliveries = redeliveries_;
  for (const InFlightRange& range : records_.ranges()) {
    if (range.member != nullptr) {
      counts.held += range.size();
    } else if (range.state == DeliveryState::kAvailable) {
      counts.waiting += range.size();
    } else if (range.state == DeliveryState::kArchiving) {
      counts.archiving += range.size();
    }
  }
  return counts;
}

bool SharePartition::IsIdle() const {
  const SharePartitionCounts counts = Counts(end_offset());
  return !HasUnwrittenState() && counts.held == 0 && counts.archiving == 0;
}

std::int64_t SharePartition::WindowRoom() const {
  if (!is_sparse()) return config_.max_record_locks - (end_offset() - start_offset());
  if (records_.ranges().size() >= kMaxRanges) return 0;
  std::int64_t room = config_.max_record_locks;
  for (const InFlightRange& range : records_.ranges()) {
    if (!range.IsFinished()) room -= range.size();
  }
  return room;
}

std::optional<std::int64_t> SharePartition::NextFetchOffset() const {
  for (const InFlightRange& range : records_.ranges()) {
    if (!range.IsAcquirable()) continue;
    const std::int64_t first =
        key_order_ ? key_order_->NextUnblocked(range.first, range.last) : range.first;
    if (first <= range.last) return first;
  }
  if (WindowRoom() <= 0) return std::nullopt;
  return end_offset();
}

std::int64_t SharePartition::WantedEnd(std::int64_t next, std::int32_t max_records) const {
  // Records inside the window may be held or finished, and then do not count.
  const std::int64_t window = config_.max_record_locks;
  const std::int64_t in_flight = max_records == 1 ? 0 : end_offset() - next;
  const std::int64_t end = next + std::min(window, in_flight + max_records);
  if (!key_order_ || key_order_->hashed_end() < end_offset() || WindowRoom() > window / 4)
    return end;
  // Behind a busy key, each fetch would read the whole window in order to admit one more record.
  std::int64_t last = -1;
  for (const InFlightRange& range : records_.Overlapping(next, end - 1)) {
    if (!range.IsAcquirable()) continue;
    const auto parts = key_order_->UnblockedParts({range.first, range.last});
    if (!parts.empty()) last = parts.back().last;
  }
  return last < next ? end : std::min(end, last + 1);
}

std::optional<std::int64_t> SharePartition::HashedEnd() const {
  return key_order_.transform(&KeyOrder::hashed_end);
}

void SharePartition::OnFetch(std::string_view member, TimePoint now) {
  if (key_order_) key_shares_.OnFetch(member, now);
}

std::int64_t SharePartition::KeyShareOf(std::string_view member, TimePoint now) const {
  const std::int64_t hashed_end = key_order_->hashed_end();
  std::int64_t unblocked = std::max<std::int64_t>(hashed_end - end_offset(), 0);
  std::int64_t held = 0;
  for (const InFlightRange& range : records_.ranges()) {
    if (range.first >= hashed_end || range.IsFinished()) continue;
    const std::int64_t size = std::min(range.last + 1, hashed_end) - range.first;
    unblocked += size;
    if (range.state == DeliveryState::kAcquired && range.IsOwnedBy(member)) held += size;
  }
  unblocked -= std::ranges::count_if(key_order_->entries(), &KeyOrder::Entry::is_blocked);
  return key_shares_.Limit(member, unblocked, held, now);
}

void SharePartition::AddKeys(const HashedKeys& keys) {
  if (key_order_) key_order_->Add(keys, records_);
}

std::vector<BlockingRecord> SharePartition::BlockingRecords() const {
  std::vector<BlockingRecord> blocking;
  if (!key_order_) return blocking;
  for (const KeyOrder::Entry& entry : key_order_->entries()) {
    if (entry.waiting == 0) continue;
    for (const InFlightRange& range : records_.Overlapping(entry.offset, entry.offset)) {
      blocking.push_back({entry.offset, entry.waiting, range.delivery_count});
      if (range.member != nullptr) blocking.back().member = *range.member;
    }
  }
  return blocking;
}

std::optional<HeldKeys> SharePartition::KeysHeldBy(std::string_view member) const {
  std::optional<HeldKeys> held;
  if (!key_order_) return held;
  for (const KeyOrder::Entry& entry : key_order_->entries()) {
    if (entry.is_blocked) continue;
    for (const InFlightRange& range : records_.Overlapping(entry.offset, entry.offset)) {
      if (range.state != DeliveryState::kAcquired || !range.IsOwnedBy(member)) continue;
      if (!held) held = HeldKeys{TimePoint::min()};
      held->since = std::max<TimePoint>(held->since, range.deadline - config_.lock_duration);
      held->is_blocking = held->is_blocking || entry.waiting > 0;
    }
  }
  return held;
}

std::vector<AcquiredRange> SharePartition::Acquire(const AcquireRequest& request,
                                                   std::int64_t fetch_offset,
                                                   std::span<const ShareLogBatch> batches,
                                                   TimePoint now) {
  OnFetch(request.member, now);
  AcquisitionPlan plan(request, config_.delivery_count_limit,
                       key_order_ ? KeyShareOf(request.member, now) : INT64_MAX);
  std::int64_t room = WindowRoom();
  std::int64_t next = fetch_offset;
  for (const ShareLogBatch& batch : batches) {
    if (plan.IsFull() || (room <= 0 && next >= end_offset())) break;
    ArchiveAvailable(next, batch.aborted ? batch.last : batch.first - 1, now);
    next = std::max(next, batch.last + 1);
    const bool is_new = room > 0 && batch.last >= end_offset();
    if (is_new) {
      room -= batch.last + 1 - end_offset();
      records_.ExtendTo(std::min(batch.last, end_offset() + kAdmittedOffsetsMax - 1));
    }
    if (batch.aborted) continue;
    if (!key_order_) {
      plan.Add(batch, records_, is_new);
      continue;
    }
    for (const ShareLogBatch& part : key_order_->UnblockedParts(batch))
      plan.Add(part, records_, is_new);
  }
  std::vector<AcquiredRange> acquired = std::move(plan).Take();
  if (!acquired.empty()) Lock(request.member, acquired, now);
  if (!acquired.empty() && key_order_) key_shares_.OnAcquired(request.member, now);
  records_.Compact();
  return acquired;
}

void SharePartition::Lock(std::string_view member, std::span<const AcquiredRange> acquired,
                          TimePoint now) {
  const auto owner = std::make_shared<const std::string>(member);
  for (const AcquiredRange& selected : acquired) {
    const std::int64_t size = selected.last - selected.first + 1;
    if (selected.delivery_count > 1) redeliveries_ += size;
    for (InFlightRange& range : records_.Isolate(selected.first, selected.last)) {
      CHECK(range.IsAcquirable()) << "offset " << range.first << " would have two owners";
      range.state = DeliveryState::kAcquired;
      range.member = owner;
      range.deadline = now + config_.lock_duration;
      range.delivery_count = selected.delivery_count;
      range.acquired_together = size;
    }
  }
}

// Ends the lock or the back-off of a range that already has its new state.
void SharePartition::Unlock(InFlightRange& range, TimePoint now) const {
  const bool available = range.state == DeliveryState::kAvailable;
  range.member = nullptr;
  range.delayed = available && config_.backoff.count() > 0;
  range.deadline = TimePoint();
  if (range.delayed) range.deadline = now + RedeliveryBackoff(config_, range.delivery_count);
  if (!available) range.acquired_together = 0;
}

void SharePartition::Skip(std::int64_t first, std::int64_t last, TimePoint now) {
  if (last < start_offset()) return;
  ArchiveAvailable(first, last, now);
  records_.Compact();
}

// The write carries only the start offset and the count: a new leader finds these offsets in the
// log again. With order by key they are stored, since another replica may not have compacted them.
void SharePartition::ArchiveAvailable(std::int64_t first, std::int64_t last, TimePoint now) {
  if (last < first) return;
  records_.ExtendTo(last);
  for (InFlightRange& range : records_.Isolate(first, last)) {
    if (!range.IsAvailable()) continue;
    range.state = DeliveryState::kArchived;
    range.dirty = range.dirty || key_order_.has_value();
    Unlock(range, now);
    ScheduleWrite(key_order_ ? now : now + kWriteDelay);
  }
}

AcknowledgeOutcome SharePartition::Acknowledge(std::string_view member,
                                               std::span<const ShareAcknowledgement> batches,
                                               bool renew_allowed, TimePoint now) {
  if (const std::string_view why = WhyMalformed(batches, renew_allowed); !why.empty()) {
    return {ErrorCode::kInvalidRequest, why};
  }
  // Only batches within the window are expanded, so that it bounds the number of ranges.
  const auto beyond =
      std::ranges::lower_bound(batches, end_offset(), {}, &ShareAcknowledgement::last_offset);
  // A repeated acknowledgement is ignored below the start offset, and also where only a dead letter
  // holds that back.
  const auto open = std::ranges::find_if_not(records_.ranges(), [](const InFlightRange& range) {
    return range.IsFinished() || (range.state == DeliveryState::kArchiving && !range.tentative);
  });
  const bool none_in_flight = open == records_.ranges().end();
  const auto acknowledged =
      AcknowledgedRanges({batches.begin(), beyond}, none_in_flight ? end_offset() : open->first);
  AcknowledgeOutcome outcome = CheckOwnership(member, acknowledged);
  if (outcome.error != ErrorCode::kNone) return outcome;
  if (beyond != batches.end()) {
    return {none_in_flight ? ErrorCode::kInvalidRecordState : ErrorCode::kInvalidRequest,
            "An acknowledged offset has not been acquired."};
  }
  for (const auto& [first, last, type] : acknowledged) {
    for (InFlightRange& range : records_.Isolate(first, last)) {
      range.state = StateAfter(type, range.delivery_count);
      if (type == AcknowledgeType::kRenew) {
        range.deadline = now + config_.lock_duration;
        continue;
      }
      range.rejected = type == AcknowledgeType::kReject;
      range.tentative = true;
      range.dirty = true;
      outcome.needs_write = true;
    }
  }
  if (outcome.needs_write) ScheduleWrite(TimePoint());
  return outcome;
}

AcknowledgeOutcome SharePartition::CheckOwnership(
    std::string_view member, std::span<const AcknowledgedRange> acknowledged) const {
  std::int64_t previous_last = -1;
  for (const auto& [first, last, type] : acknowledged) {
    if (type == AcknowledgeType::kRenew && !config_.renew_enabled) {
      return {ErrorCode::kInvalidRecordState, "The group does not allow renewing locks."};
    }
    if (first == previous_last) {
      return {ErrorCode::kInvalidRecordState, "An offset is acknowledged twice."};
    }
    for (const InFlightRange& range : records_.Overlapping(first, last)) {
      if (range.state == DeliveryState::kAcquired && range.IsOwnedBy(member)) continue;
      return {ErrorCode::kInvalidRecordState,
              "The member does not hold the record's acquisition lock, which may have expired."};
    }
    previous_last = last;
  }
  return {};
}

DeliveryState SharePartition::StateAfter(AcknowledgeType type, std::int16_t delivery_count) const {
  switch (type) {
    case AcknowledgeType::kGap:
      return DeliveryState::kArchived;
    case AcknowledgeType::kAccept:
      return DeliveryState::kAcknowledged;
    case AcknowledgeType::kRenew:
      return DeliveryState::kAcquired;
    case AcknowledgeType::kRelease:
      if (delivery_count < config_.delivery_count_limit) return DeliveryState::kAvailable;
      break;
    case AcknowledgeType::kReject:
      break;
  }
  return DeliveryState::kArchiving;
}

// Tentative ranges get the deadline too, so that they expire at once after a rollback.
void SharePartition::ReleaseMember(std::string_view member, TimePoint now) {
  key_shares_.Remove(member);
  for (InFlightRange& range : records_.ranges()) {
    if (range.IsOwnedBy(member)) range.deadline = now;
  }
  Tick(now);
}

void SharePartition::Tick(TimePoint now) {
  for (InFlightRange& range : records_.ranges()) {
    if (!range.HasDeadline() || range.deadline > now) continue;
    if (range.delayed) {
      range.delayed = false;
      range.deadline = TimePoint();
      continue;
    }
    range.state = StateAfter(AcknowledgeType::kRelease, range.delivery_count);
    range.dirty = true;
    Unlock(range, now);
    ScheduleWrite(now + kWriteDelay);
  }
  records_.Compact();
}

std::optional<SharePartition::TimePoint> SharePartition::NextDeadline() const {
  std::optional<TimePoint> next;
  if (!write_in_progress_) next = write_due_;
  for (const InFlightRange& range : records_.ranges()) {
    if (range.HasDeadline() && (!next || range.deadline < *next)) next = range.deadline;
  }
  return next;
}

void SharePartition::ScheduleWrite(TimePoint due) {
  if (!write_due_ || due < *write_due_) write_due_ = due;
}

void SharePartition::Flush(TimePoint now) {
  if (write_due_) ScheduleWrite(now);
}

// The start offset is the one after this write, so records accepted in order need no batches.
std::optional<ShareState> SharePartition::TakeWrite(TimePoint now) {
  if (write_in_progress_ || !write_due_ || *write_due_ > now) return std::nullopt;
  write_in_progress_ = true;
  write_due_.reset();
  ShareState state = epochs_;
  state.start_offset = start_offset();
  std::int64_t complete = 0;
  for (InFlightRange& range : records_.ranges()) {
    range.writing = std::exchange(range.dirty, false);
    if (range.IsTerminal() && range.first == state.start_offset) {
      state.start_offset = range.last + 1;
      continue;
    }
    if (range.IsTerminal()) complete += range.size();
  }
  state.batches =
      BatchesToWrite(records_.Overlapping(state.start_offset, end_offset()), is_sparse());
  if (key_order_) key_order_->BeginWrite(records_);
  state.delivery_complete_count = static_cast<std::int32_t>(
      std::min<std::int64_t>(complete, std::numeric_limits<std::int32_t>::max()));
  return state;
}

void SharePartition::CompleteWrite(bool success, TimePoint now) {
  CHECK(write_in_progress_);
  write_in_progress_ = false;
  for (InFlightRange& range : records_.ranges()) {
    // A range that has changed since is decided by the next write.
    if (!std::exchange(range.writing, false) || range.dirty) continue;
    range.dirty = !success;
    if (!std::exchange(range.tentative, false)) continue;
    if (success) {
      Unlock(range, now);
    } else {
      range.state = DeliveryState::kAcquired;
      range.rejected = false;
    }
  }
  if (!success) ScheduleWrite(now + kWriteDelay);
  if (success && key_order_) key_order_->OnWritten();
  records_.Compact();
}

std::vector<ArchivingRange> SharePartition::TakeDeadLetters() {
  std::vector<ArchivingRange> letters;
  for (InFlightRange& range : records_.ranges()) {
    if (range.state != DeliveryState::kArchiving || range.dirty || range.writing) continue;
    if (std::exchange(range.dead_lettered, true)) continue;
    letters.push_back({range.first, range.last, range.delivery_count, range.rejected});
  }
  return letters;
}

void SharePartition::CompleteDeadLetters(std::int64_t first, std::int64_t last, TimePoint now) {
  for (InFlightRange& range : records_.Isolate(first, last)) {
    if (!std::exchange(range.dead_lettered, false)) continue;
    range.state = DeliveryState::kArchived;
    range.rejected = false;
    range.dirty = true;
    ScheduleWrite(now + kWriteDelay);
  }
  records_.Compact();
}

}  // namespace gneiss::server
