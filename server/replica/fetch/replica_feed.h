// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "server/replica/fetch/fetch_pass.h"
#include "server/replica/fetch/fetch_session.h"
#include "server/replica/fetch/fetch_target.h"
#include "server/replica/fetch/fetched_partition.h"
#include "server/replica/replication/link_session.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

// ReplicaFeed is what one follower fetches from this broker: its fetch session (KIP-227). A
// partition is looked at when the follower names it or when its log calls; one without news costs
// nothing, however many there are.
//
// A request takes its turn with Begin, then looks at what is due, once or more often: Due, a pass
// over it, Judge. Tell ends it. A later request ends the turn of one that still waits.
// Threads: any. Lock order: its mutex, then those of replica sets and logs, then that of Calls.
class ReplicaFeed {
 public:
  explicit ReplicaFeed(BrokerId follower) : follower_(follower) {}
  ~ReplicaFeed();
  ReplicaFeed(const ReplicaFeed&) = delete;
  ReplicaFeed& operator=(const ReplicaFeed&) = delete;

  BrokerId follower() const { return follower_; }

  using Turn = std::int32_t;
  // What has become of the last answer.
  enum class LastAnswer : std::uint8_t {
    kNamed,    // the request names each partition that has moved on, as Kafka's Fetch does
    kWritten,  // what it had is in the follower's logs, unless the request says otherwise
    kLost,     // it has not arrived
  };
  // Before Begin. A follower that has just been unfenced joins the ISR of idle partitions at once.
  void SetFenced(bool is_fenced);
  // Takes over what a request names. Nothing: it is not the one that follows the last.
  std::optional<Turn> Begin(std::int32_t session_epoch, std::span<const FetchTarget> wanted,
                            std::span<const ForgottenTarget> forgotten, TimePoint now,
                            LastAnswer last = LastAnswer::kNamed) EXCLUDES(mutex_);

  // Partitions that may have news; those that had records last time come last.
  std::vector<FetchTarget> Due(Turn turn) EXCLUDES(mutex_);

  enum class News : std::uint8_t {
    kNone,
    kWatermark,  // nothing else, and the follower wants to hear of it soon
    kNow,        // records, errors, logs that have parted
    kTurnIsOver,
  };
  // What a look at Due() has found. Logs without records call from now on.
  News Judge(Turn turn, std::span<const FetchItem> items, std::span<const FetchedPartition> answers)
      EXCLUDES(mutex_);

  // Remembers what the follower is told by these answers: which of them have anything that it does
  // not know. Nothing: the turn is over.
  std::optional<std::vector<bool>> Tell(Turn turn, std::span<const FetchedPartition> answers)
      EXCLUDES(mutex_);

  // `wake` runs once, on any thread, when a log calls. False, and it is dropped: one has called.
  // With kRecords a new high watermark does not count, and waits for the next look.
  enum class Interest : std::uint8_t { kRecords, kAll };
  bool Listen(Turn turn, std::move_only_function<void()> wake, Interest interest = Interest::kAll) {
    return calls_->Listen(turn, std::move(wake), interest);
  }
  void StopListening(Turn turn) { calls_->StopListening(turn); }
  // A function for any thread that counts as a log's call.
  std::function<void()> Waker() const;

 private:
  struct Entry {
    FetchTarget target;
    Offset told_watermark = kNoOffset;
    Offset told_log_start = kNoOffset;
    Offset shipped_to = kNoOffset;               // the end of the records that the last answer had
    LeaderEpoch shipped_epoch = kNoLeaderEpoch;  // of the last of them
    std::shared_ptr<engine::PartitionLog> log;   // these two as they were when it was last read
    std::shared_ptr<ReplicaSet> replicas;
    engine::PartitionLog::WatchId end_watch = 0;
    engine::PartitionLog::WatchId watermark_watch = 0;
    bool is_due = false;
  };
  using EntryPtr =
      std::shared_ptr<Entry>;  // shared with the logs' callbacks, which only pass it on

  // Entries whose logs have called. Threads: any.
  class Calls {
   public:
    // It wakes a listener that has at least this interest.
    void Add(EntryPtr entry, Interest least = Interest::kRecords) EXCLUDES(mutex_);
    std::vector<EntryPtr> Take() EXCLUDES(mutex_);
    bool Listen(Turn turn, std::move_only_function<void()> wake, Interest interest)
        EXCLUDES(mutex_);
    void StopListening(Turn turn) EXCLUDES(mutex_);

   private:
    Mutex mutex_;
    std::vector<EntryPtr> called_ GUARDED_BY(mutex_);
    std::move_only_function<void()> wake_ GUARDED_BY(mutex_);
    bool has_records_ GUARDED_BY(mutex_) = false;
    Interest interest_ GUARDED_BY(mutex_) = Interest::kAll;
    Turn listening_ GUARDED_BY(mutex_) = kInitialFetchEpoch;  // whose `wake_` that is
  };

  void TakeLast(LastAnswer last) REQUIRES(mutex_);
  void Want(const FetchTarget& target) REQUIRES(mutex_);
  void Forget(const ForgottenTarget& target) REQUIRES(mutex_);
  void TakeCalls() REQUIRES(mutex_);
  void FindMissed(TimePoint now) REQUIRES(mutex_);
  void Watch(const EntryPtr& entry, Offset high_watermark) REQUIRES(mutex_);
  static void StopWatching(Entry& entry);
  static bool MustTell(const FetchedPartition& answer);
  static bool IsNew(const Entry& entry, const FetchedPartition& answer);

  const BrokerId follower_;
  const std::shared_ptr<Calls> calls_ = std::make_shared<Calls>();
  Mutex mutex_;
  Turn turn_ GUARDED_BY(mutex_) = kInitialFetchEpoch;
  std::unordered_map<PartitionKey, EntryPtr, PartitionKeyHash> entries_ GUARDED_BY(mutex_);
  std::vector<EntryPtr> due_ GUARDED_BY(mutex_);
  std::vector<EntryPtr> looked_at_ GUARDED_BY(mutex_);  // what the last Due has given out
  std::vector<EntryPtr> told_ GUARDED_BY(mutex_);       // what the last answer was about
  TimePoint looked_for_missed_ GUARDED_BY(mutex_);
  bool is_fenced_ GUARDED_BY(mutex_) = false;
};

// ReplicaFeeds keeps the feeds of all followers between their requests. Threads: any.
class ReplicaFeeds {
 public:
  std::shared_ptr<ReplicaFeed> Find(BrokerId follower, std::int32_t id) EXCLUDES(mutex_);
  // Its id from now on. A follower has as many as it has threads that fetch: of more than a few the
  // one that was not used for longest is forgotten.
  std::int32_t Add(std::shared_ptr<ReplicaFeed> feed) EXCLUDES(mutex_);
  void Close(BrokerId follower, std::int32_t id) EXCLUDES(mutex_);

 private:
  struct Slot {
    std::shared_ptr<ReplicaFeed> feed;
    std::uint64_t used = 0;  // a later use has a higher number
  };
  std::shared_ptr<ReplicaFeed> MakeRoom(BrokerId follower) REQUIRES(mutex_);

  Mutex mutex_;
  std::map<std::pair<BrokerId, std::int32_t>, Slot> slots_ GUARDED_BY(mutex_);
  std::uint64_t uses_ GUARDED_BY(mutex_) = 0;
  std::mt19937 random_ GUARDED_BY(mutex_){std::random_device{}()};
};

}  // namespace gneiss::server
