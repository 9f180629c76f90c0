// SPDX-License-Identifier: Apache-2.0
// What ReplicaLog does as one copy of several.
#include <algorithm>
#include <atomic>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "engine/api/commit_burst.h"
#include "engine/format/lost_records.h"
#include "engine/log/replica_log.h"
#include "protocol/records/control_record.h"

namespace gneiss::engine {

// The batches of one AppendFetched on their way: the last that ends tells what became of them.
class ReplicaLog::FetchedWrite {
 public:
  explicit FetchedWrite(FetchedDone done) : done_(std::move(done)) {}

  void Begin() { ++left_; }
  void End(const Status& status) {
    if (!status) {
      const MutexLock lock(mutex_);
      if (status_) status_ = status;
    }
    if (--left_ > 0) return;
    Status told;
    {
      const MutexLock lock(mutex_);
      told = std::move(status_);
    }
    done_(std::move(told));
  }

 private:
  std::atomic<int> left_ = 1;  // batches, and the call that hands them on
  Mutex mutex_;
  Status status_ GUARDED_BY(mutex_);
  FetchedDone done_;
};

Status ReplicaLog::BecomeLeader(LeaderEpoch epoch, Replication replication) {
  Offset log_end;
  {
    const MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckThere());
    if (epoch < role_epoch_) return {};
    // Its followers would fetch records that are about to go, and commit them.
    if (pending_cut_ && follows_)
      return Fail(Errc::kWouldBlock, "the log is still being truncated");
    if (follows_ || role_epoch_ != epoch) earlier_appends_end_ = state_.next_offset();
    if (replication == Replication::kNone) {
      replicated_to_ = kEndless;
    } else if (follows_ || role_epoch_ != epoch) {
      replicated_to_ = high_watermark_;
    }
    replication_ = replication;
    follows_ = false;
    role_epoch_ = epoch;
    state_.BeginEpoch(epoch);
    KeepHole();
    log_end = log_end_;
  }
  TellReplicated();
  if (replication == Replication::kReplicated)
    end_watchers_.Raise(log_end);  // of the only copy nobody tells it
  return {};
}

Status ReplicaLog::BecomeFollower(LeaderEpoch epoch) {
  std::vector<ReplicaWaits::Wait> waits;
  {
    const MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckThere());
    if (epoch < role_epoch_) return {};
    if (!follows_) ++leaderships_ended_;
    if (!follows_ || role_epoch_ != epoch) {
      replicated_to_ = high_watermark_;
      earlier_appends_end_ = state_.next_offset();
    }
    state_.ForgetEmptyEpochs();  // the new leader may have begun its own there
    replication_ = Replication::kReplicated;
    follows_ = true;
    DiscardKeysLocked();
    role_epoch_ = epoch;
    waits = waits_.TakeAll();
  }
  FailWaits(std::move(waits), Fail(Errc::kNotLeader, "another broker leads now"));
  return {};
}

Status ReplicaLog::CheckLeads(LeaderEpoch as) const {
  if (!follows_ && (as == kNoLeaderEpoch || as == role_epoch_)) return {};
  return Fail(Errc::kNotLeader, follows_ ? "another broker leads" : "the leader epoch has changed");
}

void ReplicaLog::ReplicatedTo(LeaderEpoch as, Offset end) {
  {
    const MutexLock lock(mutex_);
    if (as != role_epoch_ || (follows_ && HasEarlierAppends())) return;
    replicated_to_ = end;
    replicated_in_ = as;
  }
  TellReplicated();
}

bool ReplicaLog::HoldAt(LeaderEpoch as, Offset end) {
  const MutexLock lock(mutex_);
  if (as != role_epoch_ || high_watermark_ > end) return false;
  replicated_to_ = std::min(replicated_to_, end);
  return true;
}

void ReplicaLog::TellReplicated() {
  Offset high_watermark;
  {
    const MutexLock lock(mutex_);
    RaiseHighWatermark();
    high_watermark = high_watermark_;
  }
  watchers_.Raise(high_watermark);
  AnswerReplicated();
}

// Answers come in the order of the log, so one thread gives them at a time, and takes along what
// others find meanwhile. The end of a transaction would else overtake the offsets that it commits,
// and these would be pending for ever.
void ReplicaLog::AnswerReplicated() {
  while (true) {
    std::vector<ReplicaWaits::Wait> answered;
    {
      const MutexLock lock(mutex_);
      if (is_answering_) return;
      answered = waits_.TakeBelow(high_watermark_);
      if (answered.empty()) return;
      is_answering_ = true;
    }
    for (ReplicaWaits::Wait& wait : answered) wait.done(wait.result);
    const MutexLock lock(mutex_);
    is_answering_ = false;
  }
}

void ReplicaLog::FailWaits(std::vector<ReplicaWaits::Wait> waits, const Status& why) {
  for (ReplicaWaits::Wait& wait : waits) wait.done(std::unexpected(why.error()));
}

// A leader's log is the measure, and it is in sync from now on: were it to go back to its hole when
// it follows again, it could be elected without all that lies behind.
void ReplicaLog::KeepHole() {
  if (!state_.hole()) return;
  const Offset first_lost = *state_.hole();
  StateFacts facts = state_.ForgetHole();
  if (config_.cleanup_compact && first_lost < log_end_) AddLossMarker(first_lost, facts);
  EnqueueUnawaited(std::move(facts));
}

bool ReplicaLog::HasHoleToCut() {
  const MutexLock lock(mutex_);
  if (state_.hole() >= log_end_) KeepHole();  // all behind it has expired
  return state_.hole().has_value();
}

// What lies behind a hole is given up only when a leader sends what is missing: until then this may
// be the last copy of it.
Arrival ReplicaLog::ArrivalOf(Offset begin, Offset end) const {
  const MutexLock lock(mutex_);
  return state_.arrivals().Of(begin, end);
}

void ReplicaLog::ExpectArrival(LeaderEpoch as, Offset end, Arrival arrival) {
  const MutexLock lock(mutex_);
  expected_ = {as, end, arrival};
}

void ReplicaLog::AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches, FetchedDone done) {
  if (HasHoleToCut()) {
    return Truncate(as, offsets().log_end,
                    [self = shared_from_this(), as, batches = std::move(batches),
                     done = std::move(done)](Status cut) mutable {
                      if (!cut) return done(std::move(cut));
                      self->AppendFetched(as, std::move(batches), std::move(done));
                    });
  }
  AppendAll(FetchedFrom::kLeader, as, std::move(batches), std::move(done));
}

void ReplicaLog::AppendMirrored(LeaderEpoch as, std::vector<SharedBytes> batches,
                                FetchedDone done) {
  AppendAll(FetchedFrom::kOtherCluster, as, std::move(batches), std::move(done));
}

void ReplicaLog::AppendAll(FetchedFrom source, LeaderEpoch as, std::vector<SharedBytes> batches,
                           FetchedDone done) {
  const CommitBurst burst;
  const auto write = std::make_shared<FetchedWrite>(std::move(done));
  Status taken;
  for (SharedBytes& batch : batches) {
    if (taken = TakeFetched(source, as, std::move(batch), write); !taken) break;
  }
  write->End(taken);
}

// Another cluster's offsets are not trusted: later appends must not overflow, and a gap costs one
// empty batch for every 2^31 offsets.
Status ReplicaLog::CheckMirrored(LeaderEpoch as, const records::BatchHeader& header) const {
  constexpr std::int64_t kGapMax = std::int64_t{1} << 40;
  GNEISS_RETURN_IF_ERROR(CheckLeads(as));
  if (!config_.is_mirrored) return Fail(Errc::kNotLeader, "the log is not mirrored");
  if (header.base_offset < Offset(0) || header.base_offset.value() > kEndless.value() / 2) {
    return Fail(Errc::kOutOfRange, "the batch's base offset is not between 0 and 2^62");
  }
  if (header.base_offset - state_.next_offset() > kGapMax) {
    return Fail(Errc::kOutOfRange, "the batch starts more than 2^40 above the log end offset");
  }
  return {};
}

Status ReplicaLog::TakeFetched(FetchedFrom source, LeaderEpoch as, SharedBytes bytes,
                               const std::shared_ptr<FetchedWrite>& write) {
  GNEISS_ASSIGN_OR_RETURN(const auto view, records::RecordBatchView::Parse(bytes.view()));
  GNEISS_ASSIGN_OR_RETURN(const Marker marker, records::ReadMarker(view));
  records::BatchHeader header = view.header();
  records::StampedHeader stamped(view.bytes());
  if (header.last_offset_delta < 0) return Fail(Errc::kCorrupt, "a batch ends before it begins");
  const MutexLock lock(mutex_);
  GNEISS_RETURN_IF_ERROR(CheckOpen());
  if (source == FetchedFrom::kOtherCluster) {
    GNEISS_RETURN_IF_ERROR(CheckMirrored(as, header));
    header.leader_epoch = state_.epochs().latest();
    stamped.SetLeaderEpoch(header.leader_epoch);
  } else if (!follows_ || as != role_epoch_) {
    return Fail(Errc::kNotLeader,
                "this replica is not a follower in epoch " + std::to_string(as.value()));
  } else if (HasEarlierAppends()) {
    return Fail(Errc::kWouldBlock, "appends of an earlier epoch are still being written");
  }
  // A leader's log may start within its first batch.
  const bool is_empty = state_.log_start() == state_.next_offset();
  if (is_empty ? header.next_offset() <= state_.next_offset()
               : header.base_offset < state_.next_offset()) {
    return Fail(Errc::kOutOfRange, "the batch starts below the log end offset");
  }
  if (header.has_producer_id()) GNEISS_RETURN_IF_ERROR(FetchProducer(header.producer_id));
  GNEISS_RETURN_IF_ERROR(FillGapBefore(header, write));
  SharedBytes records =
      bytes.Slice(records::kHeaderBytes, view.bytes().size() - records::kHeaderBytes);
  return WriteFetched(header, marker, stamped, std::move(records), write);
}

// What log compaction has left out in the leader's log is a batch without records here: whoever
// reads this log back after a crash takes a gap for lost records. It has the epoch of what follows:
// with an older one this log would vouch for records of that epoch which the leader never had.
Status ReplicaLog::FillGapBefore(const records::BatchHeader& next,
                                 const std::shared_ptr<FetchedWrite>& write) {
  constexpr std::int64_t kBatchMax = std::numeric_limits<std::int32_t>::max();
  while (state_.next_offset() < next.base_offset) {
    const Offset begin = state_.next_offset();
    const Offset end = std::min(next.base_offset, begin + kBatchMax);
    const records::StampedHeader stamped = BatchOfLost(begin, end, next.leader_epoch);
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(stamped.bytes()));
    GNEISS_RETURN_IF_ERROR(WriteFetched(header, std::nullopt, stamped, {}, write));
  }
  return {};
}

// When the producer of a fetched batch counts as last active. A batch above the leader's high
// watermark was appended just now, whatever its timestamps say. Of an older one only they tell.
// A mirrored batch may be a pass-through write, whose retry has to be recognised after a promotion;
// it counts as new unless a long backlog has brought many producers.
TimestampMs ReplicaLog::ProducerTimeOf(const records::BatchHeader& fetched, TimestampMs now) const {
  constexpr std::size_t kNewMirroredProducersMax = 1000;
  const bool is_new = config_.is_mirrored ? state_.producers().count() < kNewMirroredProducersMax
                                          : fetched.last_offset() >= replicated_to_;
  if (is_new || fetched.max_timestamp < 0) return now;
  const ProducerState::Entry* const known = state_.producers().Find(fetched.producer_id);
  return std::min(now, std::max(fetched.max_timestamp, known != nullptr ? known->last_update : 0));
}

Status ReplicaLog::WriteFetched(const records::BatchHeader& header, const Marker& marker,
                                const records::StampedHeader& stamped, SharedBytes records,
                                const std::shared_ptr<FetchedWrite>& write) {
  const std::size_t bytes = records::kHeaderBytes + records.size();
  const HeadroomRequest request{.topic_id = options_.topic_id,
                                .partition = options_.tp.partition,
                                .is_fetched = true,
                                .is_marker = marker.has_value()};
  // A leader may be waiting for this replica to commit it.
  const bool is_awaited =
      follows_ && replicated_in_ == role_epoch_ && header.last_offset() >= replicated_to_;
  if (!is_awaited) GNEISS_RETURN_IF_ERROR(CheckMayCopy(header));
  GNEISS_ASSIGN_OR_RETURN(const Admission admission, AdmitAppend(bytes, request));
  const TimestampMs now = options_.clock->WallMs();
  Commit commit;
  commit.facts = state_.Take(header, marker, ProducerTimeOf(header, now));
  const bool is_known = expected_.epoch == role_epoch_ && header.base_offset < expected_.end;
  NoteArrival(header, is_known ? std::optional(expected_.arrival) : std::nullopt, now,
              commit.facts);
  if (header.has_producer_id()) ForgetIdleProducers(now, commit.facts);
  commit.admission = admission;
  commit.batch = Commit::Batch{.family = nullptr,
                               .key = format::EncodeBatchKey(header.last_offset()),
                               .header = stamped,
                               .records = std::move(records)};
  ScheduleSync(header, AppendTerms(), commit);
  const CommittedBatch committed{.result = {.base_offset = header.base_offset,
                                            .last_offset = header.last_offset(),
                                            .log_start_offset = state_.visible_start().offset},
                                 .bytes = bytes,
                                 .max_timestamp = header.max_timestamp,
                                 .is_synced = commit.sync};
  write->Begin();
  commit.done = [self = shared_from_this(), committed, write](const Status& status) {
    AppendDone end = [&write](const Result<AppendResult>& result) {
      write->End(result ? Status() : Status(std::unexpected(result.error())));
    };
    self->Committed(committed, status, end);
  };
  Submit(std::move(commit));
  return {};
}

}  // namespace gneiss::engine
