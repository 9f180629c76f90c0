// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/base/loops/once_callback.h"
#include "server/coordinator/runtime/alarm.h"
#include "server/coordinator/runtime/coordinator_record.h"
#include "server/coordinator/runtime/state_memory.h"
#include "server/coordinator/transaction/open_transactions.h"
#include "server/coordinator/transaction/state/transaction.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/partitions/transaction_markers.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

struct TransactionDescription {
  ErrorCode error = ErrorCode::kNone;
  TransactionSnapshot state{};
};

struct ListedTransaction {
  std::string transactional_id;
  ProducerId producer_id;
  TransactionPhase phase;
  TimestampMs started;
};
struct TransactionList {
  ErrorCode error = ErrorCode::kNone;
  std::vector<ListedTransaction> transactions{};
};

// TransactionShard serves the transactional ids of one partition of __transaction_state, as long as
// this broker leads it: it runs their state machines, writes each transition before it shows, and
// has the partitions told how transactions end, again and again until all of them know.
//
// A call that comes while the one before is still being carried out waits for it for a moment,
// where Kafka sends the client away to come again.
// Threads: any. One mutex guards everything; it is never held across an append or an answer.
class TransactionShard : public std::enable_shared_from_this<TransactionShard> {
 public:
  // Runs once, on any thread, never under the mutex.
  template <class T>
  using Answer = std::move_only_function<void(T)>;
  using Snapshots = std::map<std::string, TransactionSnapshot>;
  // What a call does while the one before is still being carried out.
  enum class WhileBusy { kWait, kGiveUp };

  // What it stands on. Any thread may call these.
  struct Parts {
    Clock& clock;
    std::function<PartitionPtr()> partition;        // that it writes to; null: it is not led here
    std::function<std::int16_t()> cluster_version;  // transaction.version
    std::function<bool()> uses_random_ids = [] { return false; };
    std::function<bool(const TopicPartition&)> exists;
    std::function<void(Answer<Result<ProducerId>>)> new_producer_id;
    // See TransactionMarkers::WriteMarkers.
    std::function<void(TransactionMarker, std::vector<TopicPartition>,
                       std::optional<CoordinatorAppend>, Answer<std::vector<ErrorCode>>)>
        write_markers;
    // See TransactionSync.
    std::function<bool(const std::set<TopicPartition>&)> needs_sync =
        [](const std::set<TopicPartition>&) { return false; };
    std::function<void(const std::set<TopicPartition>&, Answer<Status>)> sync{};
    // Set only on a standalone broker. Where it holds, a producer's transition shares the fsync of
    // the batch or the markers that follow it.
    std::function<bool(const Partition&, const std::set<TopicPartition>&)> shares_wal{};
  };
  struct Settings {
    std::chrono::milliseconds wait_max{100};
    std::chrono::milliseconds idle_max{std::chrono::hours(24 * 7)};
    // After this a call whose write waits for the ISR gets kCoordinatorNotAvailable. The write
    // stays pending. None: writes wait for no replica.
    std::optional<std::chrono::milliseconds> write_timeout{};
  };

  TransactionShard(const Settings& settings, Parts parts)
      : settings_(settings), parts_(std::move(parts)) {}

  // What an id counts against the memory limit.
  static std::size_t BytesOf(const std::string& id, const TransactionSnapshot& state);

  // `alarm` has Tick() called. Before everything else.
  void set_alarm(std::unique_ptr<Alarm> alarm) { alarm_ = std::move(alarm); }

  // Until it has been called, every call is answered with kCoordinatorLoadInProgress. Partitions
  // that an earlier coordinator may not have told are told again; `settled` runs once all of them
  // know, or when the shard is closed before.
  void Start(Snapshots stored, std::move_only_function<void()> settled = {}) EXCLUDES(mutex_);
  void StartEmpty() EXCLUDES(mutex_) { Start({}); }
  // Answers everybody who waits, and every later call, with `error`.
  void Close(ErrorCode error) EXCLUDES(mutex_);

  // The events of Transaction. An id that is not known has kInvalidProducerIdMapping, unless Init
  // makes it.
  void Init(std::string transactional_id, std::chrono::milliseconds timeout,
            std::optional<ProducerIdentity> caller, Answer<ProducerAnswer> answer);
  void AddPartitions(std::string transactional_id, const ProducerIdentity& caller,
                     std::vector<TopicPartition> partitions, std::int16_t version,
                     Answer<ProducerAnswer> answer, WhileBusy busy = WhileBusy::kWait);
  void End(std::string transactional_id, const ProducerIdentity& caller, TransactionResult result,
           std::int16_t version, Answer<ProducerAnswer> answer);
  std::vector<ErrorCode> Verify(const std::string& transactional_id, const ProducerIdentity& caller,
                                const std::vector<TopicPartition>& partitions) const
      EXCLUDES(mutex_);
  // While Transaction::may_lack_partitions, RestorePartitions takes the place of Verify.
  bool MayLackPartitions(const std::string& transactional_id) const EXCLUDES(mutex_);
  void RestorePartitions(std::string transactional_id, const ProducerIdentity& caller,
                         std::vector<TopicPartition> partitions, Answer<ProducerAnswer> answer);

  TransactionDescription Describe(const std::string& transactional_id) const EXCLUDES(mutex_);
  TransactionList List() const EXCLUDES(mutex_);
  std::size_t Count() const EXCLUDES(mutex_);
  bool IsLoading() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return mode_ == Mode::kLoading;
  }
  void AddMetrics(TransactionMetrics& out) const EXCLUDES(mutex_);

  // To be called now and then; they look at all ids.
  void AbortLate() EXCLUDES(mutex_);
  void ExpireIdle() EXCLUDES(mutex_);
  // Acts on the deadlines that have passed.
  void Tick() EXCLUDES(mutex_);

 private:
  enum class Mode { kLoading, kServing, kClosed };
  using Deliveries = std::vector<std::move_only_function<void()>>;
  // What becomes of a write, as clients are told it.
  using Written = std::move_only_function<void(ErrorCode)>;

  // A call on its way. It may be made several times: when what it waits for has ended, and when it
  // has got a producer id.
  struct Call {
    std::string transactional_id;
    std::function<TransactionStep(Transaction&, const TransactionContext&)> make;
    Answer<ProducerAnswer> answer;
    TimePoint waits_until{};
    bool may_be_new = false;  // an id that is not known is made
    bool may_defer_sync = false;
    std::optional<ProducerId> fresh_id{};
  };
  struct Entry {
    Transaction transaction;
    std::list<Call> waiting{};                             // an empty deque would take 600 bytes
    std::weak_ptr<OnceCallback<ProducerAnswer>> writer{};  // the call whose write is pending
    TimePoint writer_waits_until{};
    std::optional<TimePoint> markers_again{};  // some partition could not be told
    std::optional<TimePoint> apart_from{};     // then the others do not wait for it any more
    std::optional<TimePoint> wake{};           // its entry in deadlines_
    StateCharge<StateKind::kTransactions> charge{};
    bool syncs_markers = false;
    Written unsynced_decision{};  // answers an EndTxn whose record shares the markers' fsync
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  struct Write;
  struct Ending;

  ErrorCode CheckServing() const REQUIRES(mutex_);
  TransactionContext Context(std::optional<ProducerId> fresh_id = {}) const;
  Call NewCall(std::string transactional_id, Answer<ProducerAnswer> answer) const;
  static void Deliver(Deliveries deliveries);

  void Make(Call call) EXCLUDES(mutex_);
  void MakeLocked(Call call, Deliveries& out) REQUIRES(mutex_);
  Answer<ProducerAnswer> WithWriteTimeout(Entries::iterator entry, Answer<ProducerAnswer> answer)
      REQUIRES(mutex_);
  void GetProducerId(Call call) EXCLUDES(mutex_);

  // Writes what is pending of these ids, as one batch.
  void Store(const std::vector<std::string>& transactional_ids, Written done, Deliveries& out,
             bool may_defer_sync = false) REQUIRES(mutex_);
  void Append(Write write) EXCLUDES(mutex_);
  void EndAppend(Write write, const Partition& partition, const Status& status) EXCLUDES(mutex_);
  void EndStore(Write write, const Status& status) EXCLUDES(mutex_);
  void AnswerWhenSynced(Written answer) const EXCLUDES(mutex_);
  // Goes on with an id of which nothing is pending any more.
  void Settle(Entries::iterator entry, Deliveries& out) REQUIRES(mutex_);
  void TellSettled(Deliveries& out) REQUIRES(mutex_);

  static Ending EndingOf(Entries::const_iterator entry);
  void WriteMarkers(Entries::iterator entry, Deliveries& out) REQUIRES(mutex_);
  void SendEnding(Ending ending) EXCLUDES(mutex_);
  // Markers alone, for partitions that this broker leads; then WriteMarkers for the rest.
  void WriteApart(Entries::iterator entry, Deliveries& out) REQUIRES(mutex_);
  void SendApart(Ending ending) EXCLUDES(mutex_);
  void EndApart(const std::string& transactional_id, const std::vector<TopicPartition>& told,
                const std::vector<ErrorCode>& codes) EXCLUDES(mutex_);
  void EndMarkers(const std::string& transactional_id, const std::vector<TopicPartition>& told,
                  const std::vector<ErrorCode>& codes) EXCLUDES(mutex_);
  std::vector<TopicPartition> Done(const std::vector<TopicPartition>& told,
                                   const std::vector<ErrorCode>& codes) const;

  void SetWake(Entries::iterator entry, TimePoint deadline) REQUIRES(mutex_);
  void TickOne(Entries::iterator entry, TimePoint now, Deliveries& out) REQUIRES(mutex_);

  const Settings settings_;
  const Parts parts_;
  std::unique_ptr<Alarm> alarm_;

  mutable Mutex mutex_;
  Mode mode_ GUARDED_BY(mutex_) = Mode::kLoading;
  ErrorCode closed_error_ GUARDED_BY(mutex_) = ErrorCode::kNotCoordinator;
  Entries entries_ GUARDED_BY(mutex_);
  std::set<std::string> unsettled_ GUARDED_BY(mutex_);  // ids that `settled_` waits for
  std::move_only_function<void()> settled_ GUARDED_BY(mutex_);
  TransactionCounters counters_ GUARDED_BY(mutex_);
  // When an id wants to be looked at, or earlier: one that need not be any more stays until then.
  std::set<std::pair<TimePoint, std::string>> deadlines_ GUARDED_BY(mutex_);
  std::optional<TimePoint> alarm_time_ GUARDED_BY(mutex_);  // what the alarm is set to
};

}  // namespace gneiss::server
