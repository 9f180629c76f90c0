// SPDX-License-Identifier: Apache-2.0
// What ReplicaLog does for an append, until it is answered.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <limits>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "engine/api/commit_burst.h"
#include "engine/api/sync_header.h"
#include "engine/log/log_invariants.h"
#include "engine/log/replica_log.h"
#include "protocol/records/control_record.h"

// A batch on its way into the log:
//
//  1. TryAppend asks the committer whether it takes the batch, before anything else. While the
//     store refuses writes, memory may be ahead of the disk, and the retry of a lost batch would
//     pass for a duplicate.
//  2. The producer's state tells a duplicate, a gap and an old epoch.
//  3. MakeCommit gives the batch its offsets and changes the state in memory. So the next batch
//     can follow before this one is written.
//  4. Submit queues the commit under the mutex: the order of the offsets is that of the log. The
//     first batch waits until the partition has a column family. One that nobody writes to never
//     gets one.
//  5. Written lets followers fetch the batch while it is fsynced.
//  6. Committed raises the high watermark, wakes the consumers that wait for it, and answers the
//     producer and its retries.
//
// After a failed write the state in memory is ahead, and Resume takes it from the store again.

namespace gneiss::engine {
namespace {

// How often a partition that is written to looks for producers that have gone (as Kafka does).
constexpr std::int64_t kProducerCheckIntervalMs = 600'000;
// A follower that catches up meets the producers of days within seconds. It also checks whenever
// their number has doubled, from this many on.
constexpr std::size_t kProducersBeforeEarlyCheck = 10'000;
constexpr std::int64_t kArrivalStoreIntervalMs = 60'000;
constexpr std::chrono::milliseconds kDeferredSyncMax{100};

}  // namespace

void ReplicaLog::Append(records::ValidatedBatch batch, const AppendTerms& terms, AppendDone done) {
  const CommitBurst burst;  // the committer is woken when the partition's mutex is free
  std::optional<Result<AppendResult>> answer = TryAppend(batch, terms, done);
  if (answer) done(std::move(*answer));
}

Result<ReplicaLog::Marker> ReplicaLog::MarkerOf(const records::ValidatedBatch& batch) {
  if (!batch.header.is_control() || !batch.header.has_producer_id()) return std::nullopt;
  std::string whole(AsText(batch.stamped.bytes()));
  whole.append(batch.records.text());
  GNEISS_ASSIGN_OR_RETURN(const auto view, records::RecordBatchView::Parse(AsBytes(whole)));
  return records::ReadMarker(view);
}

std::optional<Result<AppendResult>> ReplicaLog::TryAppend(records::ValidatedBatch& batch,
                                                          const AppendTerms& terms,
                                                          AppendDone& done) {
  Result<Marker> marker = MarkerOf(batch);
  if (!marker) return std::unexpected(std::move(marker.error()));

  MutexLock lock(mutex_);
  if (Status open = CheckOpen(); !open) return std::unexpected(std::move(open.error()));
  if (Status leads = CheckLeads(terms.as); !leads) {
    return std::unexpected(std::move(leads.error()));
  }
  // First of all: while the store refuses writes, what is in memory may be ahead of the disk, and a
  // retry of what was lost would pass for a duplicate.
  Result<Admission> admission =
      AdmitAppend(batch.size_in_bytes(), {.topic_id = options_.topic_id,
                                          .partition = options_.tp.partition,
                                          .is_marker = marker->has_value(),
                                          .sync = terms.sync,
                                          .records = batch.records.text()});
  if (!admission) return std::unexpected(std::move(admission.error()));
  const bool is_refused =
      refuses_appends_until_ && !*marker && options_.clock->Now() < *refuses_appends_until_;
  if (batch.header.has_producer_id()) {
    const auto verdict = CheckProducer(batch.header, *marker, terms);
    if (verdict && *verdict) {
      Withdraw(*admission);
      return AnswerDuplicate(**verdict, terms.acks, done);
    }
    if (!verdict && !is_refused) {
      Withdraw(*admission);
      return std::unexpected(verdict.error());
    }
  }
  if (is_refused) {
    Withdraw(*admission);
    return Fail(Errc::kNotLeader, "the topic is being deleted");
  }
  // After the producer's check, or a retry would conflict with itself.
  if (config_.key_use != KeyUse::kLookups) {
    if (Status keys = AdmitKeys(batch.header, terms.keys); !keys) {
      Withdraw(*admission);
      return std::unexpected(std::move(keys.error()));
    }
  }

  CommittedBatch committed = WillCommit(batch, terms.acks);
  Commit commit = MakeCommit(std::move(batch), *marker, terms, *admission);
  committed.is_synced = commit.sync;
  commit.append = Commit::Append{shared_from_this(), committed, std::move(done)};
  Submit(std::move(commit));
  return std::nullopt;
}

void ReplicaLog::RefuseAppendsUntil(std::optional<TimePoint> end) {
  const MutexLock lock(mutex_);
  refuses_appends_until_ = end;
}

Result<Admission> ReplicaLog::AdmitAppend(std::size_t bytes, const HeadroomRequest& request) {
  Result<Admission> admission = Admit(bytes, Headroom::kNone);
  if (!admission && admission.error().code == Errc::kDiskFull)
    admission = Admit(bytes, HeadroomPolicy::MostGranted(request));
  return admission;
}

CommittedBatch ReplicaLog::WillCommit(const records::ValidatedBatch& batch, Acks acks) const {
  return {.result = {.base_offset = state_.next_offset(),
                     .last_offset = state_.next_offset() + batch.header.last_offset_delta,
                     .log_start_offset = state_.visible_start().offset,
                     .log_append_time = batch.log_append_time},
          .bytes = batch.size_in_bytes(),
          .max_timestamp = batch.header.max_timestamp,
          .ack = AckConditionOf(acks),
          .is_replicated = replication_ == Replication::kReplicated};
}

AckCondition ReplicaLog::AckConditionOf(Acks acks) const {
  if (acks == Acks::kWritten && replication_ == Replication::kNone) return {};
  return {.acks = acks, .leaderships_ended = leaderships_ended_};
}

// Once the leadership has ended, the high watermark is about another leader's records, which may
// replace these. Later waits are failed by BecomeFollower.
ReplicaLog::DueResponse ReplicaLog::Acknowledge(const AppendResult& result, const AckCondition& ack,
                                                AppendDone& done) {
  if (ack.leaderships_ended && *ack.leaderships_ended != leaderships_ended_)
    return Fail(Errc::kNotLeader, "another broker leads now");
  if (ack.acks == Acks::kWritten) return result;
  const bool keeps_order = result.duplicate || (!is_answering_ && waits_.empty());
  if (result.last_offset < high_watermark_ && keeps_order) return result;
  if (!CheckOpen()) return Fail(Errc::kNotLeader, "another broker leads now");
  waits_.Add({result, std::move(done)});
  return std::nullopt;
}

Status ReplicaLog::FetchProducer(ProducerId id) {
  ProducerCache& producers = state_.producers();
  if (!producers.MayBeCold(id)) return {};
  producers.NoteWritten(log_end_, state_.next_offset());  // retries fill it without any commit
  return LoadColdProducer(id);
}

Result<std::optional<ProducerState::Duplicate>> ReplicaLog::CheckProducer(
    const records::BatchHeader& batch, const Marker& marker, const AppendTerms& terms) {
  GNEISS_RETURN_IF_ERROR(FetchProducer(batch.producer_id));
  const ProducerState& producers = state_.producers();
  if (marker) {
    GNEISS_RETURN_IF_ERROR(producers.CheckMarker(batch, *marker, terms.transaction_version));
    return std::nullopt;
  }
  auto checked = producers.Check(batch);
  // Compaction removes the last batch of an expired producer, so a new replica may know an older
  // one.
  if (!checked && checked.error().code == Errc::kOutOfOrderSequence && config_.cleanup_compact &&
      ProducerState::IsIdleSince(*producers.Find(batch.producer_id), IdleProducerDeadline())) {
    checked = std::optional<ProducerState::Duplicate>();
  }
  GNEISS_ASSIGN_OR_RETURN(const auto duplicate, std::move(checked));
  if (duplicate || !terms.ticket || !batch.is_transactional()) return duplicate;
  if (!producers.HasOpenTransaction(batch.producer_id, batch.producer_epoch)) {
    const bool known = producers.Find(batch.producer_id) != nullptr;
    GNEISS_RETURN_IF_ERROR(pending_transactions_.Check(batch, *terms.ticket, known));
  }
  return duplicate;
}

TransactionTicket ReplicaLog::BeginTransaction(const records::BatchHeader& batch,
                                               FirstSequence first) {
  MutexLock lock(mutex_);
  // While the store refuses writes, the batch that has opened it may be in memory only.
  if (state_.producers().HasOpenTransaction(batch.producer_id, batch.producer_epoch) &&
      IsWritable()) {
    return kNoTicket;
  }
  return pending_transactions_.Begin(batch, first, options_.clock->WallMs());
}

// A retry is answered like its original: at once if that is in the log, else together with it. As
// its time of append it gets that of the records, as in Kafka.
std::optional<Result<AppendResult>> ReplicaLog::AnswerDuplicate(
    const ProducerState::Duplicate& duplicate, Acks acks, AppendDone& done) {
  const AppendResult result{.base_offset = duplicate.base_offset,
                            .last_offset = duplicate.last_offset,
                            .log_start_offset = state_.visible_start().offset,
                            .log_append_time = duplicate.timestamp,
                            .duplicate = true};
  if (duplicate.last_offset < log_end_) return Acknowledge(result, AckConditionOf(acks), done);
  duplicates_.push_back({duplicate.last_offset, result, AckConditionOf(acks), std::move(done)});
  return std::nullopt;
}

// Gives the batch its offsets. From here on the state in memory holds it.
Commit ReplicaLog::MakeCommit(records::ValidatedBatch batch, const Marker& marker,
                              const AppendTerms& terms, const Admission& admission) {
  const TimestampMs now = options_.clock->WallMs();
  records::BatchHeader& header = batch.header;
  Commit commit;
  commit.facts = state_.Append(header, marker, now);
  CHECK(!follows_) << "a follower assigns offsets partition=" << options_.tp;
  CHECK_GE(header.leader_epoch, role_epoch_) << "partition=" << options_.tp;
  NoteArrival(header, std::nullopt, now, commit.facts);
  if (header.has_producer_id()) ForgetIdleProducers(now, commit.facts);
  if (header.is_transactional()) pending_transactions_.End(header.producer_id);
  if (marker) EndTransactionInTail(header.producer_id, marker->type);
  batch.stamped.SetBaseOffset(header.base_offset);
  batch.stamped.SetLeaderEpoch(header.leader_epoch);
  commit.admission = admission;
  commit.batch = Commit::Batch{.family = nullptr,
                               .key = format::EncodeBatchKey(header.last_offset()),
                               .header = batch.stamped,
                               .records = std::move(batch.records)};
  ScheduleSync(header, terms, commit);
  return commit;
}

TimestampMs ReplicaLog::IdleProducerDeadline() const {
  const std::int64_t age_ms = config_.producer_id_expiration_ms;
  return options_.clock->GuardedMs(age_ms) - age_ms;
}

// A crash loses the newest arrivals, and their records then count as new.
void ReplicaLog::NoteArrival(const records::BatchHeader& header, std::optional<Arrival> known,
                             TimestampMs now, StateFacts& facts) {
  // Log compaction may remove the record with the greatest timestamp.
  const TimestampMs oldest = header.has_delete_horizon()
                                 ? header.max_timestamp
                                 : std::min(header.base_timestamp, header.max_timestamp);
  const Arrival own{.time = now, .lag_ms = now - std::clamp<TimestampMs>(oldest, 0, now)};
  state_.arrivals().Add(header.next_offset(), known.value_or(own), now);
  if (std::abs(now - arrivals_stored_at_) < kArrivalStoreIntervalMs) return;
  arrivals_stored_at_ = now;
  facts.push_back(state_.ArrivalsFact());
}

void ReplicaLog::ForgetIdleProducers(TimestampMs now, StateFacts& facts) {
  if (state_.producers().is_sweeping()) {
    SweepColdProducers(IdleProducerDeadline(), facts);
    producers_left_ = state_.producers().count();
  }
  const bool has_doubled =
      (follows_ || config_.is_mirrored) &&
      state_.producers().count() > std::max(2 * producers_left_, kProducersBeforeEarlyCheck);
  if (!has_doubled && now - producers_checked_ < kProducerCheckIntervalMs) return;
  producers_checked_ = now;
  const TimestampMs deadline = IdleProducerDeadline();
  state_.ForgetIdleProducers(deadline, facts);
  producers_left_ = state_.producers().count();
  pending_transactions_.ForgetOlderThan(deadline);
}

// flush.messages counts records since the last fsync that this partition asked for; the append
// that reaches it waits for one, as in Kafka. flush.ms makes one happen in time.
// A follower does not know what its leader was asked for, so it never skips an fsync.
void ReplicaLog::ScheduleSync(const records::BatchHeader& header, const AppendTerms& terms,
                              Commit& commit) {
  unsynced_records_ += std::int64_t{header.last_offset_delta} + 1;
  const bool may_skip = terms.may_skip_sync && !header.is_transactional();
  if (terms.defers_sync && config_.syncs_appends) {
    commit.defers_sync = true;
    commit.sync_by = options_.clock->Now() + kDeferredSyncMax;
  } else if (terms.sync || terms.defers_sync || (config_.syncs_appends && !may_skip) ||
             unsynced_records_ >= config_.flush_messages ||
             HasSyncHeader(options_.tp.topic, commit.batch->records.text())) {
    commit.sync = true;
    unsynced_records_ = 0;
  } else if (config_.flush_ms < std::numeric_limits<std::int32_t>::max()) {
    commit.sync_by = options_.clock->Now() + std::chrono::milliseconds(config_.flush_ms);
  }
}

// The high watermark still waits for Committed. If a power cut takes the batch, the broker
// registers anew, and the partition gets another leader epoch before anything takes its offsets.
void ReplicaLog::Written(const CommittedBatch& batch) {
  const Offset end = batch.result.last_offset + 1;
  {
    const MutexLock lock(mutex_);
    unsynced_end_ = end;
  }
  end_watchers_.Raise(end);
}

void ReplicaLog::Committed(const CommittedBatch& batch, const Status& status, AppendDone& done) {
  Aftermath aftermath;
  {
    MutexLock lock(mutex_);
    aftermath = EndCommit(batch, status, done);
  }
  Tell(std::move(aftermath), done);
}

ReplicaLog::Aftermath ReplicaLog::EndCommit(const CommittedBatch& batch, const Status& status,
                                            AppendDone& done) {
  Aftermath aftermath;
  const AppendResult& result = batch.result;
  if (status) {
    CheckContinuesLog(options_.tp, result, log_end_);
    log_end_ = result.last_offset + 1;
    if (batch.is_synced) synced_end_ = log_end_;
    state_.producers().NoteWritten(log_end_, state_.next_offset());
    RaiseHighWatermark();
    if (replication_ == Replication::kReplicated) aftermath.log_end = log_end_;
    OnWritten(batch);
  }
  const DueResponse failure = status ? DueResponse() : std::unexpected(status.error());
  aftermath.response = status ? Acknowledge(result, batch.ack, done) : failure;
  aftermath.duplicates = TakeDuplicates(result.last_offset);
  for (PendingDuplicate& retry : aftermath.duplicates)
    retry.response = status ? Acknowledge(retry.result, retry.ack, retry.done) : failure;
  aftermath.high_watermark = high_watermark_;
  aftermath.has_due_waits = !aftermath.response && result.last_offset < high_watermark_;
  return aftermath;
}

void ReplicaLog::Tell(Aftermath aftermath, AppendDone& done) {
  watchers_.Raise(aftermath.high_watermark);
  if (aftermath.log_end > Offset(0)) end_watchers_.Raise(aftermath.log_end);
  if (aftermath.response) done(std::move(*aftermath.response));
  if (aftermath.has_due_waits) AnswerReplicated();
  for (PendingDuplicate& retry : aftermath.duplicates) {
    if (retry.response) retry.done(std::move(*retry.response));
  }
}

std::vector<ReplicaLog::PendingDuplicate> ReplicaLog::TakeDuplicates(Offset last_offset) {
  std::vector<PendingDuplicate> taken;
  for (PendingDuplicate& pending : duplicates_) {
    if (pending.last_offset == last_offset) taken.push_back(std::move(pending));
  }
  std::erase_if(duplicates_,
                [&](const auto& pending) { return pending.last_offset == last_offset; });
  return taken;
}

void ReplicaLog::RaiseHighWatermark() {
  high_watermark_ = std::max(high_watermark_, std::min(log_end_, replicated_to_));
  last_stable_ = state_.transactions().LastStable(high_watermark_);
  CheckOffsetOrder(options_.tp, OffsetsLocked(), state_.next_offset());
  state_.RememberProducers(replication_ == Replication::kReplicated ? std::optional(high_watermark_)
                                                                    : std::nullopt);
}

}  // namespace gneiss::engine
