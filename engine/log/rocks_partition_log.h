// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/partition_log.h"
#include "engine/api/producer_list.h"
#include "engine/log/attention_list.h"
#include "engine/log/log_recovery.h"
#include "engine/log/log_size.h"
#include "engine/log/read_failures.h"
#include "engine/log/remote_log.h"
#include "engine/log/replica_waits.h"
#include "engine/log/time_lookup.h"
#include "engine/log/watermark_watchers.h"
#include "engine/state/partition_state.h"
#include "engine/state/pending_transactions.h"
#include "engine/store/committer.h"
#include "engine/store/place.h"
#include "engine/store/store.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/records/control_record.h"

namespace gneiss::engine {

class KeyTail;

// With a smaller segment.bytes than this the housekeeper makes a family's memtables smaller.
inline constexpr std::int64_t kSmallSegmentBytes = std::int64_t{64} << 20;

// RocksPartitionLog is the PartitionLog of one partition in one store.
//
// An append takes effect in memory when it is enqueued and in the log when it is committed:
// log_start <= last_stable <= high_watermark <= log_end <= next_offset. When a write fails, what
// is in memory ran ahead; the state is then read back from the store.
// Threads: any. Lock order: mutex_, then those of Committer, FamilyMaker and Store.
class RocksPartitionLog final : public PartitionLog,
                                public Recoverable,
                                public AppendListener,
                                public std::enable_shared_from_this<RocksPartitionLog> {
 public:
  std::int64_t records_lost_at_open() const override { return records_lost_at_open_; }

  struct Options {
    TopicPartition tp;
    Uuid topic_id;
    Place place;               // at first
    Offset ended_at{0};        // where the log is known to have ended (LogEndWriter)
    Offset high_watermark{0};  // as it was known then
    Replication replication = Replication::kNone;  // at first
    Clock* clock = &Clock::System();
    std::shared_ptr<AttentionList> attention = nullptr;  // null: no housekeeper
    RecoveryOptions recovery{};
  };

  // Reads the partition's state from the store; a partition that is new there costs no write.
  static Result<std::shared_ptr<RocksPartitionLog>> Open(Options options, const LogConfig& config);

  const TopicPartition& topic_partition() const override { return options_.tp; }
  const Uuid& topic_id() const override { return options_.topic_id; }
  LogOffsets offsets() const override;
  LeaderEpoch leader_epoch() const override;
  std::int64_t size_bytes() const override;
  int log_dir_index() const override EXCLUDES(mutex_);
  RetentionStatus retention_status() const override;

  void SetConfig(const LogConfig& config) override;
  using PartitionLog::BecomeLeader;
  Status BecomeLeader(LeaderEpoch epoch, Replication replication) override EXCLUDES(mutex_);
  Status BecomeFollower(LeaderEpoch epoch) override EXCLUDES(mutex_);
  void ReplicatedTo(LeaderEpoch as, Offset end) override EXCLUDES(mutex_);
  bool HoldAt(LeaderEpoch as, Offset end) override EXCLUDES(mutex_);
  void AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches, FetchedDone done) override;
  void Truncate(LeaderEpoch as, Offset to, FetchedDone done) override;
  void TruncateFullyAndStartAt(LeaderEpoch as, Offset log_start, FetchedDone done) override;
  void AppendMirrored(LeaderEpoch as, std::vector<SharedBytes> batches, FetchedDone done) override;
  void Sync(std::move_only_function<void(Status)> done) override EXCLUDES(mutex_);
  void KeepFrom(Offset offset) override EXCLUDES(mutex_);
  using PartitionLog::Append;
  void Append(records::ValidatedBatch batch, const AppendTerms& terms, AppendDone done) override;
  TransactionTicket BeginTransaction(const records::BatchHeader& batch,
                                     FirstSequence first) override;
  Result<ReadView> Read(Offset from, const ReadLimits& limits) const override;
  bool WatchRemote(Offset from, const std::function<void()>& wake) const override;
  std::optional<TimestampMs> RemoteTimestampNear(Offset offset) const override;
  std::optional<std::uint64_t> RemoteBytes() const override;
  std::optional<std::uint64_t> DiskBytes() const override;
  void AdoptTier(LeaderEpoch as) override;
  void HoldLocalStart() override;
  bool CheckAgainstTier(LeaderEpoch as) override;
  Result<std::optional<TimestampOffset>> FindTimestamp(TimestampMs target,
                                                       Offset upper_bound) const override;
  Result<std::optional<TimestampOffset>> FindMaxTimestamp(Offset upper_bound) const override;
  EpochEnd EndOffsetForEpoch(LeaderEpoch epoch) const override;
  LeaderEpoch EpochAt(Offset offset) const override;
  void AdvanceLogStart(Offset to, std::move_only_function<void(Result<Offset>)> done) override;
  std::vector<AbortedTransaction> AbortedTransactions(Offset from, Offset to) const override;
  std::vector<ActiveProducer> ActiveProducers() const override;
  WatchId WatchHighWatermark(Offset beyond, std::move_only_function<void()> wake) override;
  WatchId WatchLogEnd(Offset beyond, std::move_only_function<void()> wake) override;
  void Unwatch(WatchId id) override;
  void WakeAll() override { watchers_.WakeAll(); }

  // ---- For the housekeeper and the cleaner. ----

  const format::PartitionRef& ref() const { return ref_; }
  ReadFailures& read_failures() const { return read_failures_; }
  std::weak_ptr<Store> store() const EXCLUDES(mutex_);
  format::StateBackup BackUpState() const EXCLUDES(mutex_);
  // See engine/api/disk_health.h.
  bool HasHole() const EXCLUDES(mutex_);
  bool was_outdated_at_open() const { return was_outdated_at_open_; }
  std::atomic<bool>& needs_replacement() const { return needs_replacement_; }
  std::atomic<bool>& is_found_wrong() const { return is_found_wrong_; }

  struct View {
    std::shared_ptr<Family> family;
    LogConfig config;
    format::LogStart log_start;
    Offset high_watermark;
    bool expires;            // by retention: a follower's records go when its leader's do
    std::uint64_t cuts = 0;  // another number: what was known of the log's end may be wrong
    std::optional<Offset> keep_from = std::nullopt;
    // With tiered storage `config` has the local retention, which stops here.
    std::optional<Offset> uploaded_end = std::nullopt;
  };
  // Nothing when nothing was written yet, or nothing may be done any more.
  std::optional<View> GetView() const EXCLUDES(mutex_);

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

  // The attention list gets the partition when it has grown as far as the forecast says.
  void SetForecast(const LogSize::Forecast& forecast) EXCLUDES(mutex_);

  // Rewritten files hold other bytes than before: size_bytes() counts again.
  void ForgetSize() EXCLUDES(mutex_);

  // What all lookups by time have read since Open.
  TimeLookup::Cost lookup_cost() const EXCLUDES(mutex_);

  // Reads the state back after a failed write. Blocks.
  void ReadBack(const Store& store) override EXCLUDES(mutex_);

  // The partition was deleted: no more work (kNotFound), watchers wake, the store gives the space
  // back. Once.
  void Drop() EXCLUDES(mutex_);

  // The engine closes: no more work (kShuttingDown), watchers wake, the store is let go of.
  void Close() EXCLUDES(mutex_);

  // What log compaction goes by: the partition as it is at one moment.
  struct CleaningView {
    std::shared_ptr<Family> family;  // null: there is nothing yet, or no more
    LogConfig config;
    LogOffsets offsets;
    Offset first_dirty;
    std::uint64_t cuts = 0;
    std::optional<Offset> keep_from = std::nullopt;
  };
  CleaningView cleaning_view() const EXCLUDES(mutex_);
  std::vector<format::AbortedTxn> AbortedBelow(Offset end) const EXCLUDES(mutex_);
  // Visits the producers in memory and those of `range`, unless idle since `deadline`. Returns the
  // id from which cold ones were left out, if any were.
  using ProducerVisitor = std::function<void(ProducerId, const ProducerState::Entry&)>;
  Result<std::optional<ProducerId>> VisitProducers(const ColdProducerRange& range,
                                                   TimestampMs deadline,
                                                   const ProducerVisitor& visit) const
      EXCLUDES(mutex_);
  TimestampMs ProducerDeadline() const EXCLUDES(mutex_);
  // Of the producers that have not expired.
  ProducerState::LastRecords LastRecordsOfProducers() const EXCLUDES(mutex_);
  // What was written before the broker joined its cluster; ends at 0 if nothing was.
  format::EarlierEpochs earlier_epochs() const EXCLUDES(mutex_);
  // How often its end was cut off since Open.
  std::uint64_t cuts() const EXCLUDES(mutex_);
  // As PartitionState::RecordClean. Blocks until it is committed. kWouldBlock: the log was cut
  // since there were `cuts`.
  Status RecordClean(Offset first_dirty, const std::vector<format::AbortedTxn>& spent,
                     std::uint64_t cuts) EXCLUDES(mutex_);

  // The last fact before a clean shutdown. Completes with the committer's Stop; false if there is
  // nothing to write or no way to.
  bool WriteCheckpoint(std::move_only_function<void(const Status&)> done) EXCLUDES(mutex_);

  // ---- For the key index. ----

  struct KeyView {
    KeyUse use = KeyUse::kLookups;
    bool leads = false;
    std::uint64_t generation = 0;   // another one: what was read of the log's end may be wrong
    std::shared_ptr<KeyTail> tail;  // null: appends of records are refused
  };
  bool had_losses_at_open() const { return had_losses_at_open_; }  // anywhere in the log
  KeyView key_view() const EXCLUDES(mutex_);
  // `tail` has the keys up to `end`, and gets all later ones. False if the log has moved on.
  bool InstallKeyTail(std::shared_ptr<KeyTail> tail, Offset end, std::uint64_t generation) const
      EXCLUDES(mutex_);
  // Log compaction stops there. Not persisted.
  void SetIndexedEnd(Offset end, std::uint64_t generation) const EXCLUDES(mutex_);
  // Undoes both, and begins a new generation.
  void DiscardKeys() const EXCLUDES(mutex_);

  // ---- For tiered storage. ----

  void SetRemoteLog(std::shared_ptr<RemoteLog> remote) EXCLUDES(mutex_);

  enum class TierNeed : std::uint8_t { kNone, kAdoption, kCheck };  // see AdoptTier and after
  struct TierView {
    bool is_open = false;
    std::shared_ptr<Family> family;  // null: nothing was written yet
    LogConfig config;
    LogOffsets local;
    std::optional<format::Tier> tier;
    bool leads = false;
    LeaderEpoch leader_epoch;
    TierNeed need = TierNeed::kNone;
    std::uint64_t cuts = 0;
    Offset end_at_open;
    std::int64_t written_bytes = 0;  // since Open
  };
  TierView GetTierView() const EXCLUDES(mutex_);
  // See format::LossMarkerKey.
  Result<bool> HasLossMarker() const EXCLUDES(mutex_);
  Status RemoveLossMarker() EXCLUDES(mutex_);
  // retention.ms stops there, where the backup ends. Not persisted.
  void HoldRetention(std::optional<Offset> from) EXCLUDES(mutex_);
  void EndTierNeed(const TierView& served) EXCLUDES(mutex_);
  std::vector<format::EpochStart> EpochStarts() const EXCLUDES(mutex_);
  // The bucket has these records of the log. Blocks until that and the log are fsynced.
  // kWouldBlock: the log was truncated since there were `cuts`, or has another tier epoch.
  Status RaiseTieredEnd(const format::Tier& uploaded, std::uint64_t cuts) EXCLUDES(mutex_);
  // As AppendFetched, but it blocks, and keeps what lies behind a hole.
  Status AppendRecovered(LeaderEpoch as, std::vector<SharedBytes> batches) EXCLUDES(mutex_);

 private:
  friend class FileRefetch;
  friend class JointWrite;
  friend class LogMove;
  friend class Truncation;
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
  enum class FetchedFrom : std::uint8_t { kLeader, kOtherCluster };
  static constexpr Offset kEndless{std::numeric_limits<std::int64_t>::max()};
  // What a read needs to know; then it goes on without the mutex.
  struct ReadBounds {
    std::shared_ptr<const Family> family;
    Offset log_start;
    Offset log_end;
    format::EarlierEpochs earlier{};
    // How often the log was truncated. Nothing while SSTs may still hold truncated batches.
    std::optional<std::uint64_t> truncations{};
    std::optional<format::Tier> tier{};
    std::shared_ptr<RemoteLog> remote{};

    bool IsRemote(Offset offset) const {
      return tier && tier->log_start.offset <= offset && offset < log_start;
    }
    bool IsUploaded(Offset offset) const {
      return remote != nullptr && tier && tier->log_start.offset <= offset && offset < tier->end;
    }
  };
  // Whether a local read has met damage or a gap below `end`.
  static bool LacksRecords(const Result<ReadView>& local, Offset from, Offset end);
  Result<ReadView> ReadRemote(const ReadBounds& bounds, Offset from, ReadLimits limits) const
      EXCLUDES(mutex_);
  bool UsesLocalRetention() const REQUIRES(mutex_);
  void NeedTier(TierNeed need, LeaderEpoch as) REQUIRES(mutex_);
  void ForgetEarlierTier() REQUIRES(mutex_);
  StateFacts ApplyMove(const Move& move) REQUIRES(mutex_);
  Result<ReadView> ReadStored(const ReadBounds& bounds, Offset from, const ReadLimits& limits) const
      EXCLUDES(mutex_);
  std::optional<std::uint64_t> CompletedTruncations() const REQUIRES(mutex_);

  RocksPartitionLog(Options options, const LogConfig& config);

  // The marker that a control batch of a transaction coordinator holds.
  static Result<Marker> MarkerOf(const records::ValidatedBatch& batch);
  // An answer that is due at once; nothing when `done` was taken to run later.
  std::optional<Result<AppendResult>> TryAppend(records::ValidatedBatch& batch,
                                                const AppendTerms& terms, AppendDone& done)
      EXCLUDES(mutex_);
  // Judges a batch that has a producer id.
  Result<std::optional<ProducerState::Duplicate>> CheckProducer(const records::BatchHeader& batch,
                                                                const Marker& marker,
                                                                const AppendTerms& terms)
      REQUIRES(mutex_);
  // Refuses a batch whose conditions do not hold, and otherwise adds its keys to the tail.
  Status AdmitKeys(records::BatchHeader batch, PreparedKeys* prepared) REQUIRES(mutex_);
  void EndTransactionInTail(ProducerId producer, records::ControlType outcome) REQUIRES(mutex_);
  void DiscardKeysLocked() const REQUIRES(mutex_) { keys_ = {.generation = keys_.generation + 1}; }
  void WriteEventsFact() REQUIRES(mutex_);
  std::optional<Offset> CleanableEnd() const REQUIRES(mutex_);
  // Brings a cold producer into memory, at least until the mutex is released.
  Status FetchProducer(ProducerId id) REQUIRES(mutex_);
  StoredProducers stored_producers() const REQUIRES(mutex_) {
    return {place_.store->state(), family_.get(), ref_};
  }
  Status CheckOpen() const REQUIRES(mutex_);
  Status CheckThere() const REQUIRES(mutex_);  // the same for what may be done during a cut
  Status CheckLeads(LeaderEpoch as) const REQUIRES(mutex_);
  Status AwaitCut() REQUIRES(mutex_);
  LogOffsets OffsetsLocked() const REQUIRES(mutex_);  // of the local log
  std::optional<Result<AppendResult>> AnswerDuplicate(const ProducerState::Duplicate& duplicate,
                                                      Acks acks, AppendDone& done) REQUIRES(mutex_);
  Commit MakeCommit(records::ValidatedBatch batch, const Marker& marker, const Admission& admission)
      REQUIRES(mutex_);
  void ForgetIdleProducers(TimestampMs now, StateFacts& facts) REQUIRES(mutex_);
  void ScheduleSync(const records::BatchHeader& header, Commit& commit) REQUIRES(mutex_);
  void Submit(Commit&& commit) REQUIRES(mutex_);
  void RequestFamily() REQUIRES(mutex_);
  void Enqueue(Commit&& commit) REQUIRES(mutex_);
  void EnqueueUnawaited(StateFacts facts) REQUIRES(mutex_);
  void NoteFacts(const Commit& commit) REQUIRES(mutex_);
  // Whose leave a write needs.
  Committer& committer() const REQUIRES(mutex_) {
    return (moving_.next_store != nullptr ? moving_.next_store : place_.store)->committer();
  }
  std::vector<Commit> TakeBackWaiting() REQUIRES(mutex_);
  static void FailAll(std::vector<Commit> commits, Committer& admitted_by, const Status& why);
  void LetGoBelow(Offset log_start) EXCLUDES(mutex_);
  void AddBinding(Commit& commit) REQUIRES(mutex_);
  void FitSegments() REQUIRES(mutex_);
  void FamilyMade(Result<std::shared_ptr<Family>> family) EXCLUDES(mutex_);
  void Committed(const CommittedBatch& batch, const Status& status, AppendDone& done) override
      EXCLUDES(mutex_);
  // What is to be done for a commit that has ended, once the mutex is free.
  struct Aftermath {
    std::vector<PendingDuplicate> duplicates;
    Offset high_watermark;
    Offset log_end{0};  // where somebody may wait for it
    DueResponse response;
    bool has_due_waits = false;
    bool too_large = false;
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
  void AppendAll(FetchedFrom source, LeaderEpoch as, std::vector<SharedBytes> batches,
                 FetchedDone done) EXCLUDES(mutex_);
  Status CheckMirrored(LeaderEpoch as, const records::BatchHeader& header) const REQUIRES(mutex_);
  std::optional<Offset> KeptFrom() const REQUIRES(mutex_);
  Status TakeFetched(FetchedFrom source, LeaderEpoch as, SharedBytes bytes,
                     const std::shared_ptr<FetchedWrite>& write) EXCLUDES(mutex_);
  Status FillGapBefore(const records::BatchHeader& next, const std::shared_ptr<FetchedWrite>& write)
      REQUIRES(mutex_);
  TimestampMs ProducerTimeOf(const records::BatchHeader& fetched, TimestampMs now) const
      REQUIRES(mutex_);
  Status WriteFetched(const records::BatchHeader& header, const Marker& marker,
                      const records::StampedHeader& stamped, SharedBytes records,
                      const std::shared_ptr<FetchedWrite>& write) REQUIRES(mutex_);
  Status LoadAndRecover(ProducerCache* replayed) REQUIRES(mutex_);
  Status ReadBackLocked(Offset ended_at, ProducerCache* replayed = nullptr) REQUIRES(mutex_);
  Offset KnownHighWatermark() const REQUIRES(mutex_);  // of an earlier process
  void FillGap() REQUIRES(mutex_);
  Result<ReadBounds> BoundsForRead() const EXCLUDES(mutex_);
  using FoundTime = Result<std::optional<TimestampOffset>>;
  FoundTime LookUpTime(Offset upper_bound, FoundTime (*ask)(TimeLookup&, TimestampMs),
                       TimestampMs target) const EXCLUDES(mutex_);
  FoundTime PreferRemote(RemoteLog::TimeQuery query, FoundTime local) const EXCLUDES(mutex_);
  void AskForAttention(AttentionList::Look look) const;

  Options options_;  // but for the place, which is place_; never changes
  const format::PartitionRef ref_;
  std::int64_t records_lost_at_open_ = 0;
  Offset end_at_open_{0};
  bool was_outdated_at_open_ = false;
  bool had_losses_at_open_ = false;
  mutable std::atomic<bool> needs_replacement_ = false, is_found_wrong_ = false;
  WatermarkWatchers watchers_;
  WatermarkWatchers end_watchers_;
  mutable ReadFailures read_failures_;

  mutable Mutex mutex_;
  Place place_ GUARDED_BY(mutex_);
  LogConfig config_ GUARDED_BY(mutex_);
  std::shared_ptr<Family> family_ GUARDED_BY(mutex_);
  std::shared_ptr<RemoteLog> remote_ GUARDED_BY(mutex_);
  PartitionState state_ GUARDED_BY(mutex_);
  Offset log_end_ GUARDED_BY(mutex_);  // behind the last committed batch
  Offset high_watermark_ GUARDED_BY(mutex_);
  // The part that this broker has in the partition.
  Replication replication_ GUARDED_BY(mutex_);
  bool follows_ GUARDED_BY(mutex_) = false;
  LeaderEpoch role_epoch_ GUARDED_BY(mutex_) = kNoLeaderEpoch;  // in which it leads or follows
  std::uint64_t leaderships_ended_ GUARDED_BY(mutex_) = 0;      // since Open
  Offset replicated_to_ GUARDED_BY(mutex_) = kEndless;
  Offset earlier_appends_end_ GUARDED_BY(mutex_){0};  // the next offset at the last role change
  ReplicaWaits waits_ GUARDED_BY(mutex_);
  bool is_answering_ GUARDED_BY(mutex_) = false;  // AnswerReplicated
  Offset last_stable_ GUARDED_BY(mutex_);
  Offset keep_from_ GUARDED_BY(mutex_){0};
  bool dropped_ GUARDED_BY(mutex_) = false;
  bool closed_ GUARDED_BY(mutex_) = false;
  bool damaged_ GUARDED_BY(mutex_) = false;  // the state could not be read back
  bool gap_is_being_filled_ GUARDED_BY(mutex_) = false;
  std::vector<Commit> waiting_ GUARDED_BY(mutex_);  // for the family or the end of a hold, in order
  bool family_requested_ GUARDED_BY(mutex_) = false;
  std::vector<PendingDuplicate> duplicates_ GUARDED_BY(mutex_);
  PendingTransactions pending_transactions_ GUARDED_BY(mutex_);
  std::int64_t unsynced_records_ GUARDED_BY(mutex_) = 0;
  TimestampMs producers_checked_ GUARDED_BY(mutex_) = 0;  // when idle ones were last looked for
  std::size_t producers_left_ GUARDED_BY(mutex_) = 0;     // by that check
  mutable LogSize size_ GUARDED_BY(mutex_);               // counted on first use
  mutable RecentTimes recent_times_ GUARDED_BY(mutex_);
  mutable TimeLookup::Cost lookup_cost_ GUARDED_BY(mutex_);

  // What a move has to do with it (LogMove).
  struct Moving {
    bool cleaning_paused = false;
    bool misplaced = false;             // only the next start knows where it lies
    std::shared_ptr<Store> next_store;  // while writes are held; else null
    bool lost_while_held = false;       // by a store that found its disk full
    std::optional<std::map<std::string, std::optional<std::string>>> noted_facts;
  };
  Moving moving_ GUARDED_BY(mutex_);

  struct TierWaits {
    TierNeed need = TierNeed::kNone;
    LeaderEpoch need_epoch = kNoLeaderEpoch;
    LeaderEpoch checked_epoch = kNoLeaderEpoch;
    TimePoint local_start_held_until = TimePoint::min();
    std::optional<Offset> retention_held_from;
  };
  TierWaits tier_waits_ GUARDED_BY(mutex_);
  struct Keys {
    std::uint64_t generation = 0;
    std::shared_ptr<KeyTail> tail{};
    Offset indexed_end{0};
  };
  mutable Keys keys_ GUARDED_BY(mutex_);
  bool is_being_cut_ GUARDED_BY(mutex_) = false;  // by Truncation
  bool cut_is_final_ GUARDED_BY(mutex_) = false;  // it is being written, whatever comes
  CondVar cut_is_over_;
  std::uint64_t cuts_ GUARDED_BY(mutex_) = 0;
  std::int64_t rewind_id_ GUARDED_BY(mutex_) = 0;  // see LogOffsets
};

}  // namespace gneiss::engine
