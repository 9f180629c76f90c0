// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "engine/api/partition_log.h"
#include "engine/api/producer_list.h"
#include "engine/log/attention_list.h"
#include "engine/log/log_recovery.h"
#include "engine/log/remote_log.h"
#include "engine/log/replica_log.h"
#include "engine/log/time_lookup.h"
#include "engine/store/committer.h"
#include "engine/store/place.h"
#include "engine/store/store.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// With a smaller segment.bytes than this the housekeeper makes a family's memtables smaller.
inline constexpr std::int64_t kSmallSegmentBytes = std::int64_t{64} << 20;

// RocksPartitionLog is the PartitionLog of one partition in one store: a ReplicaLog, and its I/O.
// Threads: any. Lock order: mutex_, then those of Committer, FamilyMaker and Store.
class RocksPartitionLog final : public ReplicaLog, public Recoverable {
 public:
  struct Options {
    TopicPartition tp;
    Uuid topic_id;
    Place place;               // at first
    Offset ended_at{0};        // where the log is known to have ended (LogEndWriter)
    Offset high_watermark{0};  // as it was known then
    Replication replication = Replication::kNone;  // at first
    const Clock* clock = &Clock::System();
    std::shared_ptr<AttentionLists> attention = nullptr;  // null: no housekeeper
    RecoveryOptions recovery{};
  };

  // Reads the partition's state from the store; a partition that is new there costs no write.
  static Result<std::shared_ptr<RocksPartitionLog>> Open(Options options, const LogConfig& config);

  std::int64_t size_bytes() const override;
  int log_dir_index() const override EXCLUDES(mutex_);
  RetentionStatus retention_status() const override;

  void SetConfig(const LogConfig& config) override;
  void Sync(std::move_only_function<void(Status)> done) override EXCLUDES(mutex_);
  void KeepFrom(Offset offset) override EXCLUDES(mutex_);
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
  void AdvanceLogStart(Offset to, std::move_only_function<void(Result<Offset>)> done) override;
  std::vector<ActiveProducer> ActiveProducers() const override;

  // ---- For the housekeeper and the cleaner. ----

  std::weak_ptr<Store> store() const EXCLUDES(mutex_);
  format::StateBackup BackUpState() const EXCLUDES(mutex_);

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
    ArrivalTimes arrivals{};
  };
  // Nothing when nothing was written yet, or nothing may be done any more.
  std::optional<View> GetView() const EXCLUDES(mutex_);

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
    ArrivalTimes arrivals{};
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
  // See producer_list.h.
  bool has_cold_producers() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return state_.producers().has_cold();
  }
  bool AppendReadsProducers(ProducerId id) const EXCLUDES(mutex_);
  void PrefetchProducers(std::span<const ProducerId> ids) const EXCLUDES(mutex_);
  TimestampMs ProducerDeadline() const EXCLUDES(mutex_);
  // Of the producers that have not expired.
  ProducerState::LastRecords LastRecordsOfProducers() const EXCLUDES(mutex_);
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
    Offset indexed_end{0};
  };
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
    ArrivalTimes arrivals{};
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
  // What a read needs to know; then it goes on without the mutex.
  struct ReadBounds {
    std::shared_ptr<const Family> family;
    Offset log_start;
    Offset log_end;
    Offset written_end = log_end;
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
  Result<ReadView> ReadStored(const ReadBounds& bounds, Offset from, const ReadLimits& limits) const
      EXCLUDES(mutex_);
  std::optional<std::uint64_t> CompletedTruncations() const REQUIRES(mutex_);

  RocksPartitionLog(Options options, const LogConfig& config);

  std::shared_ptr<RocksPartitionLog> Shared() {
    return std::static_pointer_cast<RocksPartitionLog>(shared_from_this());
  }

  // The store of the ReplicaLog.
  Status CheckThere() const override REQUIRES(mutex_);
  bool IsWritable() const override REQUIRES(mutex_) { return committer().health().has_value(); }
  Result<Admission> Admit(std::size_t bytes, Headroom headroom) override REQUIRES(mutex_) {
    return committer().Admit(bytes, headroom);
  }
  Admission AdmitAlways() override REQUIRES(mutex_) { return committer().AdmitAlways(); }
  void Withdraw(const Admission& admission) override REQUIRES(mutex_) {
    committer().Withdraw(admission);
  }
  void Enqueue(Commit&& commit) override REQUIRES(mutex_);
  void Submit(Commit&& commit) override REQUIRES(mutex_);
  Status Reload() override REQUIRES(mutex_) { return ReadBackLocked(nullptr); }
  Status LoadColdProducer(ProducerId id) override REQUIRES(mutex_) {
    return state_.producers().Fetch(id, stored_producers());
  }
  void StartTruncation(const TruncationAim& aim, FetchedDone done) override EXCLUDES(mutex_);
  void SweepColdProducers(TimestampMs deadline, StateFacts& facts) override REQUIRES(mutex_) {
    state_.SweepProducers(deadline, stored_producers(), facts);
  }
  Status CheckMayCopy(const records::BatchHeader& batch) const override REQUIRES(mutex_);
  void AddLossMarker(Offset first_lost, StateFacts& facts) const override REQUIRES(mutex_);
  void OnWritten(const CommittedBatch& batch) override REQUIRES(mutex_);
  void LetGoBelow(Offset log_start) override EXCLUDES(mutex_);

  void WriteEventsFact() REQUIRES(mutex_);
  std::optional<Offset> CleanableEnd() const REQUIRES(mutex_);
  StoredProducers stored_producers() const REQUIRES(mutex_) {
    return {place_.store->state(), family_.get(), ref_};
  }
  // Reads without the mutex, so it may be outdated.
  template <class Reader>
  std::invoke_result_t<Reader, StoredProducers> ReadProducers(Reader read) const EXCLUDES(mutex_);
  void RequestFamily() REQUIRES(mutex_);
  void NoteFacts(const Commit& commit) REQUIRES(mutex_);
  // Whose leave a write needs.
  Committer& committer() const REQUIRES(mutex_) {
    return (moving_.next_store != nullptr ? moving_.next_store : place_.store)->committer();
  }
  std::vector<Commit> TakeBackWaiting() REQUIRES(mutex_);
  static void FailAll(std::vector<Commit> commits, Committer& admitted_by, const Status& why);
  void AddBinding(Commit& commit) REQUIRES(mutex_);
  void FitSegments() REQUIRES(mutex_);
  LogConfig LocalConfig() const REQUIRES(mutex_);  // with the retention of the local files
  void FamilyMade(Result<std::shared_ptr<Family>> family) EXCLUDES(mutex_);
  std::optional<Offset> KeptFrom() const REQUIRES(mutex_);
  Status LoadAndRecover(const RecoveryOptions& options, ProducerCache* replayed) REQUIRES(mutex_);
  Status ReadBackLocked(ProducerCache* replayed) REQUIRES(mutex_);
  void FillGap() REQUIRES(mutex_);
  Result<ReadBounds> BoundsForRead() const EXCLUDES(mutex_);
  using FoundTime = Result<std::optional<TimestampOffset>>;
  FoundTime LookUpTime(Offset upper_bound, FoundTime (*ask)(TimeLookup&, TimestampMs),
                       TimestampMs target) const EXCLUDES(mutex_);
  FoundTime PreferRemote(RemoteLog::TimeQuery query, FoundTime local) const EXCLUDES(mutex_);
  void AskForAttention(AttentionList::Look look) const;

  const std::shared_ptr<AttentionLists> attention_;
  Offset end_at_open_{0};

  Place place_ GUARDED_BY(mutex_);
  std::shared_ptr<Family> family_ GUARDED_BY(mutex_);
  std::shared_ptr<RemoteLog> remote_ GUARDED_BY(mutex_);
  Offset keep_from_ GUARDED_BY(mutex_){0};
  bool dropped_ GUARDED_BY(mutex_) = false;
  bool closed_ GUARDED_BY(mutex_) = false;
  bool damaged_ GUARDED_BY(mutex_) = false;  // the state could not be read back
  bool gap_is_being_filled_ GUARDED_BY(mutex_) = false;
  std::vector<Commit> waiting_ GUARDED_BY(mutex_);  // for the family or the end of a hold, in order
  bool family_requested_ GUARDED_BY(mutex_) = false;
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
};

}  // namespace gneiss::engine
