// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/quorum_store.h"
#include "protocol/base/clock.h"
#include "server/cluster/raft/committed_log.h"
#include "server/cluster/raft/raft_listener.h"
#include "server/cluster/raft/raft_node.h"
#include "server/cluster/raft/raft_peers.h"

namespace gneiss::server {

int ElectionTicks(const RaftOptions& options);

// RaftReplica connects a RaftNode to the store and the state machine: it writes, then sends and
// applies. After an error it must be closed and discarded.
// Errors: those of RaftNode and QuorumStore; kInvalidRecord for any of the listener's.
// Threads: the voter's.
class RaftReplica {
 public:
  // The references outlive it. REQUIRES: `stored` has an identity.
  RaftReplica(const RaftOptions& options, engine::QuorumStore& store, RaftListener& listener,
              const Clock& clock, StoredRaftState stored);

  Status Replay();  // first
  void Close();     // tells the listener that no leader is known

  Status Step(RaftId from, const SharedBytes& message);
  Status StepSnapshot(RaftId from, std::uint64_t term, CommittedLog snapshot);
  // Does all pending work. Appends are proposed as one group when the previous group has committed.
  Status Flush(const RaftPeers& peers);
  std::vector<RaftOutgoing> TakeOutgoing() { return std::exchange(outgoing_, {}); }

  Result<Offset> Append(std::span<const std::string> values);
  bool can_change_membership() const { return leader_.is_self && !leadership_.changes_membership; }
  void ChangeMembership(const RaftMembership& next);  // REQUIRES: can_change_membership()
  // Accepts no more appends in this term.
  void TransferLeadership(RaftId to);
  bool has_resigned() const { return node_.term() == resigned_term_; }

  RaftNode& node() { return node_; }
  const RaftNode& node() const { return node_; }
  const CommittedLog& log() const { return log_; }
  const RaftMembership& membership() const { return log_.applied().membership; }
  bool is_voter() const;
  const RaftLeader& leader() const { return leader_; }
  // Set while a leader's log may be outdated: it has committed nothing since its election, or since
  // a pause that was long enough for another one. The commit of this index settles that.
  std::optional<std::uint64_t> unconfirmed_index() const;
  Offset log_end_offset() const;
  std::size_t uncommitted_bytes() const { return leadership_.uncommitted_bytes; }

 private:
  // Reset whenever this node stops leading.
  struct Leadership {
    std::uint64_t term = 0;  // in which its LeaderChange was queued
    Offset end_offset{0};
    std::vector<RaftEntry> queued{};
    std::size_t uncommitted_bytes = 0;
    std::uint64_t confirming_index = 0;
    bool changes_membership = false;
  };

  bool leads() const { return node_.is_leader() && node_.term() != resigned_term_; }
  bool is_sole_voter() const { return is_voter() && CountRaftVoters(membership()) == 1; }
  LeaderEpoch epoch() const { return LeaderEpoch(static_cast<std::int32_t>(node_.term())); }
  Status Drain();
  Status Handle(RaftReady ready);
  Status Apply(const RaftEntry& entry);
  Status TakeSnapshot();
  void AnnounceLeader();
  void QueueLeaderChange(const RaftPeers& peers);
  void QueueBatch(std::string batch, std::int64_t record_count);
  void DetectPause();

  const RaftOptions& options_;
  engine::QuorumStore& store_;
  RaftListener& listener_;
  const Clock& clock_;
  RaftNode node_;
  CommittedLog log_;
  std::optional<CommittedLog> offered_snapshot_;
  std::vector<RaftOutgoing> outgoing_;
  RaftLeader leader_;
  Leadership leadership_;
  std::uint64_t resigned_term_ = 0;
  bool membership_changed_ = false;  // since the snapshot
  TimePoint last_active_;
};

}  // namespace gneiss::server
