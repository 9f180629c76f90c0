// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_pass.h"

#include <algorithm>
#include <utility>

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
// Aborted transactions are forgotten with their records, which would then pass for committed.
bool HasChangedUnderRead(const FetchItem& item, const engine::LogOffsets& before,
                         bool lists_aborted) {
  const engine::LogOffsets now = item.partition->log->offsets();
  if (now.reloads != before.reloads || now.log_start > item.target->fetch_offset) return true;
  return lists_aborted &&
         (now.local_start > item.target->fetch_offset || now.clean_end != before.clean_end);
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

FetchPass::Progress FetchPass::Run(engine::ReadTier tier) {
  while (next_ < items_.size()) {
    const Outcome outcome = ReadOne(items_[next_], tier, answers_[next_]);
    if (outcome == Outcome::kRead) {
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

FetchPass::Outcome FetchPass::ReadOne(const FetchItem& item, engine::ReadTier tier,
                                      FetchedPartition& answer) {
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
    const engine::PartitionLog& log = *item.partition->log;
    const std::optional<engine::EpochEnd> end =
        limits_.bound == FetchBound::kLogEnd ? log.EndOffsetForEpoch(last)
                                             : engine::EndOfEpochForConsumer(log, last, tier);
    if (!end) return Outcome::kWouldBlock;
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
  answer.high_watermark = offsets.high_watermark;
  answer.last_stable_offset = offsets.last_stable;
  answer.log_start_offset = offsets.log_start;
  if (limits_.bound == FetchBound::kLastStableOffset) answer.aborted.emplace();
  if (item.preferred_replica >= BrokerId(0)) {
    answer.preferred_replica = item.preferred_replica;
    must_answer_ = true;
    return Outcome::kRead;
  }
  if (answer.diverging_epoch || from >= UpperBound(offsets)) return Outcome::kRead;
  const bool may_pause = limits_.follower >= BrokerId(0) && item.partition->replicas != nullptr;
  return may_pause ? ReadForFollower(item, tier, offsets, answer)
                   : ReadBatches(item, tier, offsets, answer);
}

FetchPass::Outcome FetchPass::ReadForFollower(const FetchItem& item, engine::ReadTier tier,
                                              const engine::LogOffsets& offsets,
                                              FetchedPartition& answer) {
  const ReplicaSet& replicas = *item.partition->replicas;
  const TimePoint now = limits_.clock->Now();
  answer.pause = replicas.PauseOf(limits_.follower, now);
  if (answer.pause.count() > 0) return Outcome::kRead;
  const Outcome outcome = ReadBatches(item, tier, offsets, answer);
  if (outcome == Outcome::kRead) replicas.CountSent(answer.view.bytes, now);
  if (item.partition->config->cleanup_compact) engine::RemoveGapBatches(answer.view);
  return outcome;
}

engine::LogOffsets FetchPass::OffsetsOf(const FetchItem& item) const {
  engine::LogOffsets offsets = item.partition->log->offsets();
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

FetchPass::Outcome FetchPass::ReadBatches(const FetchItem& item, engine::ReadTier tier,
                                          const engine::LogOffsets& offsets,
                                          FetchedPartition& answer) {
  const std::size_t left = limits_.bytes_max - std::min(bytes_, limits_.bytes_max);
  std::size_t wanted = std::min(NotNegative(item.target->partition_max_bytes), left);
  if (limits_.follower >= BrokerId(0)) {
    // A Java follower appends a response to one segment, and refuses a larger one.
    wanted = std::min(wanted, NotNegative(item.partition->config->segment_bytes));
  }
  // The first partition with records always gives a batch, however small the limits are.
  if (is_full_ || (wanted == 0 && bytes_ > 0)) return Outcome::kRead;
  if (views_ == views_max_) {
    must_answer_ = true;  // waiting for min_bytes would add nothing to it
    return Outcome::kRead;
  }
  const Offset upper_bound = UpperBound(offsets);
  engine::ReadLimits read{.bytes_max = wanted,
                          .upper_bound = upper_bound,
                          .at_least_one_batch = bytes_ == 0,
                          .tier = tier};
  if (tier == engine::ReadTier::kMemory) {
    if (needs_thread_ || bytes_ >= limits::kFetchBytesOnLoopMax) return Outcome::kWouldBlock;
    read.bytes_max = std::min(wanted, limits::kFetchBytesOnLoopMax - bytes_);
  }
  Result<engine::ReadView> view = item.partition->log->Read(item.target->fetch_offset, read);
  if (view && view->batches.empty() && read.at_least_one_batch &&
      upper_bound < offsets.high_watermark)
    view = engine::ReadGap(*item.partition->log, item.target->fetch_offset, read);
  if (!view) {
    if (view.error().code == Errc::kWouldBlock) return Outcome::kWouldBlock;
    answer.awaits_download = view.error().code == Errc::kRemotePending;
    if (answer.awaits_download) return Outcome::kRead;
    answer = FetchedPartition();
    // Another replica will repair it or lead, and consumers do not retry after CORRUPT_MESSAGE.
    const bool is_replicated = item.partition->is_replicated();
    const Errc code = view.error().code;
    Refuse(ToKafka(code == Errc::kCorrupt && is_replicated ? Errc::kStorage : code), answer);
    return Outcome::kRead;
  }
  if (view->batches.empty() && read.bytes_max < wanted) return Outcome::kWouldBlock;
  is_full_ = !ChargeView(limits_.account, *item.partition->log, bytes_ == 0, *view);
  answer.view = std::move(*view);
  const engine::BatchList& batches = answer.view.batches;
  const bool needs_aborted = answer.aborted && !batches.empty();
  const bool lists_aborted = needs_aborted && !answer.view.aborted;
  if (lists_aborted) {
    answer.aborted = item.partition->log->AbortedTransactions(item.target->fetch_offset,
                                                              OffsetBehind(batches.back()));
  } else if (needs_aborted) {
    answer.aborted = std::move(answer.view.aborted);
  }
  if (HasChangedUnderRead(item, offsets, lists_aborted)) return Outcome::kOutdated;
  bytes_ += answer.view.bytes;
  if (!batches.empty()) ++views_;
  const bool has_more =
      batches.empty() ? !read.at_least_one_batch : OffsetBehind(batches.back()) < upper_bound;
  answer.readable_bytes = has_more ? std::max(answer.view.bytes, wanted) : answer.view.bytes;
  // Kafka fills the rest with a part of the next batch. Looking for a batch that fits instead would
  // cost a read of every other partition.
  is_full_ |= has_more && !batches.empty() && read.bytes_max == left;
  needs_thread_ = has_more && read.bytes_max < wanted;
  readable_bytes_ += answer.readable_bytes;
  return Outcome::kRead;
}

void FetchPass::Refuse(ErrorCode error, FetchedPartition& answer) {
  answer.error = error;
  must_answer_ = true;
}

}  // namespace gneiss::server
