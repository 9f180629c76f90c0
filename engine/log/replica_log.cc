// SPDX-License-Identifier: Apache-2.0
#include "engine/log/replica_log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/base/fault_point.h"
#include "engine/format/damage_format.h"
#include "engine/log/earlier_epochs.h"

namespace gneiss::engine {
namespace {

// Marks the watches of the log end among all.
constexpr PartitionLog::WatchId kLogEndWatch = PartitionLog::WatchId{1} << 63;

}  // namespace

ReplicaLog::ReplicaLog(Options options, const LogConfig& config)
    : options_(std::move(options)),
      ref_{options_.topic_id, options_.tp.partition},
      config_(config),
      replication_(options_.replication),
      producers_checked_(options_.clock->WallMs()) {}

// ---- The stored state ----

void ReplicaLog::Restore(PartitionState stored) {
  stored.transactions().KeepUnreplicated(state_.transactions(), stored.found_end());
  state_ = std::move(stored);
  ++reloads_;
  ForgetEarlierTier();
  if (replication_ == Replication::kReplicated || config_.is_mirrored) state_.EndWhereFound();
  // An epoch without records is in memory only, unless it was stored with a new log start offset.
  follows_ ? state_.ForgetEmptyEpochs() : state_.BeginEpoch(role_epoch_);
  log_end_ = state_.next_offset();
  unsynced_end_ = Offset(0);
  ArrivalTimes& arrivals = state_.arrivals();
  if (arrivals.end() > log_end_) {  // other records will get these offsets
    arrivals.TruncateFrom(log_end_);
    if (CheckThere()) EnqueueUnawaited({state_.ArrivalsFact()});
  }
  const TimestampMs now = options_.clock->WallMs();
  arrivals.Add(log_end_, {.time = now, .lag_ms = Arrival::kUnknownLag}, now);
  synced_end_ = std::min(synced_end_, state_.found_end());
  loaded_end_ = std::min(loaded_end_, log_end_);
  earlier_appends_end_ = Offset(0);
  // A damaged disk may have lost either end of the log.
  high_watermark_ = std::clamp(high_watermark_, state_.log_start(), log_end_);
  if (replication_ == Replication::kReplicated && role_epoch_ == kNoLeaderEpoch) {
    replicated_to_ = KnownHighWatermark();
  }
  RaiseHighWatermark();
}

// What lies below it readers get at once, also while too few other copies are there to go on. If
// the log was cut since it may be that of records that are gone.
Offset ReplicaLog::KnownHighWatermark() const {
  const Offset known = std::max(
      state_.known_high_watermark(),
      state_.tier() ? std::max(state_.tier()->end, state_.log_start()) : state_.log_start());
  if (state_.cut() && options_.ended_at <= state_.cut()->ended_at) return known;
  return std::max(known, options_.high_watermark);
}

// If the write is lost, the next read of the state comes here again.
void ReplicaLog::ForgetEarlierTier() {
  if (!state_.tier() || state_.tier()->epoch >= config_.tier_epoch || !CheckThere()) return;
  EnqueueUnawaited(state_.SetTier(std::nullopt));
}

Status ReplicaLog::Resume() {
  GNEISS_RETURN_IF_ERROR(Reload());
  if (!follows_ && role_epoch_ != kNoLeaderEpoch) KeepHole();
  if (health_.marks != 0) EnqueueUnawaited({MarksFact()});
  return {};
}

// What a failed write has left may be there after all.
void ReplicaLog::PublishOffsets() {
  LogOffsets now;
  {
    const MutexLock lock(mutex_);
    now = OffsetsLocked();
  }
  watchers_.Raise(now.high_watermark);
  end_watchers_.Raise(now.log_end);
}

format::StateFact ReplicaLog::CheckpointFact() const {
  return {format::CheckpointKey(ref_),
          format::EncodeCheckpoint({.log_end = log_end_, .high_watermark = high_watermark_})};
}

Status ReplicaLog::EnqueueAwaited(Commit commit, Completion& done) {
  GNEISS_RETURN_IF_ERROR(CheckThere());
  GNEISS_ASSIGN_OR_RETURN(commit.admission, Admit(0, Headroom::kNone));
  commit.done = std::move(done);
  Enqueue(std::move(commit));
  return {};
}

void ReplicaLog::EnqueueUnawaited(StateFacts facts) {
  Commit commit;
  commit.facts = std::move(facts);
  commit.admission = AdmitAlways();
  commit.done = [](const Status&) {};
  Enqueue(std::move(commit));
}

Status ReplicaLog::CheckOpen() const {
  GNEISS_RETURN_IF_ERROR(CheckThere());
  if (!is_being_cut_ && state_.left_in_files() != format::LeftInFiles::kDeletedRange) return {};
  return Fail(Errc::kStorage, "the log is being truncated");
}

// ---- Offsets, epochs and transactions ----

LogOffsets ReplicaLog::offsets() const {
  MutexLock lock(mutex_);
  LogOffsets offsets = OffsetsLocked();
  if (const auto& tier = state_.tier()) {
    offsets.log_start = tier->log_start.offset;
    offsets.tiered_end = tier->end;
  }
  // A follower vouches for all up to its end, and asks for what comes behind.
  if (const std::optional<Offset> hole = state_.hole(); hole && follows_) {
    for (Offset* const end : {&offsets.last_stable, &offsets.high_watermark, &offsets.log_end}) {
      *end = std::min(*end, *hole);
    }
  }
  return offsets;
}

LogOffsets ReplicaLog::OffsetsLocked() const {
  return {.log_start = state_.log_start(),
          .last_stable = std::max(last_stable_, state_.log_start()),
          .high_watermark = high_watermark_,
          .log_end = log_end_,
          .clean_end = state_.first_dirty(),
          .rewind_id = rewind_id_,
          .has_earlier_writes = HasEarlierAppends() || (follows_ && pending_cut_),
          .reloads = reloads_,
          .unsynced_end = follows_ ? Offset(0) : unsynced_end_};
}

LeaderEpoch ReplicaLog::leader_epoch() const {
  MutexLock lock(mutex_);
  return state_.epochs().latest();
}

EpochEnd ReplicaLog::EndOffsetForEpoch(LeaderEpoch epoch) const {
  MutexLock lock(mutex_);
  const auto& earlier = state_.earlier_epochs();
  if (earlier && epoch > state_.epochs().latest() && epoch <= earlier->last) {
    return {LeaderEpoch(0), earlier->end};
  }
  return state_.epochs().EndOf(epoch, OffsetsLocked().written_end());
}

format::EarlierEpochs ReplicaLog::earlier_epochs() const {
  MutexLock lock(mutex_);
  return state_.earlier_epochs().value_or(format::EarlierEpochs());
}

LeaderEpoch ReplicaLog::EpochAt(Offset offset) const {
  MutexLock lock(mutex_);
  return state_.epochs().At(offset);
}

std::vector<AbortedTransaction> ReplicaLog::AbortedTransactions(Offset from, Offset to) const {
  std::vector<AbortedTransaction> aborted;
  MutexLock lock(mutex_);
  const auto earlier = state_.earlier_epochs().value_or(format::EarlierEpochs());
  for (const format::AbortedTxn& txn : state_.transactions().AbortedIn(from, to)) {
    aborted.push_back({ServedProducerId(earlier, txn.producer_id, txn.first_offset),
                       txn.first_offset, txn.last_offset});
  }
  return aborted;
}

void ReplicaLog::MoveLogStart(const Move& move,
                              std::move_only_function<void(Result<Offset>)> done) {
  std::optional<Result<Offset>> answer = [&]() -> std::optional<Result<Offset>> {
    MutexLock lock(mutex_);
    if (Status open = CheckOpen(); !open) return std::unexpected(std::move(open.error()));
    if (move.to > high_watermark_) return Fail(Errc::kOutOfRange, "above the high watermark");
    if (move.is_local && (!state_.tier() || move.to > state_.tier()->end))
      return Fail(Errc::kOutOfRange, "above the tiered end");
    Result<Admission> admission = Admit(0, Headroom::kNone);
    if (!admission) return std::unexpected(std::move(admission.error()));

    Commit commit;
    commit.admission = *admission;
    commit.sync = true;  // a filter may act on it only when it cannot be lost
    // A transaction marker that a power cut took from below the log start is not fetched again.
    commit.syncs_segments = config_.is_mirrored;
    // One that moves nothing waits for its fsync as well: the log start in memory may be ahead of
    // the disk.
    commit.facts = ApplyMove(move);
    commit.done = [self = shared_from_this(), local = state_.log_start(),
                   to = move.is_local ? state_.log_start() : state_.visible_start().offset,
                   done = std::move(done)](const Status& status) mutable {
      if (status) {
        GNEISS_FAULT_POINT("log_start.before_filter");
        self->LetGoBelow(local);
        done(to);
      } else {
        done(std::unexpected(status.error()));
      }
    };
    Enqueue(std::move(commit));
    return std::nullopt;
  }();
  if (answer) done(std::move(*answer));
}

StateFacts ReplicaLog::ApplyMove(const Move& move) {
  const format::LogStart to{move.to, move.reason, options_.clock->WallMs()};
  StateFacts facts;
  if (state_.tier() && !move.is_local && move.to > state_.visible_start().offset)
    facts = state_.SetTier(
        format::Tier{to, std::max(state_.tier()->end, move.to), state_.tier()->epoch});
  if (move.to <= state_.log_start()) return facts;
  const bool known = move.from == state_.log_start() && move.bytes >= 0;
  size_.Shrink(known ? std::optional(move.bytes) : std::nullopt);
  std::ranges::move(state_.AdvanceLogStart(to), std::back_inserter(facts));
  return facts;
}

// ---- Health ----

ReplicaHealth ReplicaLog::health() const {
  const bool is_unreadable = !read_failures_.offsets().empty();
  const MutexLock lock(mutex_);
  ReplicaHealth health = health_;
  health.is_unreadable = is_unreadable;
  health.has_hole = state_.hole().has_value();
  health.has_unconfirmed_tail = high_watermark_ < loaded_end_;
  return health;
}

void ReplicaLog::SetMark(ReplicaMark mark, bool is_set,
                         std::move_only_function<void(Status)> done) {
  Completion stored = std::move(done);
  Status queued;
  {
    const MutexLock lock(mutex_);
    auto bits = std::to_underlying(mark);
    if (mark == ReplicaMark::kFoundWrong && !is_set)
      bits |= std::to_underlying(ReplicaMark::kProvenWrong);
    health_.marks =
        static_cast<std::uint8_t>(is_set ? health_.marks | bits : health_.marks & ~bits);
    // An empty log has no column family, with which the entry would be deleted.
    if (mark != ReplicaMark::kNeedsReplacement && log_end_ > Offset(0)) {
      Commit commit;
      commit.facts = {MarksFact()};
      commit.sync = true;
      queued = EnqueueAwaited(std::move(commit), stored);
      if (queued) return;
    }
  }
  stored(queued);
}

format::StateFact ReplicaLog::MarksFact() const {
  const auto marks = static_cast<std::uint8_t>(health_.marks &
                                               ~std::to_underlying(ReplicaMark::kNeedsReplacement));
  return {format::ReplicaMarksKey(ref_),
          marks != 0 ? std::optional(format::EncodeReplicaMarks(marks)) : std::nullopt};
}

// ---- Watches ----

PartitionLog::WatchId ReplicaLog::WatchHighWatermark(Offset beyond,
                                                     std::move_only_function<void()> wake) {
  return watchers_.Add(beyond, std::move(wake));
}

PartitionLog::WatchId ReplicaLog::WatchLogEnd(Offset beyond, std::move_only_function<void()> wake) {
  const WatchId id = end_watchers_.Add(beyond, std::move(wake));
  return id == 0 ? 0 : id | kLogEndWatch;
}

void ReplicaLog::Unwatch(WatchId id) {
  if ((id & kLogEndWatch) != 0) {
    end_watchers_.Remove(id & ~kLogEndWatch);
  } else {
    watchers_.Remove(id);
  }
}

void ReplicaLog::EndWaits(const Status& why) {
  std::vector<ReplicaWaits::Wait> waits;
  {
    const MutexLock lock(mutex_);
    waits = waits_.TakeAll();
  }
  watchers_.Close();
  end_watchers_.Close();
  FailWaits(std::move(waits), why);
}

}  // namespace gneiss::engine
