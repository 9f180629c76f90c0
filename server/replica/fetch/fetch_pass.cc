// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_pass.h"

#include <algorithm>
#include <map>
#include <utility>

#include "engine/api/aborted_in_view.h"
#include "engine/api/joint_append.h"
#include "engine/api/log_gaps.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/process_memory.h"
#include "server/base/error_mapping.h"
#include "server/base/limits.h"
#include "server/replica/partitions/partition_lookup.h"

namespace gneiss::server {

namespace {

std::size_t NotNegative(std::int32_t bytes) { return static_cast<std::size_t>(std::max(bytes, 0)); }

// Of a partition that is known but not served here: its readers stand still until they hear of it.
bool IsUrgent(ErrorCode error) {
  return error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kFencedLeaderEpoch ||
         error == ErrorCode::kUnknownLeaderEpoch || error == ErrorCode::kKafkaStorageError ||
         error == ErrorCode::kInconsistentTopicId;
}

bool MayComeFromNewerLeader(const FetchItem& item, Offset log_end) {
  return item.may_be_stale && !item.may_be_ahead &&
         (item.target->fetch_offset > log_end ||
          item.target->last_fetched_epoch > item.partition->leader_epoch);
}

// A read may stall for long. Records that were deleted meanwhile look like a gap. After a
// truncation the view may have other records than the checked ones, or lack its abort markers.
bool HasChangedUnderRead(const FetchItem& item, const engine::LogOffsets& before,
                         bool lists_aborted) {
  const engine::LogOffsets now = item.partition->log->offsets();
  if (now.reloads != before.reloads || now.log_start > item.target->fetch_offset) return true;
  return lists_aborted && engine::WereRecordsRemoved(item.target->fetch_offset, before, now);
}

// Whether a follower has only records that this log has deleted, together with their leader epoch.
// They may have diverged, so its position counts only when it has deleted them too.
bool CannotCompare(const FetchItem& item, Offset log_start) {
  const FetchTarget& target = *item.target;
  return target.fetch_offset == log_start && target.log_start >= Offset(0) &&
         target.log_start < log_start && target.last_fetched_epoch != kNoLeaderEpoch &&
         target.last_fetched_epoch < item.partition->log->EpochAt(log_start);
}

// One for each item; without a partition any.
std::vector<Offset> StableAtOnce(std::span<const FetchItem> items) {
  std::vector<const engine::PartitionLog*> logs;
  logs.reserve(items.size());
  for (const FetchItem& item : items) {
    if (item.partition != nullptr) logs.push_back(item.partition->log.get());
  }
  const std::vector<engine::LogOffsets> offsets = engine::OffsetsAtOnce(logs);
  std::vector<Offset> stable;
  stable.reserve(items.size());
  auto next = offsets.begin();
  for (const FetchItem& item : items) {
    stable.push_back(item.partition != nullptr ? (next++)->last_stable : kNoOffset);
  }
  return stable;
}

}  // namespace

Offset BaseOffsetOf(const SharedBytes& batch) {
  return Offset(LoadBigEndian<std::int64_t>(batch.data()));
}

Offset OffsetBehind(const SharedBytes& batch) {
  constexpr std::size_t kLastOffsetDeltaPosition = 23;
  return BaseOffsetOf(batch) +
         LoadBigEndian<std::int32_t>(batch.data() + kLastOffsetDeltaPosition) + 1;
}

LeaderEpoch LeaderEpochOf(const SharedBytes& batch) {
  constexpr std::size_t kLeaderEpochPosition = 12;
  return LeaderEpoch(LoadBigEndian<std::int32_t>(batch.data() + kLeaderEpochPosition));
}

FetchPass::FetchPass(std::span<const FetchItem> items, FetchLimits limits)
    : items_(items), limits_(limits), answers_(items.size()) {
  if (limits.bound == FetchBound::kLastStableOffset && items.size() > 1) {
    stable_ = StableAtOnce(items);
  }
}

FetchPass::Progress FetchPass::Run() {
  while (next_ < items_.size()) {
    const Outcome outcome = ReadOne(items_[next_], answers_[next_]);
    answers_[next_].awaits_disk = outcome == Outcome::kWouldBlock && skips_missing_;
    leaves_out_records_ |= answers_[next_].awaits_disk;
    if (outcome == Outcome::kRead || answers_[next_].awaits_disk) {
      // The records and the high watermark that were read may be those of the next leader.
      if (limits_.follower >= BrokerId(0) && answers_[next_].error == ErrorCode::kNone &&
          HasLeadershipEnded(items_[next_].partition->replicas)) {
        answers_[next_] = FetchedPartition();
        Refuse(ErrorCode::kNotLeaderOrFollower, answers_[next_]);
      }
      ++next_;
      continue;
    }
    answers_[next_] = FetchedPartition();  // it is read again from the start
    if (outcome == Outcome::kWouldBlock) return Progress::kNeedsThread;
  }
  return Progress::kDone;
}

FetchPass::Outcome FetchPass::ReadOne(const FetchItem& item, FetchedPartition& answer) {
  if (item.error != ErrorCode::kNone) {
    answer.error = item.error;
    answer.aborted.emplace();  // as Kafka answers what it did not try to read
    must_answer_ |= IsUrgent(item.error);
    return Outcome::kRead;
  }
  const LeaderEpoch asked = std::max(item.target->current_leader_epoch, kNoLeaderEpoch);
  if (const ErrorCode error = CheckLeaderEpoch(*item.partition, asked); error != ErrorCode::kNone) {
    Refuse(error, answer);
    return Outcome::kRead;
  }
  // Taken before the read: what the answer says of the ends is never more than it could read.
  engine::LogOffsets offsets = OffsetsOf(item);
  if (MayComeFromNewerLeader(item, offsets.log_end)) {
    // OFFSET_OUT_OF_RANGE would reset the consumer. The response waits, or it would retry at once.
    answer.error = ErrorCode::kNotLeaderOrFollower;
    return Outcome::kRead;
  }
  // It would truncate what this log is about to have, and a delayed fetch would count for that.
  if (limits_.follower >= BrokerId(0) && offsets.has_earlier_writes &&
      item.target->fetch_offset > offsets.log_end) {
    Refuse(ErrorCode::kNotLeaderOrFollower, answer);
    return Outcome::kRead;
  }
  // The leader epochs of a copy say nothing about upstream's log.
  const bool has_epochs = !item.may_be_ahead || limits_.bound == FetchBound::kLogEnd;
  const LeaderEpoch last = item.target->last_fetched_epoch;
  if (has_epochs && last >= LeaderEpoch(0)) {
    const std::optional<engine::EpochEnd> end = EndOfLastEpoch(item);
    if (!end) {
      SetOffsets(offsets, answer);
      return Outcome::kWouldBlock;
    }
    if (!CheckEpochs(item, *end, offsets, answer)) return Outcome::kRead;
  }
  const Offset from = item.target->fetch_offset;
  const bool is_beyond_end = from > offsets.log_end && !item.may_be_ahead;
  if (!answer.diverging_epoch && (from < offsets.log_start || is_beyond_end)) {
    Refuse(ErrorCode::kOffsetOutOfRange, answer);
    return Outcome::kRead;
  }
  if (limits_.follower >= BrokerId(0) && !answer.diverging_epoch &&
      from < std::min(offsets.local_start, offsets.tiered_end) &&
      !item.partition->config->remote_detached) {
    item.partition->log->HoldLocalStart();
    Refuse(ErrorCode::kOffsetMovedToTieredStorage, answer);
    answer.high_watermark = offsets.high_watermark;
    answer.log_start_offset = offsets.log_start;
    return Outcome::kRead;
  }
  // A log that has parted from ours says nothing of how much of ours is there.
  if (limits_.replica != nullptr && !answer.diverging_epoch &&
      !CannotCompare(item, offsets.log_start)) {
    if (const ErrorCode error = TellProgress(item); error != ErrorCode::kNone) {
      Refuse(error, answer);
      return Outcome::kRead;
    }
    offsets = OffsetsOf(item);  // the replica hears at once of what has become safe by this
  }
  SetOffsets(offsets, answer);
  if (item.preferred_replica >= BrokerId(0)) {
    answer.preferred_replica = item.preferred_replica;
    must_answer_ = true;
    return Outcome::kRead;
  }
  if (answer.diverging_epoch || from >= UpperBound(offsets)) return Outcome::kRead;
  const bool may_pause = limits_.follower >= BrokerId(0) && item.partition->replicas != nullptr;
  const Outcome outcome =
      may_pause ? ReadForFollower(item, offsets, answer) : ReadBatches(item, offsets, answer);
  leaves_out_records_ |=
      outcome == Outcome::kRead && answer.error == ErrorCode::kNone && answer.view.bytes == 0;
  return outcome;
}

void FetchPass::SetOffsets(const engine::LogOffsets& offsets, FetchedPartition& answer) const {
  answer.high_watermark = offsets.high_watermark;
  answer.last_stable_offset = offsets.last_stable;
  answer.log_start_offset = offsets.log_start;
  if (limits_.bound == FetchBound::kLastStableOffset) answer.aborted.emplace();
}

std::optional<engine::EpochEnd> FetchPass::EndOfLastEpoch(const FetchItem& item) const {
  const engine::PartitionLog& log = *item.partition->log;
  const LeaderEpoch last = item.target->last_fetched_epoch;
  if (limits_.bound == FetchBound::kLogEnd) return log.EndOffsetForEpoch(last);
  const auto end = engine::EndOfEpochForConsumer(log, last, engine::ReadTier::kMemory);
  return end || cold_ == nullptr ? end : cold_->EndOfEpoch(log, item.target->fetch_offset, last);
}

FetchPass::Outcome FetchPass::ReadForFollower(const FetchItem& item,
                                              const engine::LogOffsets& offsets,
                                              FetchedPartition& answer) {
  const ReplicaSet& replicas = *item.partition->replicas;
  const TimePoint now = limits_.clock->Now();
  answer.pause = replicas.PauseOf(limits_.follower, now);
  if (answer.pause.count() > 0) return Outcome::kRead;
  const Outcome outcome = ReadBatches(item, offsets, answer);
  if (outcome == Outcome::kRead) replicas.CountSent(answer.view.bytes, now);
  if (item.partition->config->cleanup_compact) engine::RemoveGapBatches(answer.view);
  return outcome;
}

engine::LogOffsets FetchPass::OffsetsOf(const FetchItem& item) const {
  engine::LogOffsets offsets = item.partition->log->offsets();
  if (limits_.follower >= BrokerId(0)) offsets.log_end = offsets.written_end();
  if (!stable_.empty()) {
    const Offset stable = stable_[static_cast<std::size_t>(&item - items_.data())];
    // The log start may have passed it meanwhile.
    offsets.last_stable = std::max(std::min(offsets.last_stable, stable), offsets.log_start);
  }
  return offsets;
}

Offset FetchPass::UpperBound(const engine::LogOffsets& offsets) const {
  switch (limits_.bound) {
    case FetchBound::kHighWatermark:
      return offsets.high_watermark;
    case FetchBound::kLastStableOffset:
      return offsets.last_stable;
    case FetchBound::kLogEnd:
      return offsets.log_end;
  }
  return offsets.high_watermark;
}

ErrorCode FetchPass::TellProgress(const FetchItem& item) const {
  const FetchTarget& target = *item.target;
  // What it has in an epoch that it does not name may be of another log.
  const bool names_epoch = target.current_leader_epoch != kNoLeaderEpoch;
  if (!names_epoch) return ErrorCode::kNotLeaderOrFollower;
  const std::shared_ptr<ReplicaSet>& replicas = item.partition->replicas;
  if (replicas == nullptr) return ErrorCode::kUnknownLeaderEpoch;  // not assigned, or not yet
  return replicas->OnFetch(*limits_.replica,
                           {.end = target.fetch_offset, .log_start = target.log_start},
                           limits_.clock->Now());
}

// KIP-595: a reader that knows the epoch of the record before its offset learns here that its log
// went another way. False: the answer is refused.
bool FetchPass::CheckEpochs(const FetchItem& item, const engine::EpochEnd& end,
                            const engine::LogOffsets& offsets, FetchedPartition& answer) {
  const LeaderEpoch last_fetched = item.target->last_fetched_epoch;
  if (end.leader_epoch == kNoLeaderEpoch || end.end_offset == kNoOffset ||
      item.target->fetch_offset < offsets.log_start) {
    Refuse(ErrorCode::kOffsetOutOfRange, answer);
    return false;
  }
  if (end.leader_epoch < last_fetched || end.end_offset < item.target->fetch_offset) {
    answer.diverging_epoch = end;
    must_answer_ = true;
  }
  return true;
}

// A view pins an iterator, an open file and its index, until a reader that may be slow has it all.
std::size_t FetchPass::ViewsMax() {
  constexpr std::size_t kViewsLeast = 32;
  constexpr std::size_t kHeadroomPerView = std::size_t{128} << 10;  // for eight such answers
  return std::clamp(ProcessMemory::Own().Headroom() / kHeadroomPerView, kViewsLeast,
                    limits::kFetchViewsMax);
}

ColdRead FetchPass::PlanRead(const FetchItem& item, const engine::LogOffsets& offsets) const {
  std::size_t wanted = std::min(NotNegative(item.target->partition_max_bytes), bytes_left());
  if (limits_.follower >= BrokerId(0)) {
    // A Java follower appends a response to one segment, and refuses a larger one.
    wanted = std::min(wanted, NotNegative(item.partition->config->segment_bytes));
  }
  return {.log = item.partition->log,
          .from = item.target->fetch_offset,
          .limits = {.bytes_max = wanted,
                     .upper_bound = UpperBound(offsets),
                     .at_least_one_batch = bytes_ == 0,
                     .is_for_follower = limits_.follower >= BrokerId(0)},
          .before = offsets};
}

std::vector<ColdRead> FetchPass::Missing() const {
  std::vector<ColdRead> reads;
  std::map<int, std::size_t> by_log_dir;
  const std::size_t most =
      cold_ == nullptr ? views_max_ : std::min(views_max_, cold_->ReadsToFill(bytes_left()));
  reads.reserve(std::min(most, items_.size() - next_));
  for (const FetchItem& item : items_.subspan(next_)) {
    if (item.error != ErrorCode::kNone) continue;
    const int log_dir = item.partition->log->log_dir_index();
    std::size_t& planned = by_log_dir[log_dir];
    if (planned == most) continue;
    ColdRead read = PlanRead(item, OffsetsOf(item));
    const bool needs_epoch = !item.may_be_ahead &&
                             item.target->last_fetched_epoch >= LeaderEpoch(0) &&
                             limits_.bound != FetchBound::kLogEnd && !EndOfLastEpoch(item);
    if (needs_epoch) read.last_epoch = item.target->last_fetched_epoch;
    const auto& replicas = item.partition->replicas;
    const bool is_throttled = limits_.follower >= BrokerId(0) && replicas != nullptr &&
                              replicas->PauseOf(limits_.follower, limits_.clock->Now()).count() > 0;
    const bool has_records = read.from < read.limits.upper_bound && !is_throttled &&
                             item.preferred_replica < BrokerId(0);
    if (!reads.empty() && !needs_epoch && !has_records) continue;
    read.log_dir = log_dir;
    reads.push_back(std::move(read));
    ++planned;
  }
  return reads;
}

// False: it needs a thread. It lowers the limits of `read` if the event loop has cut it short.
bool FetchPass::TakeOrRead(ColdRead& read) {
  if (auto taken =
          cold_ != nullptr ? cold_->Take(*read.log, read.from, read.limits) : std::nullopt) {
    taken->limits = read.limits;
    read = std::move(*taken);
    return true;
  }
  if (needs_thread_ || loop_bytes_left_ == 0) return false;
  const std::size_t wanted = read.limits.bytes_max;
  read.limits.tier = engine::ReadTier::kMemory;
  read.limits.bytes_max = std::min(wanted, loop_bytes_left_);
  read.Perform(limits_.account);
  if (!read.view) return read.view.error().code != Errc::kWouldBlock;
  loop_bytes_left_ -= std::min(loop_bytes_left_, read.view->bytes);
  return read.view->bytes > 0 || read.lacks_memory || read.limits.bytes_max == wanted;
}

FetchPass::Outcome FetchPass::ReadBatches(const FetchItem& item, const engine::LogOffsets& offsets,
                                          FetchedPartition& answer) {
  if (is_full_) return Outcome::kRead;
  const std::size_t left = bytes_left();
  ColdRead result = PlanRead(item, offsets);
  const engine::ReadLimits& read = result.limits;
  const std::size_t wanted = read.bytes_max;
  // The first partition with records always gives a batch, however small the limits are.
  if (wanted == 0 && bytes_ > 0) return Outcome::kRead;
  if (views_ == views_max_) {
    must_answer_ = true;  // waiting for min_bytes would add nothing to it
    return Outcome::kRead;
  }
  if (!TakeOrRead(result)) {
    if (limits_.account == nullptr || !limits_.account->must_wait()) return Outcome::kWouldBlock;
    awaits_memory_ = true;
    return Outcome::kRead;
  }
  if (result.lacks_memory && bytes_ + result.view->bytes == 0) {
    awaits_memory_ = true;
    return Outcome::kRead;
  }
  Result<engine::ReadView>& view = result.view;
  // An error of an earlier request's read may be about another log.
  if (!view && result.before.reloads != offsets.reloads) return Outcome::kOutdated;
  if (!view) {
    answer.awaits_download = view.error().code == Errc::kRemotePending;
    if (answer.awaits_download) return Outcome::kRead;
    answer = FetchedPartition();
    // Another replica will repair it or lead, and consumers do not retry after CORRUPT_MESSAGE.
    const bool is_replicated = item.partition->is_replicated();
    const Errc code = view.error().code;
    Refuse(ToKafka(code == Errc::kCorrupt && is_replicated ? Errc::kStorage : code), answer);
    return Outcome::kRead;
  }
  answer.view = std::move(*view);
  const engine::BatchList& batches = answer.view.batches;
  const bool needs_aborted = answer.aborted && !batches.empty();
  const bool lists_aborted = needs_aborted && !answer.view.aborted;
  if (needs_aborted) {
    auto aborted =
        engine::AbortedInView(*item.partition->log, item.target->fetch_offset, answer.view);
    if (!aborted) {
      answer = FetchedPartition();
      Refuse(ToKafka(Errc::kStorage), answer);
      return Outcome::kRead;
    }
    answer.aborted = std::move(*aborted);
    result.end = OffsetBehind(batches.back());
  }
  if (HasChangedUnderRead(item, result.before, lists_aborted)) return Outcome::kOutdated;
  bytes_ += answer.view.bytes;
  if (!batches.empty()) ++views_;
  const bool has_more = batches.empty() ? !read.at_least_one_batch : result.end < read.upper_bound;
  answer.readable_bytes = has_more ? std::max(answer.view.bytes, wanted) : answer.view.bytes;
  // Kafka fills the rest with a part of the next batch. Looking for a batch that fits instead would
  // cost a read of every other partition.
  is_full_ = result.lacks_memory || (has_more && !batches.empty() && read.bytes_max == left);
  must_answer_ |= result.lacks_memory;
  needs_thread_ |= has_more && read.bytes_max < wanted;
  readable_bytes_ += answer.readable_bytes;
  return Outcome::kRead;
}

void FetchPass::Refuse(ErrorCode error, FetchedPartition& answer) {
  answer.error = error;
  must_answer_ = true;
}

}  // namespace gneiss::server
