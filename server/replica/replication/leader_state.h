// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "server/base/error_mapping.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The bound of a watermark that no other replica holds back.
inline constexpr Offset kEndless{std::numeric_limits<std::int64_t>::max()};
// Of a broker that is too old to tell its own.
inline constexpr std::int64_t kNoBrokerEpoch = -1;

// A set of in-sync replicas (ISR) that a leader asks the controller for.
struct IsrProposal {
  struct Member {
    BrokerId id{-1};
    std::int64_t broker_epoch = kNoBrokerEpoch;  // in which it has told its progress, if known
    bool operator==(const Member&) const = default;
  };
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::int32_t partition_epoch = -1;  // the change that it follows upon
  std::vector<Member> isr;
  bool operator==(const IsrProposal&) const = default;
};

// What the controller has made of one. With an error the rest means nothing.
struct IsrAnswer {
  ErrorCode error = ErrorCode::kNone;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::int32_t partition_epoch = -1;
  std::vector<BrokerId> isr;
};

// LeaderState is the leader's side of one partition, for one leader epoch: how far the replicas
// are, which of them are in sync, and up to where records are safe. Progress that was told in an
// earlier epoch means nothing, so each epoch has a state of its own.
//
// A smaller ISR counts when the controller has said so, a larger one as soon as it is proposed
// (KIP-497): whichever of them a new leader is elected from, it has all that was called safe.
// Pure: no clock, no I/O. Threads: one at a time.
class LeaderState {
 public:
  struct Terms {
    BrokerId self{-1};
    std::chrono::milliseconds lag_max{30'000};  // replica.lag.time.max.ms
  };
  // A replica that asks, and what the metadata say of its broker.
  struct Fetcher {
    BrokerId id{-1};
    std::int64_t broker_epoch = kNoBrokerEpoch;      // as it says itself
    std::int64_t registered_epoch = kNoBrokerEpoch;  // as registered; none: unknown
    bool may_join = false;                           // neither fenced nor about to stop
  };
  // What a replica has: all from `log_start` to `end`. One with a hole at `end` reports a higher
  // `log_start`, and does not join the ISR.
  struct Position {
    Offset end;
    Offset log_start = kNoOffset;
  };

  // The epoch begins, with the log's end at `log_end`.
  LeaderState(const Terms& terms, const PartitionImage& image, std::int32_t min_insync_replicas,
              Offset log_end, TimePoint now);

  // The metadata or the topic's settings have changed. REQUIRES: the same leader epoch.
  void Changed(const PartitionImage& image, std::int32_t min_insync_replicas, TimePoint now);

  // A replica asks for what is at `at.end`, in this leader epoch and with a log that has not parted
  // from ours, so it has all before. kNone: it may read. Else the code for it:
  // UNKNOWN_LEADER_EPOCH: it is not assigned, or we do not know yet.
  // NOT_LEADER_OR_FOLLOWER: an earlier life of its broker (KIP-903).
  ErrorCode OnFetch(const Fetcher& who, const Position& at, Offset log_end, TimePoint now);

  // Whether the replica may come into the ISR, if the log agrees: its watermark must not have
  // passed the replica's end, and must not do so from now on (PartitionLog::HoldAt). Then Join.
  bool MayJoin(BrokerId id) const;
  void Join(BrokerId id);

  // It has told how far it is, and belongs to the ISR or has been proposed. Who does may be silent
  // as long as it is at the log's end; the others have to ask again and again.
  bool IsInSync(BrokerId id) const;
  // It has asked for this partition a moment ago, as one that catches up does.
  bool Fetches(BrokerId id, TimePoint now) const;
  // It has asked, and said nothing of this partition. To be called for all such about once a
  // second: one whose requests do not come any more gets no time to fetch what is written then.
  void OnIdleFetch(BrokerId id, Offset log_end, TimePoint now);

  // Proposes an ISR without those that have not been at the log's end for lag_max. To be called
  // once a second.
  void MaybeShrinkIsr(Offset log_end, TimePoint now);

  // What is to be sent to the controller, again and again as long as it is there. Null: nothing.
  const IsrProposal* proposal() const;
  void OnAlterPartitionResponse(const IsrProposal& asked, const IsrAnswer& answer, TimePoint now);

  // Records below it are safe, for PartitionLog::ReplicatedTo; 0 holds the watermark where it is.
  Offset replicated_to() const;
  // Other replicas in the ISR that have what is at `offset`, the one that is furthest first.
  std::vector<BrokerId> HoldersOf(Offset offset) const;
  // All in-sync replicas have let go of what is below it; `own` is our log start.
  Offset low_watermark(Offset own) const;

  LeaderEpoch leader_epoch() const { return leader_epoch_; }
  Offset epoch_start() const { return epoch_start_; }
  const std::vector<BrokerId>& isr() const { return isr_; }  // as the controller has said
  // The followers that are in the ISR, or proposed for it.
  std::vector<BrokerId> Electable() const;
  std::int32_t min_in_sync() const;  // as far as there are so many replicas
  std::size_t replicas() const { return others_.size() + 1; }

 private:
  struct Replica {
    BrokerId id{-1};
    std::int64_t broker_epoch = kNoBrokerEpoch;
    std::optional<Offset> end;  // nothing: it has not asked in this epoch
    Offset log_start = kNoOffset;
    TimePoint asked_at;
    Offset leader_end;  // our log end when it last asked
    TimePoint caught_up_at;
    bool is_lost = false;  // its broker has reported that it cannot write
    bool may_join = false;
    // Not in sync yet, but on our heels: the watermark waits for it. It would run away from it
    // otherwise, as long as somebody writes.
    bool awaited = false;
  };

  const Replica* Find(BrokerId id) const;
  Replica* Find(BrokerId id) { return const_cast<Replica*>(std::as_const(*this).Find(id)); }
  bool Counts(BrokerId id) const;  // in the ISR, or proposed for it
  void Assign(const PartitionImage& image, TimePoint now);
  void Propose(const std::vector<BrokerId>& isr);

  const Terms terms_;
  const LeaderEpoch leader_epoch_;
  const Offset epoch_start_;
  std::int32_t min_insync_replicas_ = 1;
  std::int32_t partition_epoch_ = -1;
  std::vector<BrokerId> isr_;
  std::vector<Replica> others_;  // all replicas but this broker
  std::optional<IsrProposal> proposal_;
  bool is_settled_by_metadata_ = false;  // the proposal: it is not sent any more
  bool is_recovering_ = false;  // we were elected uncleanly, and have not said that it is over
  TimePoint propose_after_;
};

}  // namespace gneiss::server
