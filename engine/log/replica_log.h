// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "engine/api/headroom_policy.h"
#include "engine/api/partition_log.h"
#include "engine/api/replica_health.h"
#include "engine/log/log_size.h"
#include "engine/log/read_failures.h"
#include "engine/log/replica_waits.h"
#include "engine/log/truncation_plan.h"
#include "engine/log/watermark_watchers.h"
#include "engine/state/partition_state.h"
#include "engine/state/pending_transactions.h"
#include "engine/store/commit.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/records/control_record.h"

namespace gneiss::engine {

class KeyTail;

// ReplicaLog is the state machine of one replica: pending appends, duplicates, acknowledgements,
// high watermark, last stable offset, leader epochs, truncation and changes of role. It does no I/O
// and never waits. A subclass stores its commits and completes them in order: RocksPartitionLog in
// the broker, SteppedLog in the replication simulation.
//
// An append takes effect in memory when it is enqueued and in the log when it is committed:
// log_start <= last_stable <= high_watermark <= log_end <= next_offset. When a write fails, what
// is in memory ran ahead; the state is then read back from the store.
// Threads: any. It must be owned by a shared_ptr.
class ReplicaLog : public PartitionLog,
                   public AppendListener,
                   public std::enable_shared_from_this<ReplicaLog> {
 public:
  struct Options {
    TopicPartition tp;
    Uuid topic_id;
    Offset ended_at{0};        // where the log is known to have ended (LogEndWriter)
    Offset high_watermark{0};  // as it was known then
    Replication replication = Replication::kNone;  // at first
    const Clock* clock = &Clock::System();
  };

  const TopicPartition& topic_partition() const final { return options_.tp; }
  const Uuid& topic_id() const final { return options_.topic_id; }
  LogOffsets offsets() const override;
  LeaderEpoch leader_epoch() const final;
  ReplicaHealth health() const final;
  void SetMark(ReplicaMark mark, bool is_set, std::move_only_function<void(Status)> done) final;

  using PartitionLog::BecomeLeader;
  Status BecomeLeader(LeaderEpoch epoch, Replication replication) final EXCLUDES(mutex_);
  Status BecomeFollower(LeaderEpoch epoch) final EXCLUDES(mutex_);
  void ReplicatedTo(LeaderEpoch as, Offset end) final EXCLUDES(mutex_);
  bool HoldAt(LeaderEpoch as, Offset end) final EXCLUDES(mutex_);
  Arrival ArrivalOf(Offset begin, Offset end) const final EXCLUDES(mutex_);
  void ExpectArrival(LeaderEpoch as, Offset end, Arrival arrival) final EXCLUDES(mutex_);
  void AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches, FetchedDone done) override;
  void Truncate(LeaderEpoch as, Offset to, FetchedDone done) final;
  void TruncateFullyAndStartAt(LeaderEpoch as, Offset log_start, FetchedDone done) final;
  void AppendMirrored(LeaderEpoch as, std::vector<SharedBytes> batches, FetchedDone done) final;
  using PartitionLog::Append;
  void Append(records::ValidatedBatch batch, const AppendTerms& terms, AppendDone done) override;
  TransactionTicket BeginTransaction(const records::BatchHeader& batch, FirstSequence first) final;
  EpochEnd EndOffsetForEpoch(LeaderEpoch epoch) const final;
  LeaderEpoch EpochAt(Offset offset) const final;
  std::vector<AbortedTransaction> AbortedTransactions(Offset from, Offset to) const final;
  WatchId WatchHighWatermark(Offset beyond, std::move_only_function<void()> wake) final;
  WatchId WatchLogEnd(Offset beyond, std::move_only_function<void()> wake) final;
  void Unwatch(WatchId id) final;
  void WakeAll() final { watchers_.WakeAll(); }

  const format::PartitionRef& ref() const { return ref_; }
  ReadFailures& read_failures() const { return read_failures_; }
  // What was written before the broker joined its cluster; ends at 0 if nothing was.
  format::EarlierEpochs earlier_epochs() const EXCLUDES(mutex_);
  // As RefuseAppendsUntil in remote_tier.h.
  void RefuseAppendsUntil(std::optional<TimePoint> end) EXCLUDES(mutex_);

  struct Move {
    Offset from;  // where the log start was when this was decided
    Offset to;
    LogStartReason reason = LogStartReason::kDeleteRecords;
    std::int64_t bytes = -1;  // of the batches between; -1: not known, so they are counted anew
    bool is_local = false;    // moves only the local log start, and not beyond the tiered end
  };
  // As AdvanceLogStart. When `done` runs the filter may already act on the move.
  void MoveLogStart(const Move& move, std::move_only_function<void(Result<Offset>)> done)
      EXCLUDES(mutex_);

 protected:
  using Completion = std::move_only_function<void(const Status&)>;
  enum class FetchedFrom : std::uint8_t { kLeader, kOtherCluster };
  static constexpr Offset kEndless{std::numeric_limits<std::int64_t>::max()};

  ReplicaLog(Options options, const LogConfig& config);

  // ---- The store, which a subclass provides ----

  virtual Status CheckThere() const REQUIRES(mutex_) = 0;  // not deleted, closed or offline
  // As those of Committer.
  virtual bool IsWritable() const REQUIRES(mutex_) = 0;
  virtual Result<Admission> Admit(std::size_t bytes, Headroom headroom) REQUIRES(mutex_) = 0;
  virtual Admission AdmitAlways() REQUIRES(mutex_) = 0;
  virtual void Withdraw(const Admission& admission) REQUIRES(mutex_) = 0;
  virtual void Enqueue(Commit&& commit) REQUIRES(mutex_) = 0;
  virtual void Submit(Commit&& commit) REQUIRES(mutex_) = 0;  // Enqueue for one with a batch
  // Reads the stored state, and passes it to Restore.
  virtual Status Reload() REQUIRES(mutex_) = 0;
  virtual Status LoadColdProducer(ProducerId id) REQUIRES(mutex_) = 0;
  // Takes the steps of a truncation (below) in the background.
  virtual void StartTruncation(const TruncationAim& aim, FetchedDone done) EXCLUDES(mutex_) = 0;

  virtual void SweepColdProducers(TimestampMs /*deadline*/, StateFacts&) REQUIRES(mutex_) {}
  // For a batch that is copied from another log.
  virtual Status CheckMayCopy(const records::BatchHeader&) const REQUIRES(mutex_) { return {}; }
  virtual void AddLossMarker(Offset /*first_lost*/, StateFacts&) const REQUIRES(mutex_) {}
  virtual void OnWritten(const CommittedBatch&) REQUIRES(mutex_) {}
  virtual void LetGoBelow(Offset /*log_start*/) EXCLUDES(mutex_) {}  // which is durable now

  // ---- For a subclass ----

  void Restore(PartitionState stored) REQUIRES(mutex_);
  // When the store is writable again after a failed write: Resume, and then PublishOffsets.
  Status Resume() REQUIRES(mutex_);
  void PublishOffsets() EXCLUDES(mutex_);
  // Wakes all watchers, and fails the appends that wait for replicas. REQUIRES: CheckThere fails.
  void EndWaits(const Status& why) EXCLUDES(mutex_);
  Status CheckOpen() const REQUIRES(mutex_);          // CheckThere, and it is not being truncated
  LogOffsets OffsetsLocked() const REQUIRES(mutex_);  // of the local log
  format::StateFact CheckpointFact() const REQUIRES(mutex_);
  TimestampMs IdleProducerDeadline() const REQUIRES(mutex_);
  format::StateFact MarksFact() const REQUIRES(mutex_);
  // For a commit without a batch. `done` is taken unless it fails.
  Status EnqueueAwaited(Commit commit, Completion& done) REQUIRES(mutex_);
  void EnqueueUnawaited(StateFacts facts) REQUIRES(mutex_);
  void AppendAll(FetchedFrom source, LeaderEpoch as, std::vector<SharedBytes> batches,
                 FetchedDone done) EXCLUDES(mutex_);
  void ForgetEarlierTier() REQUIRES(mutex_);
  void DiscardKeysLocked() const REQUIRES(mutex_) { keys_ = {.generation = keys_.generation + 1}; }

  // ---- The steps of a truncation, in their order. One truncation at a time. ----

  Status CheckMayTruncate(const TruncationAim& aim) const REQUIRES(mutex_);
  // Refuses other writes from now on. `drained` runs when the queued ones are complete.
  Status HoldForTruncation(const TruncationAim& aim, Completion& drained) REQUIRES(mutex_);
  enum class TruncationScope : std::uint8_t { kNothing, kTail, kAll };
  TruncationScope ScopeOf(const TruncationAim& aim) const EXCLUDES(mutex_);
  // The producers of the tail, as they were before it.
  Result<PartitionState::ProducersThen> ProducersBefore(const TruncatedTail& tail,
                                                        const TruncationReads& reads) const
      EXCLUDES(mutex_);
  // One of these two gives the commit. From then on a change of role does not stop the truncation.
  Result<Commit> BeginTailWrite(const TruncationAim& aim, const TruncatedTail& tail,
                                const PartitionState::ProducersThen& producers) REQUIRES(mutex_);
  Result<Commit> BeginResetWrite(const TruncationAim& aim, Offset start,
                                 PartitionState::ProducersThen erased) REQUIRES(mutex_);
  // After a failed write and Resume: whether it has reached the store all the same.
  bool IsTruncationStored() const EXCLUDES(mutex_);
  // The commit is stored, so the offsets go back to `end`.
  Status CompleteTruncation(TruncationScope scope, Offset end) EXCLUDES(mutex_);
  // Follows each successful HoldForTruncation.
  void EndTruncation() EXCLUDES(mutex_);

  const Options options_;
  const format::PartitionRef ref_;
  mutable ReadFailures read_failures_;

  mutable Mutex mutex_;
  LogConfig config_ GUARDED_BY(mutex_);
  PartitionState state_ GUARDED_BY(mutex_);
  ReplicaHealth health_ GUARDED_BY(mutex_);  // the marks, and what was found at the open
  mutable LogSize size_ GUARDED_BY(mutex_);  // counted on first use
  struct Keys {
    std::uint64_t generation = 0;
    std::shared_ptr<KeyTail> tail{};
    Offset indexed_end{0};
  };
  mutable Keys keys_ GUARDED_BY(mutex_);

  // A subclass only reads these.
  Offset log_end_ GUARDED_BY(mutex_);          // behind the last committed batch
  Offset synced_end_ GUARDED_BY(mutex_){0};    // behind the last one that has waited for an fsync
  Offset unsynced_end_ GUARDED_BY(mutex_){0};  // see LogOffsets
  Offset high_watermark_ GUARDED_BY(mutex_);
  Replication replication_ GUARDED_BY(mutex_);
  bool follows_ GUARDED_BY(mutex_) = false;
  LeaderEpoch role_epoch_ GUARDED_BY(mutex_) = kNoLeaderEpoch;  // in which it leads or follows
  bool is_being_cut_ GUARDED_BY(mutex_) = false;                // from HoldForTruncation on
  std::uint64_t cuts_ GUARDED_BY(mutex_) = 0;

 private:
  friend class JointWrite;
  using Marker = std::optional<records::TransactionMarker>;
  using DueResponse = std::optional<Result<AppendResult>>;  // nothing: it is given later
  struct PendingDuplicate {
    Offset last_offset;
    AppendResult result;
    AckCondition ack;
    AppendDone done;
    DueResponse response = std::nullopt;
  };
  class FetchedWrite;

  // The marker that a control batch of a transaction coordinator holds.
  static Result<Marker> MarkerOf(const records::ValidatedBatch& batch);
  // An answer that is due at once; nothing when `done` was taken to run later.
  DueResponse TryAppend(records::ValidatedBatch& batch, const AppendTerms& terms, AppendDone& done)
      EXCLUDES(mutex_);
  // As Admit, but on a disk that is low on space it asks the HeadroomPolicy.
  Result<Admission> AdmitAppend(std::size_t bytes, const HeadroomRequest& request) REQUIRES(mutex_);
  // Judges a batch that has a producer id.
  Result<std::optional<ProducerState::Duplicate>> CheckProducer(const records::BatchHeader& batch,
                                                                const Marker& marker,
                                                                const AppendTerms& terms)
      REQUIRES(mutex_);
  // Refuses a batch whose conditions do not hold, and otherwise adds its keys to the tail.
  Status AdmitKeys(records::BatchHeader batch, PreparedKeys* prepared) REQUIRES(mutex_);
  void EndTransactionInTail(ProducerId producer, records::ControlType outcome) REQUIRES(mutex_);
  // Brings a cold producer into memory, at least until the mutex is released.
  Status FetchProducer(ProducerId id) REQUIRES(mutex_);
  Status CheckLeads(LeaderEpoch as) const REQUIRES(mutex_);
  DueResponse AnswerDuplicate(const ProducerState::Duplicate& duplicate, Acks acks,
                              AppendDone& done) REQUIRES(mutex_);
  Commit MakeCommit(records::ValidatedBatch batch, const Marker& marker, const AppendTerms& terms,
                    const Admission& admission) REQUIRES(mutex_);
  void NoteArrival(const records::BatchHeader& header, std::optional<Arrival> known,
                   TimestampMs now, StateFacts& facts) REQUIRES(mutex_);
  void ForgetIdleProducers(TimestampMs now, StateFacts& facts) REQUIRES(mutex_);
  void ScheduleSync(const records::BatchHeader& header, const AppendTerms& terms, Commit& commit)
      REQUIRES(mutex_);
  void Written(const CommittedBatch& batch) final EXCLUDES(mutex_);
  void Committed(const CommittedBatch& batch, const Status& status, AppendDone& done) final
      EXCLUDES(mutex_);
  // What is to be done for a commit that has ended, once the mutex is free.
  struct Aftermath {
    std::vector<PendingDuplicate> duplicates;
    Offset high_watermark;
    Offset log_end{0};  // where somebody may wait for it
    DueResponse response;
    bool has_due_waits = false;
  };
  Aftermath EndCommit(const CommittedBatch& batch, const Status& status, AppendDone& done)
      REQUIRES(mutex_);
  void Tell(Aftermath aftermath, AppendDone& done) EXCLUDES(mutex_);
  AckCondition AckConditionOf(Acks acks) const REQUIRES(mutex_);
  // Decides for every written append and its retries. Takes `done` if no response is due yet.
  DueResponse Acknowledge(const AppendResult& result, const AckCondition& ack, AppendDone& done)
      REQUIRES(mutex_);
  bool HasEarlierAppends() const REQUIRES(mutex_) { return log_end_ < earlier_appends_end_; }
  CommittedBatch WillCommit(const records::ValidatedBatch& batch, Acks acks) const REQUIRES(mutex_);
  std::vector<PendingDuplicate> TakeDuplicates(Offset last_offset) REQUIRES(mutex_);
  void RaiseHighWatermark() REQUIRES(mutex_);
  // What follows from a higher watermark or bound.
  void TellReplicated() EXCLUDES(mutex_);
  void AnswerReplicated() EXCLUDES(mutex_);
  static void FailWaits(std::vector<ReplicaWaits::Wait> waits, const Status& why);
  void KeepHole() REQUIRES(mutex_);
  bool HasHoleToCut() EXCLUDES(mutex_);
  Status CheckMirrored(LeaderEpoch as, const records::BatchHeader& header) const REQUIRES(mutex_);
  Status TakeFetched(FetchedFrom source, LeaderEpoch as, SharedBytes bytes,
                     const std::shared_ptr<FetchedWrite>& write) EXCLUDES(mutex_);
  Status FillGapBefore(const records::BatchHeader& next, const std::shared_ptr<FetchedWrite>& write)
      REQUIRES(mutex_);
  TimestampMs ProducerTimeOf(const records::BatchHeader& fetched, TimestampMs now) const
      REQUIRES(mutex_);
  Status WriteFetched(const records::BatchHeader& header, const Marker& marker,
                      const records::StampedHeader& stamped, SharedBytes records,
                      const std::shared_ptr<FetchedWrite>& write) REQUIRES(mutex_);
  Offset KnownHighWatermark() const REQUIRES(mutex_);  // of an earlier process
  StateFacts ApplyMove(const Move& move) REQUIRES(mutex_);
  Result<Commit> BeginTruncationWrite(const TruncationAim& aim, const TruncatedTail& tail,
                                      StateFacts facts) REQUIRES(mutex_);

  WatermarkWatchers watchers_;
  WatermarkWatchers end_watchers_;
  std::uint64_t leaderships_ended_ GUARDED_BY(mutex_) = 0;  // since Open
  Offset replicated_to_ GUARDED_BY(mutex_) = kEndless;
  LeaderEpoch replicated_in_ GUARDED_BY(mutex_) = kNoLeaderEpoch;  // of the last ReplicatedTo
  Offset earlier_appends_end_ GUARDED_BY(mutex_){0};  // the next offset at the last role change
  Offset loaded_end_ GUARDED_BY(mutex_) = kEndless;   // of what is left from an earlier process
  ReplicaWaits waits_ GUARDED_BY(mutex_);
  bool is_answering_ GUARDED_BY(mutex_) = false;  // AnswerReplicated
  Offset last_stable_ GUARDED_BY(mutex_);
  std::vector<PendingDuplicate> duplicates_ GUARDED_BY(mutex_);
  PendingTransactions pending_transactions_ GUARDED_BY(mutex_);
  struct ExpectedArrival {
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset end{0};
    Arrival arrival{};
  };
  ExpectedArrival expected_ GUARDED_BY(mutex_);
  TimestampMs arrivals_stored_at_ GUARDED_BY(mutex_) = options_.clock->WallMs();
  std::int64_t unsynced_records_ GUARDED_BY(mutex_) = 0;
  std::optional<TimePoint> refuses_appends_until_ GUARDED_BY(mutex_);
  TimestampMs producers_checked_ GUARDED_BY(mutex_) = 0;  // when idle ones were last looked for
  std::size_t producers_left_ GUARDED_BY(mutex_) = 0;     // by that check
  std::optional<format::Cut> pending_cut_ GUARDED_BY(mutex_);  // a truncation that is being written
  std::uint64_t reloads_ GUARDED_BY(mutex_) = 0;               // see LogOffsets
  std::int64_t rewind_id_ GUARDED_BY(mutex_) = 0;              // see LogOffsets
};

}  // namespace gneiss::engine
