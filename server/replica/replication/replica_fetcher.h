// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/config/replica_fetch_settings.h"
#include "server/net/client/peer_connection.h"
#include "server/quota/replication_throttle.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/follow_progress.h"
#include "server/replica/replication/follower_state.h"
#include "server/replica/replication/leader_calls.h"
#include "server/replica/replication/link_mailbox.h"
#include "server/replica/replication/link_session.h"
#include "server/replica/replication/log_dir_speeds.h"

namespace gneiss::server {

// ReplicaFetcher fetches partitions that follow one leader on one connection: from a broker of ours
// by FetchWriteBatches, else, and where that does not work, by Kafka's Fetch.
//
// A round: what the metadata and the logs have reported is taken in; one request names what has
// changed; each partition's records are checked and go to its log; the next round begins when all
// have been written, or without those that take longer. So a slow disk, a damaged batch or a
// partition that the leader refuses holds up nobody else.
// Threads: BecomeFollower, Forget, LetGo and BeginStop any; the rest is done on a thread of the
// link's own.
class ReplicaFetcher {
 public:
  // Asked before committed records are truncated; true keeps them. Empty: never.
  using DistrustsLeader = std::function<bool(const TopicPartition&)>;
  // Runs `read` on a thread of that log directory. Empty: the appends read for themselves.
  using PostRead = std::function<void(int log_dir, std::move_only_function<void()> read)>;

  struct Options {
    BrokerId leader{-1};
    BrokerId own_id{-1};
    std::function<std::int64_t()> broker_epoch;  // of our registration
    std::function<Result<HostPort>()> address;   // of the leader, as the metadata have it
    ReplicaFetchSettings settings{};
    PeerOptions peer{};
    // A leader that has nothing to wait for is silent for so long at most, as far as we know.
    std::chrono::milliseconds patience{};
    ReplicationThrottle* throttle = nullptr;  // outlives the link; null: there is none
    DistrustsLeader distrusts_leader{};
    PostRead read_producers{};
    // A partition that was to go is at rest. On the link's thread.
    std::function<void(const PartitionKey&, const FollowProgress*)> has_let_go{};
  };

  explicit ReplicaFetcher(Options options);
  ~ReplicaFetcher();  // waits for the thread
  ReplicaFetcher(const ReplicaFetcher&) = delete;
  ReplicaFetcher& operator=(const ReplicaFetcher&) = delete;

  // From now on this partition is fetched, in its leader epoch; replaces what was said of it
  // before.
  void BecomeFollower(PartitionPtr partition, std::shared_ptr<FollowProgress> progress);
  void Forget(const PartitionKey& key);
  // The partition is to go on by another link in the same epoch. That must not begin before the log
  // has done what it was told here, as a cut that comes late would hit what has been fetched since:
  // has_let_go says when.
  void LetGo(const PartitionKey& key, std::shared_ptr<FollowProgress> progress);
  // The thread ends soon.
  void BeginStop();

  bool connected() const { return connected_.load(std::memory_order_relaxed); }
  // Whether it speaks FetchWriteBatches.
  bool ships() const { return ships_.load(std::memory_order_relaxed); }
  // Answers for a partition whose records were refused, since the start.
  std::uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }
  // Committed records that were cut off because the leader does not have them, since the start.
  std::uint64_t cut_records() const { return cut_records_.load(std::memory_order_relaxed); }

 private:
  using Phase = FollowerState::Phase;

  struct Slot {
    std::uint64_t number;  // tells it from an earlier one of the same partition
    PartitionPtr partition;
    std::shared_ptr<FollowProgress> progress;
    FollowerState state;
    std::optional<std::uint64_t> round{};      // that waits for its log's work
    bool goes_elsewhere = false;               // when that is done
    Offset leader_high_watermark = kNoOffset;  // of the last response
    bool has_refused_truncation = false;
    TimePoint work_began{};
    // An append, and the log end offset for which it was fetched, while cold producers are read.
    std::optional<std::pair<LogWork, Offset>> awaits_producers{};
  };

  void Run();
  // Takes in what has happened until there is something to ask; false: the link is to stop.
  bool Gather();
  std::optional<TimePoint> GatherUntil(TimePoint now, TimePoint patience);
  void TakeIn(LinkMailbox::Mail mail);
  void TakeInWork(const LinkMailbox::Ticket& ticket, Status status, TimePoint at);
  void EndPauses(TimePoint now);
  bool HoldsTooMuch();
  bool SuspendSlowLogDirs();

  bool Connect();
  void Lose(const Error& why);
  void NoteAnswer();
  void NoteNoAnswer();
  void AskForEnds();
  void Fetch();
  std::chrono::milliseconds WaitMax() const;
  Result<LeaderAnswers> Call(const LinkSession::Request& request, std::chrono::milliseconds wait);
  // An answer came so long after it was due, or did not.
  void LearnPatience(std::chrono::nanoseconds late, bool is_answered);
  void TakeAnswers(const LeaderAnswers& answers);
  void TakeAnswer(const PartitionKey& key, const LeaderAnswer& answer);

  // Has the log do what the state has said.
  void Perform(const PartitionKey& key, Slot& slot, LogWork work);
  bool ReadColdProducers(const LinkMailbox::Ticket& ticket, const Slot& slot, const LogWork& work);
  void StartWork(const LinkMailbox::Ticket& ticket, const Slot& slot, LogWork work);
  bool RefusesTruncation(const Slot& slot, const LogWork& work) const;
  void ReportCut(const Slot& slot, const LogWork& work);
  // Sees to it that the partition is asked for again, or why not.
  void GoOn(const PartitionKey& key, Slot& slot);
  std::chrono::milliseconds PauseOf(const Slot& slot, TimePoint now) const;
  void Drop(const PartitionKey& key);
  Slot* Find(const LinkMailbox::Ticket& ticket);

  const Options options_;
  const std::shared_ptr<LinkMailbox> mailbox_;  // the logs may report to it later than we are there
  std::atomic<bool> connected_ = false;
  std::atomic<bool> ships_ = false;
  std::atomic<std::uint64_t> refused_ = 0;
  std::atomic<std::uint64_t> cut_records_ = 0;

  // All of this is the thread's.
  std::unique_ptr<PeerConnection> connection_;
  TimePoint connect_at_;  // not earlier
  int failures_ = 0;      // of the connection, one after the other
  int unanswered_ = 0;    // FetchWriteBatches without a good answer, one after the other
  TimePoint ship_at_;     // connections speak it again from then on
  std::chrono::milliseconds patience_;
  LinkSession session_;
  std::unordered_map<PartitionKey, Slot, PartitionKeyHash> slots_;
  std::multimap<TimePoint, LinkMailbox::Ticket> pauses_;
  std::vector<PartitionKey> without_ends_;  // may have gone on since
  std::uint64_t last_number_ = 0;
  std::uint64_t round_ = 0;
  std::size_t writing_ = 0;  // logs that work
  std::size_t awaited_ = 0;  // those of them that got their work in this round
  // The last round in which an append had to wait for its producers to be read.
  std::optional<std::uint64_t> reads_producers_in_;
  TimePoint hurry_until_;  // partitions came lately, and more may follow
  // Answers of which some log still holds a part.
  std::vector<std::pair<std::weak_ptr<const void>, std::size_t>> held_;
  // The partitions of these log directories are not fetched until the slots with these numbers are
  // written.
  std::map<int, std::set<std::uint64_t>> suspended_;
  TimePoint check_slow_at_;
  LogDirSpeeds speeds_;

  std::thread thread_;
};

}  // namespace gneiss::server
