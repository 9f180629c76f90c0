// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_node.h"

#include <string>

#include "protocol/base/big_endian.h"

namespace gneiss::server {

RaftNode::RaftNode(RaftId id, int election_ticks, const StoredRaftState& stored) : id_(id) {
  const AppliedState& snapshot = stored.log.applied();
  const RaftHardState& hard = stored.hard_state;
  QueueMembers(snapshot.membership);
  QueueEntries(stored.entries);
  handle_.Queue(
      RaftCommand::kStart, id, static_cast<std::uint64_t>(election_ticks),
      EncodeRaftWords({snapshot.index, snapshot.term, hard.term, hard.vote, hard.commit}));
}

void RaftNode::StepSnapshot(RaftId from, std::uint64_t term, const AppliedState& snapshot) {
  QueueMembers(snapshot.membership);
  handle_.Queue(RaftCommand::kStepSnapshot, from, term,
                EncodeRaftWords({snapshot.index, snapshot.term}));
}

void RaftNode::Propose(std::span<const RaftEntry> entries) {
  QueueEntries(entries);
  handle_.Queue(RaftCommand::kPropose);
}

void RaftNode::Compact(const AppliedState& snapshot, std::uint64_t last_discarded_index) {
  QueueMembers(snapshot.membership);
  handle_.Queue(RaftCommand::kCompact, snapshot.index, last_discarded_index);
}

Result<std::optional<RaftReady>> RaftNode::TakeReady() {
  if (handle_.has_commands()) GNEISS_RETURN_IF_ERROR(Execute());
  if (!has_ready_) return std::nullopt;
  handle_.Queue(RaftCommand::kReady);
  GNEISS_ASSIGN_OR_RETURN(RaftReady ready, Execute());
  return ready;
}

std::uint64_t RaftNode::MatchIndexOf(RaftId id) const {
  const auto found = match_indexes_.find(id);
  return found == match_indexes_.end() ? 0 : found->second;
}

void RaftNode::QueueMembers(const RaftMembership& membership) {
  for (const RaftMember& member : membership.members) {
    handle_.Queue(RaftCommand::kMember, RaftIdOf(member), member.is_voter ? 1 : 0);
  }
}

void RaftNode::QueueEntries(std::span<const RaftEntry> entries) {
  for (const RaftEntry& entry : entries) {
    handle_.Queue(RaftCommand::kEntry, entry.index, 0, entry.Encode());
  }
}

Result<RaftReady> RaftNode::Execute() {
  RaftReady ready;
  match_indexes_.clear();
  for (const auto& [kind, a, b, data] : handle_.Execute()) {
    switch (kind) {
      case RaftOutput::kPanic:
        return Fail(Errc::kInternal, "the Raft library failed: " + std::string(data.text()));
      case RaftOutput::kLostWrites:
        return Fail(Errc::kCorrupt, "quorum/ lacks entries that this node has acknowledged");
      case RaftOutput::kMustSync:
        ready.must_sync = true;
        break;
      case RaftOutput::kHardState:
        ready.write.hard_state =
            RaftHardState{a, b, LoadBigEndian<std::uint64_t>(data.data())}.Encode();
        break;
      case RaftOutput::kInstallSnapshot:
        ready.installs_snapshot = ready.must_sync = true;
        break;
      case RaftOutput::kEntry:
        ready.write.entries.push_back({a, data});
        break;
      case RaftOutput::kMessage:
        ready.outgoing.push_back({a, data});
        break;
      case RaftOutput::kSendSnapshot:
        ready.outgoing.push_back({a, std::nullopt});
        break;
      case RaftOutput::kCommitted: {
        GNEISS_ASSIGN_OR_RETURN(ready.committed.emplace_back(), RaftEntry::Decode({a, data}));
        break;
      }
      case RaftOutput::kLeader:
        leader_ = a;
        term_ = b;
        break;
      case RaftOutput::kState:
        last_index_ = a;
        has_ready_ = b != 0;
        break;
      case RaftOutput::kProgress:
        match_indexes_[a] = b;
        break;
    }
  }
  return ready;
}

}  // namespace gneiss::server
