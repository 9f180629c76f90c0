// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "engine/api/quorum_store.h"
#include "server/cluster/raft/raft_library.h"
#include "server/cluster/raft/stored_state.h"

namespace gneiss::server {

// The library's SnapshotStatus.
enum class SnapshotOutcome : std::uint8_t { kSent = 1, kFailed = 2 };

struct RaftOutgoing {
  RaftId to = 0;
  std::optional<SharedBytes> message{};  // none: it needs the snapshot
};

// What the library asks for. `write` comes first; only then may the rest be sent and applied.
struct RaftReady {
  engine::QuorumState write{};
  bool must_sync = false;
  bool installs_snapshot = false;  // the one of the last StepSnapshot
  std::vector<RaftOutgoing> outgoing{};
  std::vector<RaftEntry> committed{};
};

// RaftNode is the library's RawNode. Commands are queued, since each call into Go has a cost; they
// take effect in TakeReady, which also updates the accessors.
// Threads: one at a time.
class RaftNode {
 public:
  RaftNode(RaftId id, int election_ticks, const StoredRaftState& stored);

  void Tick() { handle_.Queue(RaftCommand::kTick); }
  void ExpireLease() { handle_.Queue(RaftCommand::kExpireLease); }
  void Campaign() { handle_.Queue(RaftCommand::kCampaign); }
  void ReportUnreachable(RaftId id) { handle_.Queue(RaftCommand::kReportUnreachable, id); }
  void ReportSnapshot(RaftId id, SnapshotOutcome outcome) {
    handle_.Queue(RaftCommand::kReportSnapshot, id, std::to_underlying(outcome));
  }
  void TransferLeadership(RaftId id) { handle_.Queue(RaftCommand::kTransferLeadership, id); }

  // REQUIRES for these: TakeReady has just returned nothing. An invalid message is dropped.
  void Step(RaftId from, const SharedBytes& message) {
    handle_.Queue(RaftCommand::kStep, from, 0, message);
  }
  void StepSnapshot(RaftId from, std::uint64_t term, const AppliedState& snapshot);
  void Propose(std::span<const RaftEntry> entries);  // REQUIRES: it leads, with no transfer

  // Each Ready is followed by Advance. Errors, after which the node is unusable: kInternal if the
  // library has panicked, kCorrupt if the leader knows of writes that this node has lost.
  Result<std::optional<RaftReady>> TakeReady();
  void ApplyChange(const MemberChange& change) {
    handle_.Queue(RaftCommand::kApplyChange, change.id, std::to_underlying(change.type));
  }
  void Advance() { handle_.Queue(RaftCommand::kAdvance); }
  void Compact(const AppliedState& snapshot, std::uint64_t last_discarded_index);

  RaftId id() const { return id_; }
  RaftId leader() const { return leader_; }  // 0: unknown
  bool is_leader() const { return leader_ == id_; }
  std::uint64_t term() const { return term_; }
  std::uint64_t last_index() const { return last_index_; }
  std::uint64_t MatchIndexOf(RaftId id) const;  // on the leader

 private:
  void QueueMembers(const RaftMembership& membership);
  void QueueEntries(std::span<const RaftEntry> entries);
  Result<RaftReady> Execute();

  const RaftId id_;
  RaftHandle handle_;
  RaftId leader_ = 0;
  std::uint64_t term_ = 0;
  std::uint64_t last_index_ = 0;
  bool has_ready_ = false;
  std::map<RaftId, std::uint64_t> match_indexes_;
};

}  // namespace gneiss::server
