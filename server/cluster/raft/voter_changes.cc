// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/voter_changes.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

constexpr std::int64_t kLearnerSilenceTicksMax = std::chrono::minutes(5) / kRaftTick;
constexpr std::int64_t kVoterChangeTicksMax = std::chrono::minutes(2) / kRaftTick;

bool MatchesDirectory(const Uuid& requested, const Uuid& actual) {
  return requested.IsZero() || requested == actual;
}

template <class Request>
Uuid RequestedDirectory(const Request& request, const RaftOptions& options) {
  const auto initial = options.initial_directory_ids.find(BrokerId(request.voter_id));
  const bool is_initial = initial != options.initial_directory_ids.end() &&
                          initial->second == request.voter_directory_id;
  return is_initial ? Uuid() : request.voter_directory_id;
}

}  // namespace

std::optional<VoterChanges::Outcome> VoterChanges::CheckRequest(
    const std::optional<std::string>& cluster_id, std::int32_t node_id) const {
  if (driver_.IsOtherCluster(cluster_id)) {
    return {{ErrorCode::kInconsistentClusterId, "The cluster id is " + driver_.cluster_id() + "."}};
  }
  if (!driver_.leader().is_self) return {{.code = ErrorCode::kNotLeaderOrFollower}};
  if (node_id < 0) return {{ErrorCode::kInvalidRequest, "The voter id must not be negative."}};
  if (request_) return {{ErrorCode::kRequestTimedOut, "Another voter change is in progress."}};
  return std::nullopt;
}

void VoterChanges::Add(const protocol::AddRaftVoterRequest& request,
                       RaftResponder<Outcome> respond) {
  if (auto refusal = CheckRequest(request.cluster_id, request.voter_id)) return respond(*refusal);
  const std::string& name = driver_.options().listener_name;
  if (std::ranges::none_of(request.listeners, [&](const auto& l) { return l.name == name; })) {
    return respond({ErrorCode::kInvalidRequest, "The new voter needs the listener " + name + "."});
  }
  const Uuid directory = RequestedDirectory(request, driver_.options());
  // A script that starts a node and then adds it must not fail because the node was faster.
  const RaftMember* const voter = FindRaftVoter(membership(), request.voter_id);
  if (voter != nullptr && !(auto_joined_.contains(request.voter_id) &&
                            MatchesDirectory(directory, voter->directory_id))) {
    return respond({ErrorCode::kDuplicateVoter,
                    "Node " + std::to_string(request.voter_id) + " is already a voter."});
  }
  const std::int64_t ticks = std::chrono::milliseconds(request.timeout_ms) / kRaftTick;
  request_ = Request{true, request.voter_id, directory,
                     std::clamp<std::int64_t>(ticks, 2, kVoterChangeTicksMax), std::move(respond)};
}

void VoterChanges::Remove(const protocol::RemoveRaftVoterRequest& request,
                          RaftResponder<Outcome> respond) {
  if (auto refusal = CheckRequest(request.cluster_id, request.voter_id)) return respond(*refusal);
  const std::string node = "Node " + std::to_string(request.voter_id);
  const RaftMember* const voter = FindRaftVoter(membership(), request.voter_id);
  if (std::ranges::count(membership().voter_nodes, request.voter_id) == 0) {
    return respond({ErrorCode::kVoterNotFound, node + " is not a voter."});
  }
  if (voter != nullptr &&
      !MatchesDirectory(RequestedDirectory(request, driver_.options()), voter->directory_id)) {
    return respond({ErrorCode::kVoterNotFound,
                    node + " votes with the directory id " + voter->directory_id.ToString() + "."});
  }
  if (!HasMajorityWithout(request.voter_id)) {
    return respond({ErrorCode::kInvalidRequest,
                    node + " cannot be removed: no majority of the other voters is running."});
  }
  request_ = Request{false, request.voter_id, Uuid(), kVoterChangeTicksMax, std::move(respond)};
}

// The log does not record why a node votes, so only the leader that promoted it knows.
void VoterChanges::NoteAutoJoins(const RaftMembership& next) {
  for (const RaftMember& member : next.members) {
    if (!member.is_voter || std::ranges::count(membership().voter_nodes, member.node_id) > 0)
      continue;
    const RaftPeer* const peer = driver_.peers().Find(RaftIdOf(member));
    if (peer != nullptr && peer->sender.auto_join) auto_joined_.insert(member.node_id);
  }
}

bool VoterChanges::HasMajorityWithout(std::int32_t node_id) const {
  int balance = 0;
  for (const RaftMember& member : membership().members) {
    if (!member.is_voter || member.node_id == node_id) continue;
    const RaftId id = RaftIdOf(member);
    balance += id == driver_.replica()->node().id() || driver_.peers().IsReachable(id) ? 1 : -1;
  }
  return balance > 0;
}

void VoterChanges::Tick() {
  if (request_) --request_->ticks_left;
  if (!driver_.leader().is_self) return;
  ++ticks_as_leader_;
  std::map<RaftId, TimestampMs> caught_up;
  for (const RaftMember& member : membership().members) {
    caught_up[RaftIdOf(member)] = CaughtUpTimestampOf(RaftIdOf(member));
  }
  caught_up_ = std::move(caught_up);
  index_at_last_tick_ = driver_.replica()->log().applied().index;
}

// Under load a member is always a little behind.
bool VoterChanges::IsCaughtUp(RaftId id) const {
  const RaftReplica& replica = *driver_.replica();
  return replica.node().MatchIndexOf(id) >=
         (ticks_as_leader_ > 0 ? index_at_last_tick_ : replica.log().applied().index);
}

TimestampMs VoterChanges::CaughtUpTimestampOf(RaftId id) const {
  const RaftPeer* const peer = driver_.peers().Find(id);
  if (peer != nullptr && IsCaughtUp(id)) return peer->heard_timestamp;
  return caught_up_.contains(id) ? caught_up_.at(id) : kNoTimestamp;
}

std::optional<VoterChanges::Outcome> VoterChanges::OutcomeOfRequest() const {
  if (!driver_.leader().is_self) return {{.code = ErrorCode::kNotLeaderOrFollower}};
  const bool is_done = request_->adds
                           ? FindRaftVoter(membership(), request_->node_id) != nullptr
                           : std::ranges::count(membership().voter_nodes, request_->node_id) == 0;
  if (is_done) return Outcome();
  if (request_->ticks_left > 0) return std::nullopt;
  if (!request_->adds) return {{.code = ErrorCode::kRequestTimedOut}};
  return {{ErrorCode::kRequestTimedOut,
           "Node " + std::to_string(request_->node_id) +
               " has not caught up: it must be running as a controller with this directory id."}};
}

bool VoterChanges::Advance() {
  if (const auto outcome = request_ ? OutcomeOfRequest() : std::nullopt) {
    if (outcome->code == ErrorCode::kNone) auto_joined_.erase(request_->node_id);
    std::exchange(request_, std::nullopt)->respond(*outcome);
  }
  if (!driver_.leader().is_self) {
    ticks_as_leader_ = 0;
    caught_up_.clear();
    return false;
  }
  RaftReplica& replica = *driver_.replica();
  if (!replica.can_change_membership() || !replica.is_voter()) return false;
  const std::optional<RaftMembership> next = NextMembership();
  if (!next) return false;
  NoteAutoJoins(*next);
  replica.ChangeMembership(*next);
  return true;
}

std::optional<RaftMembership> VoterChanges::NextMembership() const {
  if (request_ && !request_->adds && HasMajorityWithout(request_->node_id)) {
    return WithoutVote(membership(), request_->node_id);
  }
  for (const auto& [id, peer] : driver_.peers().heard()) {
    if (!driver_.peers().IsReachable(id)) continue;
    if (auto next = NextStepFor(peer.sender)) return next;
  }
  for (const RaftMember& member : membership().members) {
    if (!member.is_voter && IsAbandoned(member))
      return WithoutMember(membership(), RaftIdOf(member));
  }
  return NextStepFor(driver_.self());
}

std::optional<RaftMembership> VoterChanges::NextStepFor(const RaftSender& peer) const {
  const RaftId id = RaftIdOf(peer);
  const RaftMember* const member = FindRaftMember(membership(), id);
  if (member == nullptr && membership().members.size() >= kRaftMembersMax) return std::nullopt;
  const HostPort address = driver_.peers().AddressOf(id);
  RaftMember wanted{peer.node_id, peer.directory_id, address.host, address.port,
                    member != nullptr && member->is_voter};
  if (member == nullptr || RaftAddressOf(*member) != address)
    return WithMember(membership(), wanted);

  const bool is_requested = request_ && request_->adds && request_->node_id == peer.node_id &&
                            MatchesDirectory(request_->directory_id, peer.directory_id);
  if (member->is_voter || !IsCaughtUp(id)) return std::nullopt;
  if (!is_requested && !ShouldVote(membership(), driver_.options(), peer)) return std::nullopt;
  if (const RaftMember* const previous = FindRaftVoter(membership(), peer.node_id)) {
    // Two running processes with one node id must not displace each other.
    if (driver_.peers().IsReachable(RaftIdOf(*previous))) return std::nullopt;
    return WithoutMember(membership(), RaftIdOf(*previous));
  }
  wanted.is_voter = true;
  return WithMember(membership(), wanted);
}

bool VoterChanges::IsAbandoned(const RaftMember& learner) const {
  const RaftPeers& peers = driver_.peers();
  if (peers.IsReachable(RaftIdOf(learner))) return false;
  const std::int64_t silence = peers.SilenceOf(RaftIdOf(learner)).value_or(ticks_as_leader_);
  return std::min(silence, ticks_as_leader_) > kLearnerSilenceTicksMax ||
         std::ranges::any_of(membership().members, [&](const RaftMember& other) {
           return other.node_id == learner.node_id && peers.IsReachable(RaftIdOf(other));
         });
}

}  // namespace gneiss::server
