// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "engine/api/batch_list.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/base/uuid.h"
#include "protocol/records/validate.h"

namespace gneiss::engine {

// log_start <= last_stable <= high_watermark <= log_end, always.
struct LogOffsets {
  Offset log_start;
  Offset last_stable;     // read_committed readers see below it
  Offset high_watermark;  // consumers see below it
  Offset log_end;         // the next offset to be given
  Offset clean_end{0};    // how far log compaction has got
  // Changes when a truncation removes records below the high watermark. 0: none has, since the log
  // was opened.
  std::int64_t rewind_id = 0;
  Offset local_start = log_start;  // records below it are only in tiered storage
  Offset tiered_end = kNoOffset;   // all below it are uploaded; kNoOffset: the log is not tiered
  // Appends of an earlier role or epoch, or a follower's truncation, are still being written. So
  // `log_end` is no position to fetch from, or to load state up to. Appends cannot make it true
  // again in the same role and epoch.
  bool has_earlier_writes = false;
  // Rises when a truncation takes effect, and when the state is read back after a failed write.
  std::uint64_t reloads = 0;
  Offset unsynced_end{0};  // of a leader's batches that are written and wait for their fsync

  // Followers fetch up to here, so that their fsyncs and the leader's run at the same time.
  Offset written_end() const { return log_end < unsynced_end ? unsynced_end : log_end; }
};

enum class Tiering : std::uint8_t {
  kOff,
  kOn,
  kNoUploads  // remote.log.copy.disable
};

// What the key index holds for a log. With all but kLookups each append of records needs
// AppendTerms::keys, and log compaction stops where the index ends. ON DISK: never renumber.
enum class KeyUse : std::uint8_t {
  kLookups = 0,  // or the log is not indexed
  kConditions = 1,
  kHistory = 2,  // conditions, and every offset of each key
  kTimers = 3,   // conditions, and the timers of a delay topic
};

// The part of a topic's configuration that the log acts on. May change at any time.
// Defaults are Kafka's.
struct LogConfig {
  bool cleanup_delete = true;
  bool cleanup_compact = false;
  std::int64_t retention_ms = 604'800'000;  // -1: for ever
  std::int64_t retention_bytes = -1;        // -1: without bound
  std::int64_t segment_ms = 604'800'000;
  std::int64_t segment_bytes = 1'073'741'824;
  std::int64_t delete_retention_ms = 86'400'000;
  // Log compaction lets records lie for so long, or until segment_bytes of them wait. For readers
  // that is what Kafka's active segment is. 0: they need not lie.
  std::int64_t min_dirty_ms = 0;
  std::int64_t min_compaction_lag_ms = 0;
  std::int64_t max_compaction_lag_ms = std::numeric_limits<std::int64_t>::max();
  double min_cleanable_dirty_ratio = 0.5;
  std::int64_t flush_messages = std::numeric_limits<std::int64_t>::max();
  std::int64_t flush_ms = std::numeric_limits<std::int64_t>::max();
  // Besides those two, each append waits for an fsync, unless it has AppendTerms::may_skip_sync.
  bool syncs_appends = false;
  std::int64_t producer_id_expiration_ms = 86'400'000;
  // An assigned replica is out of the ISR, and has yet to see tombstones and transaction markers:
  // log compaction keeps them beyond delete_retention_ms.
  bool keeps_tombstones = false;
  // retention_ms and log compaction stop at the offset given to PartitionLog::KeepFrom, and do
  // nothing before its first call. retention_bytes is not affected.
  bool uses_keep_from = false;
  // The leader copies the log from another cluster (AppendMirrored). Records that were lost at its
  // end are fetched again, so their offsets are not skipped.
  bool is_mirrored = false;
  // All leaders after this epoch were elected cleanly. Records of earlier epochs may have been
  // committed although the leader lacks them, so a truncation sets them aside, as it does those
  // below the high watermark.
  LeaderEpoch clean_since = kNoLeaderEpoch;
  // With tiering, retention_* apply to both tiers together, and these to uploaded local records.
  Tiering tiering = Tiering::kOff;
  std::int64_t local_retention_ms = -1;
  std::int64_t local_retention_bytes = -1;
  std::int64_t copy_lag_ms = 0;  // -1: not by time
  std::int64_t copy_lag_bytes = -1;
  // Rises when a topic gives up its objects. The log then starts with its local records.
  std::int32_t tier_epoch = 0;
  // If set, SSTs of this age are compressed.
  std::optional<std::int64_t> compression_lag_ms{};
  KeyUse key_use = KeyUse::kLookups;
  // Releases before 0.5.0 would ignore a config of the topic, and must not open the log.
  bool has_event_config = false;
  bool operator==(const LogConfig&) const = default;
};

// Why a log starts where it starts. ON DISK: never renumber.
enum class LogStartReason : std::uint8_t {
  kBeginning = 0,  // nothing was removed yet
  kDeleteRecords = 1,
  kRetentionMs = 2,
  kRetentionBytes = 3,
  kMissing = 4,  // what should be before it was not there when the log was opened
};
const char* ToText(LogStartReason reason);  // as metrics and log lines name it

// What is here of a partition, why no more, and what goes next as the settings are. From what the
// last look at the partition has found, so costs no I/O.
struct RetentionStatus {
  Offset log_start;
  LogStartReason reason = LogStartReason::kBeginning;
  TimestampMs moved_at = kNoTimestamp;  // when the log start came there; not known for kMissing
  std::int64_t size_bytes = -1;         // visible; -1: not counted yet
  // The log start will be here next; kNoOffset: nothing that is there now will ever go by itself.
  Offset next_log_start = kNoOffset;
  TimestampMs next_expiry = kNoTimestamp;  // by retention.ms; kNoTimestamp: not by that
  std::int64_t bytes_until_expiry = -1;    // more that retention.bytes lets in; -1: not by that
};

// Upper bounds for some records: when they first reached a leader, and how long after their
// timestamps.
struct Arrival {
  static constexpr std::int64_t kUnknownLag = std::int64_t{1} << 60;

  TimestampMs time = 0;
  std::int64_t lag_ms = 0;
  bool operator==(const Arrival&) const = default;
};

struct AppendResult {
  Offset base_offset;
  Offset last_offset;
  Offset log_start_offset;
  TimestampMs log_append_time = kNoTimestamp;  // set on LogAppendTime topics, and for duplicates
  bool duplicate = false;                      // an earlier append of the same batch is reported
};
using AppendDone = std::move_only_function<void(Result<AppendResult>)>;

// Leave to begin a transaction in a partition, once its coordinator has said that the partition is
// part of it (PartitionLog::BeginTransaction).
using TransactionTicket = std::uint64_t;
inline constexpr TransactionTicket kNoTicket = 0;  // the transaction is open already

// How the first batch of a producer that the partition does not know has to be numbered.
enum class FirstSequence : std::uint8_t {
  kAny,   // it may have been forgotten
  kZero,  // each transaction has an epoch of its own, which begins there (KIP-890)
};

// How many brokers have a copy of a partition. What one has is safe once it is written; of several
// copies only what the in-sync ones have.
enum class Replication : std::uint8_t { kNone, kReplicated };

// When an append is answered.
enum class Acks : std::uint8_t {
  kWritten,  // once it is written here
  kInSync,   // once it is below the high watermark
};

struct PreparedKeys;   // see key_index.h
struct ReplicaHealth;  // see replica_health.h
enum class ReplicaMark : std::uint8_t;

// What an append has to keep to besides the rules for all.
struct AppendTerms {
  // The leader epoch in which the batch was looked through: if the log is in another one by now it
  // refuses. kNoLeaderEpoch: any in which this broker leads.
  LeaderEpoch as = kNoLeaderEpoch;
  Acks acks = Acks::kWritten;
  // Of a batch in a transaction: kInvalidTransactionState unless that is open here, or this ticket
  // holds still. Without it nobody is asked.
  std::optional<TransactionTicket> ticket = std::nullopt;
  // Of a transaction marker: from 2 on it carries the epoch that its producer goes on with
  // (KIP-890), which is higher than that of the transaction.
  std::int16_t transaction_version = 0;
  bool sync = false;           // waits for an fsync, whatever flush.messages says
  bool may_skip_sync = false;  // its producer has not asked for acks=all
  // Is answered before its fsync if it goes into the WAL. The fsync follows soon, and no later
  // synced batch of a transaction in this store reaches the disk without this batch.
  bool defers_sync = false;
  PreparedKeys* keys = nullptr;  // used only during the call
};

enum class ReadTier {
  kMemory,  // kWouldBlock when the read may need the disk. For event loops.
  kAll,     // may fault pages in; for reader threads
};

struct ReadLimits {
  std::size_t bytes_max = 0;
  Offset upper_bound;              // only batches that begin below it
  bool at_least_one_batch = true;  // the first batch is returned even when larger than bytes_max
  ReadTier tier = ReadTier::kAll;
  // A read may end early once its batches take about so much (BatchList::MemoryBytes).
  std::size_t memory_max = SIZE_MAX;
  bool is_for_follower = false;  // it may go beyond the log end, up to LogOffsets::written_end
};

// A transaction that was aborted; read_committed consumers drop its records.
struct AbortedTransaction {
  ProducerId producer_id;
  Offset first_offset;
  Offset last_offset = kNoOffset;  // of its marker; a Fetch response does not have it
};

// Whole batches as they are stored, oldest first. They keep the files and memtables alive that they
// point into, so hold them no longer than the socket needs.
struct ReadView {
  BatchList batches;
  std::size_t bytes = 0;
  // Only from tiered storage: those that overlap the batches. The log has forgotten them.
  std::optional<std::vector<AbortedTransaction>> aborted = std::nullopt;
};

struct TimestampOffset {
  TimestampMs timestamp = kNoTimestamp;
  Offset offset = kNoOffset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

struct EpochEnd {
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset end_offset = kNoOffset;
};

// What DescribeProducers tells of one producer.
struct ActiveProducer {
  ProducerId producer_id;
  std::int16_t producer_epoch = -1;
  std::int32_t last_sequence = -1;
  TimestampMs last_timestamp = kNoTimestamp;
  std::int32_t coordinator_epoch = -1;
  Offset current_txn_start_offset = kNoOffset;
};

// PartitionLog is the durable log of one partition.
//
// The batches live in the partition's column family, the facts about it in the store's state
// family (engine/format). Appends go through the store's committer.
// Threads: any. A partition's mutable state has one mutex, held for microseconds, never across I/O.
class PartitionLog {
 public:
  virtual ~PartitionLog() = default;

  virtual const TopicPartition& topic_partition() const = 0;
  virtual const Uuid& topic_id() const = 0;
  virtual LogOffsets offsets() const = 0;
  virtual LeaderEpoch leader_epoch() const = 0;
  virtual std::int64_t size_bytes() const = 0;  // of the local batches
  virtual int log_dir_index() const = 0;        // into EngineOptions::data_dirs
  virtual RetentionStatus retention_status() const = 0;

  virtual void SetConfig(const LogConfig& config) = 0;
  // ---- The part that this broker has in the partition ----
  //
  // high_watermark = max(high_watermark, min(log_end, replicated_to)). Of the only copy all counts
  // as replicated; else a leader says how far the in-sync replicas are, and a follower what its
  // leader says.

  // This broker leads from now on: records the start of the epoch at the present log end. Older or
  // equal epochs are ignored. Where others have copies the watermark stands until ReplicatedTo.
  // kWouldBlock, and nothing is changed, while a truncation is being written.
  virtual Status BecomeLeader(LeaderEpoch epoch, Replication replication) = 0;
  Status BecomeLeader(LeaderEpoch epoch) { return BecomeLeader(epoch, Replication::kNone); }
  // This broker follows: appends are refused with kNotLeader, and those that wait fail so.
  // Queued appends are still written. Until then ReplicatedTo has no effect, and AppendFetched
  // fails with kWouldBlock: the leader has not seen them, so they may diverge from its log.
  virtual Status BecomeFollower(LeaderEpoch epoch) = 0;

  // The calls below name the epoch `as` in which they were decided. In any other they have no
  // effect: what an earlier leader has said, or was told, does not hold for the records of this
  // one.

  virtual void ReplicatedTo(LeaderEpoch as, Offset end) = 0;
  // For a replica that is to join those in sync and ends there: what comes behind counts only when
  // it has that, too. False, and nothing is changed, if the high watermark is past it.
  virtual bool HoldAt(LeaderEpoch as, Offset end) = 0;

  // A follower that catches up takes its leader's arrival of the records below `end`, before it
  // appends them. Otherwise they would count as new.
  virtual Arrival ArrivalOf(Offset /*begin*/, Offset /*end*/) const { return {}; }
  virtual void ExpectArrival(LeaderEpoch /*as*/, Offset /*end*/, Arrival /*arrival*/) {}

  // Appends batches as a leader has stored them. They follow the log's end; where that log has been
  // compacted there may be gaps. `done` runs once, when all that were taken are written. Errors:
  // kNotLeader when this log does not follow in that epoch, kOutOfRange when a batch does not lie
  // behind the end; those of Append.
  using FetchedDone = std::move_only_function<void(Status)>;
  virtual void AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches,
                             FetchedDone done) = 0;
  // Cuts off what lies at `to` and behind, where this log went another way than its leader's.
  virtual void Truncate(LeaderEpoch as, Offset to, FetchedDone done) = 0;
  // Forgets all records, producers and open transactions, and begins anew at `log_start`: the log
  // that is copied begins behind our end. For a follower, and for the leader of a mirrored log.
  virtual void TruncateFullyAndStartAt(LeaderEpoch as, Offset log_start, FetchedDone done) = 0;
  // As AppendFetched, for a leader that copies a partition of another cluster: the batches keep
  // their offsets and get the leader epoch `as`. The caller has checked their CRCs. A gap is filled
  // with empty batches. kNotLeader when this log does not lead in that epoch or is not mirrored
  // (LogConfig::is_mirrored); kOutOfRange for offsets above 2^62 and gaps above 2^40.
  virtual void AppendMirrored(LeaderEpoch as, std::vector<SharedBytes> batches,
                              FetchedDone done) = 0;

  // `done` runs once, when all that was appended before this call is fsynced. It must not block.
  // Concurrent calls share an fsync.
  virtual void Sync(std::move_only_function<void(Status)> done) = 0;
  // See LogConfig::uses_keep_from. Not persisted.
  virtual void KeepFrom(Offset offset) = 0;

  // Gives the batch its offsets and hands it to the committer: the order of two appends is the
  // order of the two calls. `done` runs exactly once: before Append returns when the batch is
  // refused or a duplicate already committed, else on the committer thread when the batch is
  // durable to the degree that its LogConfig asks for. `done` must not block.
  // Errors: kOutOfOrderSequence, kFencedProducer, kInvalidTransactionState, kFencedCoordinator,
  // kStorage, kDiskFull, kShuttingDown, kNotFound (the partition was deleted).
  virtual void Append(records::ValidatedBatch batch, const AppendTerms& terms, AppendDone done) = 0;
  void Append(records::ValidatedBatch batch, AppendDone done) {
    Append(std::move(batch), AppendTerms(), std::move(done));
  }

  // To be called before a batch of a transaction is appended. kNoTicket: the transaction is open
  // here. Else its coordinator is to be asked first, and the ticket goes with the append.
  virtual TransactionTicket BeginTransaction(const records::BatchHeader& batch,
                                             FirstSequence first) = 0;

  // Reads whole batches from the one that holds `from`. An empty view at the end of the log or at
  // the upper bound. Errors: kOutOfRange (below the log start or above the log end), kWouldBlock,
  // kCorrupt, kStorage. Blocks only with ReadTier::kAll, and never for tiered storage: this and the
  // lookups by time start a download and fail with kRemotePending.
  virtual Result<ReadView> Read(Offset from, const ReadLimits& limits) const = 0;
  // After kRemotePending. False if that is over. Otherwise `wake` runs, on any thread, when the
  // download ends; but not if none could start, so wait with a timeout.
  virtual bool WatchRemote(Offset /*from*/, const std::function<void()>& /*wake*/) const {
    return false;
  }

  // Of tiered storage, if that is known without a download: an estimate of a record's timestamp,
  // and the size of all objects.
  virtual std::optional<TimestampMs> RemoteTimestampNear(Offset /*offset*/) const { return {}; }
  virtual std::optional<std::uint64_t> RemoteBytes() const { return {}; }
  // The size of its SSTs and segments, and of the memtables that stand for its share of the WAL.
  virtual std::optional<std::uint64_t> DiskBytes() const { return {}; }

  // For a follower that has got OFFSET_MOVED_TO_TIERED_STORAGE: in the background the log restarts
  // at the tiered end. Its leader holds the local log start for some seconds, to let it follow.
  virtual void AdoptTier(LeaderEpoch /*as*/) {}
  virtual void HoldLocalStart() {}
  // For a replica that is to lead in `as` and may lack tiered records. Whether it has them all; if
  // not, it gets them in the background, while it follows in that epoch.
  virtual bool CheckAgainstTier(LeaderEpoch /*as*/) { return true; }

  // No I/O.
  virtual ReplicaHealth health() const;
  // Takes effect at once. `done` runs once, when the mark is fsynced, and must not block.
  virtual void SetMark(ReplicaMark mark, bool is_set, std::move_only_function<void(Status)> done);

  // The first record below `upper_bound` with a timestamp of at least `target`. May block.
  virtual Result<std::optional<TimestampOffset>> FindTimestamp(TimestampMs target,
                                                               Offset upper_bound) const = 0;
  // The earliest record with the greatest timestamp below `upper_bound`. May block.
  virtual Result<std::optional<TimestampOffset>> FindMaxTimestamp(Offset upper_bound) const = 0;

  // The end of the greatest epoch that is not above `epoch` (KIP-320). One before the oldest known
  // ends where that begins; {-1, -1} for one that is yet to come.
  virtual EpochEnd EndOffsetForEpoch(LeaderEpoch epoch) const = 0;
  // The epoch that the record at `offset` was written in.
  virtual LeaderEpoch EpochAt(Offset offset) const = 0;

  // Moves the log start forward (DeleteRecords); what is below is invisible at once. `done` runs
  // once, with the new log start, when the move is durable. Above the high watermark: kOutOfRange.
  virtual void AdvanceLogStart(Offset to, std::move_only_function<void(Result<Offset>)> done) = 0;

  // Transactions that were aborted and overlap [from, to). They are forgotten together with their
  // records. For those of a view ask offsets() before the read and after this: if meanwhile
  // local_start has passed `from`, or clean_end has moved, the view may hold records of others.
  virtual std::vector<AbortedTransaction> AbortedTransactions(Offset from, Offset to) const = 0;
  virtual std::vector<ActiveProducer> ActiveProducers() const = 0;

  // Calls `wake` once, on any thread, when the high watermark is above `beyond`, the log is closed
  // or deleted, or by WakeAll. Returns 0 and calls nothing when one of the first is already so.
  using WatchId = std::uint64_t;
  virtual WatchId WatchHighWatermark(Offset beyond, std::move_only_function<void()> wake) = 0;
  // The same for the log end. Only where there are several copies.
  virtual WatchId WatchLogEnd(Offset beyond, std::move_only_function<void()> wake) = 0;
  virtual void Unwatch(WatchId id) = 0;  // no call of `wake` begins after this returns
  // Has all who watch the high watermark look again: another broker leads, and they can know.
  virtual void WakeAll() = 0;
};

// Whether a batch of `view`, read from `log`, holds records of an aborted transaction. See
// AbortedTransactions.
bool IsAbortedBatch(const PartitionLog& log, const ReadView& view,
                    const records::BatchHeader& header);

}  // namespace gneiss::engine
