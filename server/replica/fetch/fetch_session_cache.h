// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <span>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/base/error_mapping.h"
#include "server/base/limits.h"
#include "server/replica/fetch/fetch_session.h"

namespace gneiss::server {

class ReplicaFeeds;

// What a fetch request says about its session.
struct FetchSessionRequest {
  std::int32_t session_id = kNoFetchSession;
  std::int32_t session_epoch = kFinalFetchEpoch;
  TopicNaming naming = TopicNaming::kByName;
  std::vector<FetchTarget> wanted;
  std::vector<ForgottenTarget> forgotten;
  // Differs whenever leaders, topics or ACLs may have changed. To be taken before they are read.
  std::uint64_t generation = 0;
};

// The partitions that one fetch is to read, and what its session makes of the answer.
struct FetchScope {
  enum class Kind {
    kSessionless,
    kNewSession,   // the answer may open a session
    kIncremental,  // the answer carries only what changed
  };
  // Set when the session does not take the request; there is nothing to read then.
  ErrorCode error = ErrorCode::kNone;
  Kind kind = Kind::kSessionless;
  TopicNaming naming = TopicNaming::kByName;
  std::int32_t session_id = kNoFetchSession;
  std::int32_t next_epoch = kFinalFetchEpoch;  // of the session while this request is served
  std::vector<FetchTarget> targets;

  // The session's idle partitions, which `targets` lacks.
  struct Idle {
    std::size_t count = 0;
    std::shared_ptr<LogNotices> notices{};  // null if there are none
  };
  Idle idle{};

  std::size_t size() const { return targets.size() + idle.count; }
};

// How a fetch is to be answered.
struct FetchSessionAnswer {
  ErrorCode error = ErrorCode::kNone;  // with an error nothing is sent but itself
  std::int32_t session_id = kNoFetchSession;
  std::vector<bool> must_send;  // for each target; empty: all of them
};

// FetchSessionCache keeps the fetch sessions of all connections (KIP-227): at most `slots`, with at
// most `partitions_max` partitions together. When it is full a new session takes the place of one
// that was idle for two minutes, or of one that is two minutes old and smaller; otherwise its
// client gets no session and sends full requests, as does one whose session would outgrow the
// cache. Work on a large session, its making and its end do not hold up the others. Threads: any.
// Lock order: a session's mutex, then the cache's.
class FetchSessionCache {
 public:
  // Only a session of so many partitions has idle ones.
  static constexpr std::size_t kLargeSession = 16;
  // No log reports a new log start offset, so all partitions are read again after this time for
  // each of them. That costs the same per second in a session of any size.
  static constexpr std::chrono::milliseconds kIdleTimePerPartition{5};

  FetchSessionCache(std::size_t slots, Clock& clock,
                    std::size_t partitions_max = limits::kFetchSessionPartitionsMax);
  ~FetchSessionCache();

  // Takes a request into its session. The session's epoch advances here, not with the answer.
  FetchScope Begin(FetchSessionRequest request) EXCLUDES(mutex_);

  // Closes what Begin opened: opens the new session or picks what changed since the last answer.
  // `answers[i]` belongs to `scope.targets[i]`.
  FetchSessionAnswer End(const FetchScope& scope, std::span<const FetchedPartition> answers,
                         FetchSession::IdleLogs idle_logs = {}) EXCLUDES(mutex_);

  // Adds idle partitions to `scope.targets`: those with news, or all. If the session is gone or the
  // request was overtaken, `scope` gets an error and has no targets.
  enum class Activation : std::uint8_t { kNoticed, kAll };
  void Activate(FetchScope& scope, Activation which) EXCLUDES(mutex_);

  // Followers have sessions of their own kind, which nobody takes from them.
  ReplicaFeeds& replica_feeds() { return *replica_feeds_; }

  std::size_t size() const EXCLUDES(mutex_);
  struct Metrics {
    std::size_t sessions = 0;
    std::size_t partitions = 0;  // of all sessions
    std::uint64_t evictions = 0;
  };
  Metrics metrics() const EXCLUDES(mutex_);

 private:
  // The cache's mutex guards all of it but for a large session, which has one of its own. What has
  // become large stays so.
  struct Slot {
    Slot(std::int32_t id, TopicNaming naming) : session(id, naming) {}
    FetchSession session;
    // Guarded like `session`. Idle partitions stay so until then, and in this generation.
    TimePoint idle_until;
    std::uint64_t generation = 0;
    Mutex mutex;
    bool is_large = false;
    TimePoint created;
    TimePoint used;
    std::size_t size = 0;  // when it was last used, as in by_size_
  };
  using SlotPtr = std::shared_ptr<Slot>;  // to be destroyed without the mutex
  using Slots = std::unordered_map<std::int32_t, SlotPtr>;

  FetchScope Continue(Slot& slot, const FetchSessionRequest& request) const;
  void ListTargets(Slot& slot, Activation which, FetchScope& scope) const;
  static FetchSessionAnswer Answer(FetchSession& session, const FetchScope& scope,
                                   std::span<const FetchedPartition> answers,
                                   FetchSession::IdleLogs idle_logs = {});
  FetchScope BeginIncremental(const FetchSessionRequest& request) EXCLUDES(mutex_);
  // What a request has made of its session, which may have lost its last partition, or have become
  // too large for the cache.
  FetchScope Settle(Slot& slot, FetchScope scope) REQUIRES(mutex_);
  std::int32_t Open(const FetchScope& scope, std::span<const FetchedPartition> answers)
      EXCLUDES(mutex_);
  void Close(std::int32_t id) EXCLUDES(mutex_);
  bool HasRoom(std::size_t partitions) const REQUIRES(mutex_) {
    return slots_.size() < slots_max_ && HasRoomFor(partitions);
  }
  bool HasRoomFor(std::size_t partitions) const REQUIRES(mutex_) {
    return partitions_ + partitions <= partitions_max_;
  }
  // Takes one session away for a new one of so many partitions, if there is one that may go.
  SlotPtr Evict(std::size_t partitions) REQUIRES(mutex_);
  void Touch(Slot& slot, std::size_t size) REQUIRES(mutex_);
  SlotPtr Remove(std::int32_t id) REQUIRES(mutex_);
  std::int32_t NewId() REQUIRES(mutex_);

  const std::unique_ptr<ReplicaFeeds> replica_feeds_;
  const std::size_t slots_max_;
  const std::size_t partitions_max_;
  Clock& clock_;
  mutable Mutex mutex_;
  Slots slots_ GUARDED_BY(mutex_);
  std::size_t partitions_ GUARDED_BY(mutex_) = 0;  // of all slots, by their size
  std::uint64_t evictions_ GUARDED_BY(mutex_) = 0;
  // Both orders serve eviction: the longest unused, and the smallest.
  std::set<std::pair<TimePoint, std::int32_t>> by_use_ GUARDED_BY(mutex_);
  std::set<std::pair<std::size_t, std::int32_t>> by_size_ GUARDED_BY(mutex_);  // old enough only
  std::mt19937 random_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
