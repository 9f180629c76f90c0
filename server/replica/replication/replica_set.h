// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/uuid.h"
#include "server/quota/replication_throttle.h"
#include "server/replica/replication/leader_state.h"

namespace gneiss::server {

// ReplicaSet is the replicas of one partition that this broker leads, for one leader epoch. It
// tells the log up to where records are safe, and the controller who is in sync.
// Threads: any. Lock order: its mutex, then the log's. The log answers appends and wakes watchers
// under it, so those must not call back.
class ReplicaSet : public std::enable_shared_from_this<ReplicaSet> {
 public:
  using Fetcher = LeaderState::Fetcher;
  using Position = LeaderState::Position;

  struct Options {
    TopicPartition tp;
    Uuid topic_id;
    std::shared_ptr<engine::PartitionLog> log;
    LeaderState::Terms terms;
    // There is a proposal() for the controller. Must not call back.
    std::function<void(std::shared_ptr<ReplicaSet>)> propose;
    ReplicationThrottle* throttle = nullptr;  // outlives it; null: there is none
  };

  // REQUIRES: the log leads in the image's epoch.
  static std::shared_ptr<ReplicaSet> Create(Options options, const PartitionImage& image,
                                            std::int32_t min_insync_replicas, TimePoint now);

  // The metadata or the topic's settings have changed, the leader epoch has not.
  void Changed(const PartitionImage& image, std::int32_t min_insync_replicas, TimePoint now)
      EXCLUDES(mutex_);
  // The epoch is over, or there is no other replica any more: the log hears nothing from now on.
  void Close() EXCLUDES(mutex_);
  bool is_closed() const EXCLUDES(mutex_);
  // As Close before the epoch is over: the log refuses appends, and those that wait for replicas.
  void Resign() EXCLUDES(mutex_);

  // As LeaderState::OnFetch. FENCED_LEADER_EPOCH when the epoch is over.
  ErrorCode OnFetch(const Fetcher& who, const Position& at, TimePoint now) EXCLUDES(mutex_);
  void MaybeShrinkIsr(TimePoint now) EXCLUDES(mutex_);
  // As LeaderState::IsInSync; false when the epoch is over.
  bool IsInSync(BrokerId id) const EXCLUDES(mutex_);
  bool Fetches(BrokerId id, TimePoint now) const EXCLUDES(mutex_);  // as LeaderState::Fetches
  // As LeaderState::OnIdleFetch; whether it is in sync.
  bool OnIdleFetch(BrokerId id, TimePoint now) EXCLUDES(mutex_);

  // Whether what is sent of the partition counts towards the throttle.
  void SetThrottled(bool throttled) { is_throttled_ = throttled; }
  // How long a follower has to wait for records, as it is out of sync and too much was sent.
  std::chrono::milliseconds PauseOf(BrokerId id, TimePoint now) const EXCLUDES(mutex_);
  void CountSent(std::size_t bytes, TimePoint now) const;

  std::optional<IsrProposal> proposal() const EXCLUDES(mutex_);
  // What has come of it: by how many members the ISR has grown.
  int OnAlterPartitionResponse(const IsrProposal& asked, const IsrAnswer& answer, TimePoint now)
      EXCLUDES(mutex_);

  std::vector<BrokerId> Electable() const EXCLUDES(mutex_);  // as LeaderState::Electable
  // Those in sync that have the record at `offset`, the one that is furthest first.
  std::vector<BrokerId> HoldersOf(Offset offset) const EXCLUDES(mutex_);
  // All in-sync replicas have let go of what is below it.
  Offset low_watermark() const EXCLUDES(mutex_);

  const TopicPartition& tp() const { return options_.tp; }
  const Uuid& topic_id() const { return options_.topic_id; }
  LeaderEpoch leader_epoch() const { return leader_epoch_; }
  // Where the epoch began. A watermark below it is not yet all that the last leader has told.
  Offset epoch_start() const { return epoch_start_; }

  // These lock nothing: members of the ISR that counts, and how many there have to be, which is
  // min.insync.replicas as far as there are so many replicas.
  std::size_t in_sync() const { return in_sync_.load(std::memory_order_relaxed); }
  std::size_t min_in_sync() const { return min_in_sync_.load(std::memory_order_relaxed); }
  std::size_t replicas() const { return replicas_.load(std::memory_order_relaxed); }
  bool has_enough() const { return in_sync() >= min_in_sync(); }

 private:
  ReplicaSet(Options options, const PartitionImage& image, std::int32_t min_insync_replicas,
             TimePoint now);
  // Tells the others what the state says now.
  void Tell() REQUIRES(mutex_);

  const Options options_;
  const LeaderEpoch leader_epoch_;
  const Offset epoch_start_;
  std::atomic<std::size_t> in_sync_ = 0;
  std::atomic<std::size_t> min_in_sync_ = 0;
  std::atomic<std::size_t> replicas_ = 0;
  std::atomic<bool> is_throttled_ = false;
  mutable Mutex mutex_;
  LeaderState state_ GUARDED_BY(mutex_);
  Offset told_ GUARDED_BY(mutex_) = kNoOffset;  // the bound that the log has
  bool proposed_ GUARDED_BY(mutex_) = false;    // somebody knows of the proposal
  bool closed_ GUARDED_BY(mutex_) = false;
};

// Of a partition that is led here (null: it has no other replicas). What is appended for all of
// them would be answered only when another one is back, so it is refused.
inline bool LacksReplicas(const std::shared_ptr<ReplicaSet>& replicas) {
  return replicas != nullptr && !replicas->has_enough();
}

inline bool HasLeadershipEnded(const std::shared_ptr<ReplicaSet>& replicas) {
  return replicas != nullptr && replicas->is_closed();
}

// The replica that a request comes from, with what the metadata say of its broker.
ReplicaSet::Fetcher FetcherIn(const MetadataImage& image, BrokerId id, std::int64_t broker_epoch);

}  // namespace gneiss::server
