// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_replica.h"

#include <algorithm>
#include <iterator>

#include <glog/logging.h>

#include "protocol/messages/data/leader_change_message.h"
#include "server/cluster/raft/control_batch.h"
#include "server/cluster/raft/voters_records.h"

namespace gneiss::server {
namespace {

// Keeps the listener's errors apart from those of the store, which have remedies.
Status FromListener(Status status) {
  if (!status) status.error().code = Errc::kInvalidRecord;
  return status;
}

std::string MembersText(const RaftMembership& membership) {
  std::string text;
  for (const RaftMember& member : membership.members) {
    text += (member.is_voter ? " voter=" : " observer=") + std::to_string(member.node_id) + "/" +
            member.directory_id.ToString();
  }
  return text;
}

}  // namespace

int ElectionTicks(const RaftOptions& options) {
  return static_cast<int>(std::clamp<std::int64_t>(options.election_timeout / kRaftTick, 3, 6000));
}

RaftReplica::RaftReplica(const RaftOptions& options, engine::QuorumStore& store,
                         RaftListener& listener, const Clock& clock, StoredRaftState stored)
    : options_(options),
      store_(store),
      listener_(listener),
      clock_(clock),
      node_(RaftIdOf(*stored.identity), ElectionTicks(options), stored),
      log_(std::move(stored.log)),
      last_active_(clock.SinceBoot()) {}

Status RaftReplica::Replay() {
  GNEISS_RETURN_IF_ERROR(FromListener(listener_.OnSnapshot(log_.snapshot())));
  return Drain();
}

void RaftReplica::Close() {
  if (leader_.id < BrokerId(0)) return;
  leader_ = {.epoch = leader_.epoch};
  listener_.OnLeaderChange(leader_);
}

Status RaftReplica::Step(RaftId from, const SharedBytes& message) {
  GNEISS_RETURN_IF_ERROR(Drain());
  node_.Step(from, message);
  return Drain();
}

Status RaftReplica::StepSnapshot(RaftId from, std::uint64_t term, CommittedLog snapshot) {
  GNEISS_RETURN_IF_ERROR(Drain());
  node_.StepSnapshot(from, term, snapshot.applied());
  offered_snapshot_ = std::move(snapshot);
  Status drained = Drain();
  offered_snapshot_.reset();
  return drained;
}

Status RaftReplica::Flush(const RaftPeers& peers) {
  GNEISS_RETURN_IF_ERROR(Drain());
  if (node_.leader() == 0 && is_sole_voter()) node_.Campaign();
  while (true) {
    GNEISS_RETURN_IF_ERROR(Drain());
    DetectPause();
    if (!leads() || log_.applied().index < node_.last_index()) return {};
    if (leadership_.term == 0) QueueLeaderChange(peers);
    if (leadership_.queued.empty()) return {};
    node_.Propose(std::exchange(leadership_.queued, {}));
  }
}

Status RaftReplica::Drain() {
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(std::optional<RaftReady> ready, node_.TakeReady());
    if (!ready) break;
    GNEISS_RETURN_IF_ERROR(Handle(std::move(*ready)));
  }
  AnnounceLeader();
  // A new member accepts only a snapshot that lists it. The write also syncs the commit index, so
  // that no restart goes back to an earlier voter set.
  const bool is_due = log_.bytes_since_snapshot() >= options_.snapshot_interval_bytes;
  return membership_changed_ || is_due ? TakeSnapshot() : Status();
}

Status RaftReplica::Handle(RaftReady ready) {
  engine::QuorumState& write = ready.write;
  if (ready.installs_snapshot) {
    CHECK(offered_snapshot_);
    write.snapshot = offered_snapshot_->stored_snapshot();
  }
  if (write.hard_state || write.snapshot || !write.entries.empty()) {
    GNEISS_RETURN_IF_ERROR(
        store_.Write(write, {.sync = ready.must_sync, .discard_log = ready.installs_snapshot}));
  }
  std::ranges::move(ready.outgoing, std::back_inserter(outgoing_));
  AnnounceLeader();
  if (ready.installs_snapshot) {
    log_ = *offered_snapshot_;
    LOG(INFO) << "quorum: installed a snapshot end_offset=" << log_.end_offset();
    GNEISS_RETURN_IF_ERROR(FromListener(listener_.OnSnapshot(log_.snapshot())));
  }
  for (const RaftEntry& entry : ready.committed) GNEISS_RETURN_IF_ERROR(Apply(entry));
  node_.Advance();
  return {};
}

Status RaftReplica::Apply(const RaftEntry& entry) {
  const CommittedLog::Effect effect = log_.Apply(entry);
  if (entry.is_membership) {
    leadership_.changes_membership = false;
  } else if (entry.term == leadership_.term) {
    leadership_.uncommitted_bytes -= entry.payload.size();
  }
  if (effect.change) {
    node_.ApplyChange(*effect.change);
    membership_changed_ = true;
    LOG(INFO) << "quorum: membership changed" << MembersText(membership());
  }
  return effect.batch ? FromListener(listener_.OnCommit(*effect.batch)) : Status();
}

Status RaftReplica::TakeSnapshot() {
  SharedBytes data = log_.snapshot().data;  // a snapshot id never stands for other bytes
  if (log_.end_offset() != log_.snapshot().end_offset) {
    SnapshotBuilder builder(log_.end_offset(), log_.applied().end().epoch, log_.last_timestamp(),
                            log_.last_voters());
    GNEISS_RETURN_IF_ERROR(FromListener(listener_.WriteSnapshot(builder)));
    data = builder.Finish().data;
  }
  const std::uint64_t discarded = log_.Compact(std::move(data), options_.snapshot_interval_bytes);
  node_.Compact(log_.applied(), discarded);
  membership_changed_ = false;
  return store_.Write({.snapshot = log_.stored_snapshot()}, {});
}

void RaftReplica::AnnounceLeader() {
  if (!leads() || leadership_.term != node_.term()) leadership_ = {};
  RaftLeader now{.epoch = epoch(), .is_self = leads() && log_.applied().end().epoch == epoch()};
  const BrokerId id(NodeIdOf(node_.leader()));
  if (now.is_self || (node_.leader() != 0 && id != options_.node_id)) now.id = id;
  if (now == leader_) return;
  leader_ = now;
  listener_.OnLeaderChange(now);
}

void RaftReplica::QueueLeaderChange(const RaftPeers& peers) {
  protocol::VotersRecord voters;
  protocol::LeaderChangeMessage message;
  message.leader_id = options_.node_id.value();
  for (const RaftMember& member : membership().members) {
    if (!member.is_voter) continue;
    const HostPort address = peers.AddressOf(RaftIdOf(member));
    voters.voters.push_back({member.node_id,
                             member.directory_id,
                             {{options_.listener_name, address.host, address.port}},
                             {0, kDynamicKraftVersion}});
    message.voters.emplace_back().voter_id = member.node_id;
    // The library does not tell who has voted. These have accepted the leader.
    if (node_.MatchIndexOf(RaftIdOf(member)) > 0) {
      message.granting_voters.push_back(message.voters.back());
    }
  }
  leadership_ = {.term = node_.term(), .end_offset = log_.end_offset()};
  RaftControlBatch batch(log_.end_offset(), epoch(), clock_.WallMs());
  batch.Add(records::ControlType::kLeaderChange, message);
  batch.AddVoterSets(VoterSetSteps(log_.last_voters(), voters));
  QueueBatch(batch.Build(), batch.record_count());
}

void RaftReplica::QueueBatch(std::string batch, std::int64_t record_count) {
  leadership_.end_offset += record_count;
  leadership_.uncommitted_bytes += batch.size();
  leadership_.queued.push_back({.payload = SharedBytes::Own(std::move(batch))});
}

// Responses that waited in a socket prove nothing, so a new, empty entry has to commit.
void RaftReplica::DetectPause() {
  const TimePoint now = clock_.SinceBoot();
  const auto pause = now - std::exchange(last_active_, now);
  if (pause < ElectionTicks(options_) * kRaftTick * 2 / 3) return;
  if (leadership_.term == 0 || is_sole_voter()) return;
  leadership_.queued.emplace_back();
  leadership_.confirming_index = node_.last_index() + 1;
}

Result<Offset> RaftReplica::Append(std::span<const std::string> values) {
  CHECK(!values.empty());
  if (!leader_.is_self) return Fail(Errc::kNotLeader, "this node is not the active controller");
  records::BatchBuilder builder({.base_offset = log_end_offset(), .leader_epoch = leader_.epoch});
  const TimestampMs now = clock_.WallMs();
  for (const std::string& value : values) {
    builder.Add(std::nullopt, value, now);
    if (builder.size_in_bytes() > kRaftBatchBytesMax) {
      return Fail(Errc::kMessageTooLarge, "the metadata change is larger than " +
                                              std::to_string(kRaftBatchBytesMax) + " bytes");
    }
  }
  if (uncommitted_bytes() + builder.size_in_bytes() > kRaftUncommittedBytesMax) {
    return Fail(Errc::kResourceExhausted, "too many metadata changes are waiting to be committed");
  }
  GNEISS_ASSIGN_OR_RETURN(std::string batch, builder.Build());
  QueueBatch(std::move(batch), std::ssize(values));
  return log_end_offset();
}

void RaftReplica::ChangeMembership(const RaftMembership& next) {
  CHECK(can_change_membership());
  leadership_.changes_membership = true;
  leadership_.queued.push_back({.is_membership = true, .payload = EncodeRaftData(next)});
}

void RaftReplica::TransferLeadership(RaftId to) {
  resigned_term_ = node_.term();
  node_.TransferLeadership(to);
  AnnounceLeader();
}

bool RaftReplica::is_voter() const {
  const RaftMember* const self = FindRaftMember(membership(), node_.id());
  return self != nullptr && self->is_voter;
}

std::optional<std::uint64_t> RaftReplica::unconfirmed_index() const {
  if (!leads()) return std::nullopt;
  if (!leader_.is_self) return node_.last_index() + 1;
  if (log_.applied().index >= leadership_.confirming_index) return std::nullopt;
  return leadership_.confirming_index;
}

Offset RaftReplica::log_end_offset() const {
  return leader_.is_self ? leadership_.end_offset : log_.end_offset();
}

}  // namespace gneiss::server
