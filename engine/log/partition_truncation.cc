// SPDX-License-Identifier: Apache-2.0
// What ReplicaLog decides in a truncation. Truncation does the I/O between these steps.
#include <algorithm>
#include <set>
#include <utility>

#include <glog/logging.h>

#include "engine/log/earlier_epochs.h"
#include "engine/log/producer_history.h"
#include "engine/log/replica_log.h"

namespace gneiss::engine {
namespace {

// The latest producer snapshot from which the log can be replayed up to `end`.
std::optional<Offset> SnapshotBefore(const PartitionState& state, Offset end) {
  std::optional<Offset> latest;
  for (const Offset at : state.remembered()) {
    // One cannot be brought up to date if batches behind it are deleted or compacted.
    if (at >= std::max(state.log_start(), state.first_dirty()) && at <= end) latest = at;
  }
  return latest;
}

// Those of `wanted` that the snapshot may have left out. `is_partial`: that may be any.
std::set<ProducerId> MissingIn(const ProducerState& snapshot, bool is_partial,
                               std::set<ProducerId> wanted) {
  const ProducerState::Entry* const cold = snapshot.Find(PartitionState::kColdProducers);
  std::erase_if(wanted, [&](ProducerId id) {
    const bool may_be_cold = cold != nullptr && id.value() <= cold->last_update;
    return (!is_partial && !may_be_cold) || snapshot.Find(id) != nullptr;
  });
  return wanted;
}

void AddAdopted(const TruncationAim::Adopted& adopted, const format::PartitionRef& ref,
                StateFacts& facts) {
  facts.push_back({format::TierKey(ref), format::EncodeTier(adopted.tier)});
  for (const auto& [epoch, start] : adopted.epochs)
    facts.push_back({format::LeaderEpochKey(ref, epoch), format::EncodeEpochStart(start)});
  for (const auto& [id, fact] : adopted.producers)
    facts.push_back({format::ProducerKey(ref, id), format::EncodeProducer(fact)});
}

}  // namespace

void TruncatedTail::Add(const records::BatchHeader& batch, const format::EarlierEpochs& earlier) {
  if (batches.empty()) begin = std::min(begin, batch.base_offset);
  batches.push_back(format::EncodeBatchKey(batch.last_offset()));
  if (batch.has_producer_id())
    producers.insert(ServedProducerId(earlier, batch.producer_id, batch.base_offset));
}

void ReplicaLog::Truncate(LeaderEpoch as, Offset to, FetchedDone done) {
  const TruncationAim aim{TruncationAim::Kind::kCut, to, as};
  bool is_done = false;
  {
    const MutexLock lock(mutex_);
    is_done = to >= state_.next_offset() && CheckMayTruncate(aim) && CheckOpen();
  }
  if (is_done) return done({});
  StartTruncation(aim, std::move(done));
}

void ReplicaLog::TruncateFullyAndStartAt(LeaderEpoch as, Offset log_start, FetchedDone done) {
  // Appends from there on must not overflow.
  if (log_start < Offset(0) || log_start.value() > kEndless.value() / 2) {
    return done(Fail(Errc::kOutOfRange, "the leader's log start offset is not between 0 and 2^62"));
  }
  StartTruncation({TruncationAim::Kind::kRestart, log_start, as}, std::move(done));
}

// One leader has asked for it. In another epoch this replica may lead, and need the records.
Status ReplicaLog::CheckMayTruncate(const TruncationAim& aim) const {
  if (aim.adopted != nullptr &&
      (aim.adopted->cuts != cuts_ || aim.adopted->tier.epoch < config_.tier_epoch))
    return Fail(Errc::kWouldBlock, "the log has changed since the manifest was read");
  const bool follows_other_cluster =
      aim.kind == TruncationAim::Kind::kRestart && config_.is_mirrored;
  if ((follows_ || follows_other_cluster) && role_epoch_ == aim.as) return {};
  return Fail(Errc::kNotLeader, "this replica is not a follower in that epoch");
}

Status ReplicaLog::HoldForTruncation(const TruncationAim& aim, Completion& drained) {
  GNEISS_RETURN_IF_ERROR(CheckMayTruncate(aim));
  GNEISS_RETURN_IF_ERROR(EnqueueAwaited(Commit(), drained));
  is_being_cut_ = true;
  return {};
}

ReplicaLog::TruncationScope ReplicaLog::ScopeOf(const TruncationAim& aim) const {
  const MutexLock lock(mutex_);
  if (aim.kind == TruncationAim::Kind::kRestart || aim.offset < state_.log_start())
    return TruncationScope::kAll;
  return aim.offset < log_end_ ? TruncationScope::kTail : TruncationScope::kNothing;
}

Result<PartitionState::ProducersThen> ReplicaLog::ProducersBefore(
    const TruncatedTail& tail, const TruncationReads& reads) const {
  PartitionState::ProducersThen then;
  if (tail.producers.empty() && !tail.is_range) return then;
  std::optional<Offset> snapshot;
  Offset log_start;
  bool is_partial = false;  // any producer may have written to records that are only tiered
  {
    const MutexLock lock(mutex_);
    snapshot = SnapshotBefore(state_, tail.begin);
    log_start = state_.log_start();
    is_partial = !snapshot && state_.tier();
  }
  ProducerState producers;
  if (snapshot) {
    GNEISS_ASSIGN_OR_RETURN(auto stored, reads.producer_snapshot(*snapshot));
    for (auto& [id, entry] : stored) producers.Restore(id, std::move(entry));
  }
  const Offset from = snapshot.value_or(log_start);
  const ProducerHistory history(reads, earlier_epochs(), log_start, options_.clock->WallMs());
  GNEISS_RETURN_IF_ERROR(
      history.AddCold(MissingIn(producers, is_partial, tail.producers), from, producers));
  const auto is_wanted = [&tail](const records::BatchHeader& header) {
    return tail.producers.contains(header.producer_id) ||
           (tail.is_range && header.is_transactional());
  };
  GNEISS_RETURN_IF_ERROR(history.Replay(from, tail.begin, is_wanted, producers));
  for (const ProducerId id : tail.producers) {
    const ProducerState::Entry* const entry = producers.Find(id);
    then[id] = entry == nullptr ? std::nullopt : std::optional(*entry);
  }
  for (const auto& [id, entry] : producers.entries()) {
    // Its marker may be in the range, though the producer has expired since.
    if (tail.is_range && entry.txn_first_offset != kNoOffset) then[id] = entry;
  }
  return then;
}

Result<Commit> ReplicaLog::BeginTailWrite(const TruncationAim& aim, const TruncatedTail& tail,
                                          const PartitionState::ProducersThen& producers) {
  return BeginTruncationWrite(aim, tail, state_.CutAt(tail.begin, producers));
}

// All goes, whatever its offset.
Result<Commit> ReplicaLog::BeginResetWrite(const TruncationAim& aim, Offset start,
                                           PartitionState::ProducersThen erased) {
  const TruncatedTail all{.begin = Offset(0), .is_range = true};
  for (const auto& [id, entry] : state_.producers().entries()) erased[id] = std::nullopt;
  StateFacts facts = state_.CutAt(all.begin, erased);
  const bool adopts = aim.adopted != nullptr;
  if (adopts) AddAdopted(*aim.adopted, ref_, facts);
  const format::LogStart log_start{
      .offset = start,
      .reason = adopts ? LogStartReason::kRetentionBytes : LogStartReason::kDeleteRecords,
      .moved_at = options_.clock->WallMs()};
  facts.push_back({format::LogStartKey(ref_), format::EncodeLogStart(log_start)});
  GNEISS_ASSIGN_OR_RETURN(Commit commit, BeginTruncationWrite(aim, all, std::move(facts)));
  if (!adopts && state_.producers().has_cold())
    commit.erase_prefix = StoredProducers::KeyPrefix(ref_);
  return commit;
}

Result<Commit> ReplicaLog::BeginTruncationWrite(const TruncationAim& aim, const TruncatedTail& tail,
                                                StateFacts facts) {
  CHECK(is_being_cut_) << "truncation concurrent with appends partition=" << options_.tp;
  GNEISS_RETURN_IF_ERROR(CheckMayTruncate(aim));
  // Otherwise an election would wait for a write that is refused anyway.
  GNEISS_ASSIGN_OR_RETURN(const Admission trial, Admit(0, Headroom::kNone));
  Withdraw(trial);
  using enum format::LeftInFiles;
  pending_cut_ = state_.NextCut(tail.begin, tail.is_range ? kDeletedRange : kDeletedBatches);
  Commit commit;
  commit.facts = std::move(facts);
  commit.facts.push_back({format::CutKey(ref_), format::EncodeCut(*pending_cut_)});
  commit.removed = tail.batches;
  if (tail.is_range) commit.cut = {.family = nullptr, .from = format::EncodeBatchKey(tail.begin)};
  commit.sync = true;  // files are about to lose the batches for good
  return commit;
}

bool ReplicaLog::IsTruncationStored() const {
  const MutexLock lock(mutex_);
  return state_.cut() == pending_cut_;
}

Status ReplicaLog::CompleteTruncation(TruncationScope scope, Offset end) {
  const bool is_reset = scope == TruncationScope::kAll;
  LogOffsets before, after;
  {
    const MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckThere());
    before = OffsetsLocked();
    if (replication_ == Replication::kReplicated && follows_) {
      replicated_to_ =
          is_reset ? end : std::max(std::min(end, high_watermark_), state_.log_start());
    }
    if (is_reset || end < high_watermark_)
      rewind_id_ = std::max(rewind_id_ + 1, options_.clock->WallMs());
    high_watermark_ = Offset(0);  // from which it rises to replicated_to_, or to the log's end
    ++cuts_;
    size_.Forget();
    size_.SetForecast({});
    GNEISS_RETURN_IF_ERROR(Reload());
    pending_cut_.reset();
    if (is_reset && std::exchange(health_.marks, 0) != 0) EnqueueUnawaited({MarksFact()});
    after = OffsetsLocked();
  }
  watchers_.Lower(after.high_watermark);
  end_watchers_.Lower(after.log_end);
  PublishOffsets();  // a log that is reset may have passed those who wait
  LOG(INFO) << (is_reset ? "log fully truncated" : "log truncated") << " partition=" << options_.tp
            << " end=" << after.log_end << " ended_at=" << before.log_end;
  return {};
}

void ReplicaLog::EndTruncation() {
  const MutexLock lock(mutex_);
  is_being_cut_ = false;
  pending_cut_.reset();
}

}  // namespace gneiss::engine
