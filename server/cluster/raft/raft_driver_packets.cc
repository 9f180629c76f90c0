// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include "protocol/error_codes.h"
#include "server/cluster/raft/raft_driver.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kRaftTextBytesMax = 1024;
constexpr std::int64_t kVoterProbeTicks = 4;

std::optional<RaftPacket> DecodeRaftPacket(const SharedBytes& bytes) {
  Result<RaftPacket> packet = DecodeRaftData<RaftPacket>(bytes);
  if (!packet) return std::nullopt;
  const RaftSender& sender = packet->sender;
  const bool lacks_quorum = sender.quorum_id.IsZero() || sender.cluster_id.empty();
  if (sender.node_id < 0 || (sender.is_attached && lacks_quorum) ||
      std::max({sender.host.size(), sender.leader_host.size(), sender.cluster_id.size(),
                sender.listener_name.size(), sender.link_problem.size()}) > kRaftTextBytesMax ||
      sender.unreachable_voters.size() > kRaftMembersMax) {
    return std::nullopt;
  }
  return std::move(*packet);
}

protocol::RaftExchangeResponse ExchangeError(protocol::ErrorCode code) {
  return {.error_code = ToWire(code), .packet = {}, .checkpoint = {}};
}

// A copy of a voter's disk has the voter's Raft id, but must not vote or acknowledge beside it.
bool RespondsAtItsAddress(const RaftSender& sender, const RaftPeers& peers) {
  const RaftLinkState* const link = peers.LinkTo(RaftIdOf(sender));
  return link != nullptr && link->last_responder &&
         link->last_responder->incarnation_id == sender.incarnation_id;
}

}  // namespace

RaftSender RaftDriver::self() const {
  const HostPort address = peers_.own_address();
  const BrokerId leader_id = leader().id;
  const HostPort leader_at = leader_id < BrokerId(0) ? HostPort() : leader_address();
  // A cluster id that is only derived from a promise is not one to insist on.
  const bool is_derived = identity_.cluster_id == identity_.quorum_id.ToString();
  const bool is_known = identity_.is_attached || (!identity_.cluster_id.empty() && !is_derived);
  // Only this node knows whether it is a bootstrap server that is meant to be an observer.
  const bool wants_vote =
      options_.voters.empty() && IsListedVoter(options_, identity_.node_id, address);
  return {.node_id = identity_.node_id,
          .directory_id = identity_.directory_id,
          .incarnation_id = incarnation_id_,
          .host = address.host,
          .port = address.port,
          .cluster_id = is_known ? identity_.cluster_id : options_.cluster_id,
          .quorum_id = identity_.quorum_id,
          .is_attached = identity_.is_attached,
          .may_bootstrap = may_bootstrap_,
          .auto_join = options_.auto_join || wants_vote,
          .leader_id = leader_id.value(),
          .leader_host = leader_at.host,
          .leader_port = leader_at.port,
          .listener_name = options_.listener_name,
          .unreachable_voters = UnreachableVoters(),
          .link_problem = {}};
}

std::vector<std::int32_t> RaftDriver::UnreachableVoters() const {
  if (replica_ == nullptr || !replica_->is_voter()) return {};
  return peers_.UnreachableVoters(kVoterProbeTicks + ElectionTicks(options_));
}

void RaftDriver::OnRequest(const protocol::RaftExchangeRequest& request,
                           RaftResponder<protocol::RaftExchangeResponse> respond) {
  RaftId from = 0;
  std::string link_problem;
  for (const SharedBytes& bytes : request.packets) {
    const std::optional<RaftPacket> packet = DecodeRaftPacket(bytes);
    if (!packet) return respond(ExchangeError(protocol::ErrorCode::kInvalidRequest));
    if (packet->sender.quorum_id == identity_.quorum_id &&
        RespondsAtItsAddress(packet->sender, peers_)) {
      from = RaftIdOf(packet->sender);
    }
    const bool is_first_hello = is_online() && packet->recipient == 0 &&
                                greeted_by_.size() < kRaftMembersMax &&
                                greeted_by_.insert(packet->sender.node_id).second;
    const RaftLinkState* const link = peers_.LinkTo(RaftIdOf(packet->sender));
    if (link != nullptr && link->has_failed)
      link_problem = link->problem.substr(0, kRaftTextBytesMax);
    if (is_first_hello && (link == nullptr || !link->is_connected)) transport_.RetryNow();
    // The response shows whether the sender is the process at its address.
    if (from == 0 && link != nullptr && (is_first_hello || packet->recipient != 0)) {
      SendHello(link->address);
    }
    Receive(*packet);
  }
  open_requests_.push_back({from, std::move(link_problem), std::move(respond)});
}

void RaftDriver::OnResponse(const HostPort& address, const SharedBytes& bytes) {
  const std::optional<RaftPacket> packet = DecodeRaftPacket(bytes);
  if (!packet) return;
  peers_.NoteResponse(address, packet->sender);
  Receive(*packet);
}

void RaftDriver::Receive(const RaftPacket& packet) {
  const RaftSender& sender = packet.sender;
  // The cluster id would not do: it is copied from examples, and survives a recovery.
  if (replica_ == nullptr || !sender.is_attached || sender.quorum_id != identity_.quorum_id) return;
  if (sender.node_id == identity_.node_id) return;
  const bool is_verified = RespondsAtItsAddress(sender, peers_);
  // A node may have moved, but does not take the place of one that still responds.
  if (is_verified || !peers_.IsReachable(RaftIdOf(sender)))
    peers_.NoteHeard(sender, clock_.WallMs());
  if (is_verified) Check(exchange_->Receive(packet));
}

void RaftDriver::OnLinkEvent(const HostPort& address, RaftLinkEvent event, std::string detail) {
  const RaftLinkState* const link = peers_.FindLink(address);
  if (link == nullptr) return;
  const bool was_connected = link->is_connected;
  const bool begins_refusing = event == RaftLinkEvent::kRefused && !link->is_refusing;
  peers_.NoteLinkEvent(address, event, std::move(detail));
  if (begins_refusing || link->is_connected != was_connected) election_.Arm();
  if (link->is_connected) return SendHello(address);
  if (replica_ == nullptr) return;
  for (const RaftMember& member : replica_->membership().members) {
    const RaftId id = RaftIdOf(member);
    if (member.node_id == identity_.node_id || peers_.AddressOf(id) != address) continue;
    if (was_connected) exchange_->OnUnreachable(id);
    if (begins_refusing) listener_->OnConnectionRefused(BrokerId(member.node_id));
  }
}

void RaftDriver::SendHello(const HostPort& address) {
  const RaftLinkState* const link = peers_.FindLink(address);
  if (!is_online() || link == nullptr || !link->is_connected) return;
  RaftPacket hello;
  hello.sender = self();
  transport_.Send(address, EncodeRaftData(hello));
}

// A node without a leader looks for one. A leader checks that it can reach those who want to join.
// A follower checks that it can reach the voters: Raft alone uses only the leader's connections.
void RaftDriver::SendHellos() {
  const RaftLeader known = leader();
  if (known.id < BrokerId(0)) {
    for (const RaftLinkState& link : peers_.links()) SendHello(link.address);
  } else if (known.is_self) {
    for (const auto& [id, peer] : peers_.heard()) {
      if (peers_.IsRecent(peer) && FindRaftMember(replica_->membership(), id) == nullptr) {
        SendHello(peers_.AddressOf(id));
      }
    }
  } else if (replica_->is_voter() && ticks_ % kVoterProbeTicks == 0) {
    for (const RaftMember& member : replica_->membership().members) {
      if (member.is_voter && member.node_id != identity_.node_id)
        SendHello(peers_.AddressOf(RaftIdOf(member)));
    }
  }
}

void RaftDriver::UpdateLinks() {
  const RaftMembership none;
  const auto addresses = peers_.UpdateLinks(replica_ == nullptr ? none : replica_->membership());
  if (addresses) transport_.SetPeers(*addresses);
}

// What is for a node with an open request travels in the response, which halves the traffic.
void RaftDriver::SendPackets() {
  if (!is_online()) {
    const auto code = is_stopped() ? protocol::ErrorCode::kBrokerNotAvailable
                                   : protocol::ErrorCode::kKafkaStorageError;
    for (OpenRequest& request : std::exchange(open_requests_, {})) {
      request.respond(ExchangeError(code));
    }
    return;
  }
  UpdateLinks();
  std::map<RaftId, RaftPacket> packets;
  if (exchange_ != nullptr) packets = exchange_->TakePackets();
  const auto seal = [this](RaftPacket& packet, const std::string& link_problem = "") {
    packet.sender = self();
    packet.sender.link_problem = link_problem;
    return EncodeRaftData(packet);
  };
  for (OpenRequest& request : std::exchange(open_requests_, {})) {
    request.respond({.error_code = 0,
                     .packet = seal(packets[request.from], request.link_problem),
                     .checkpoint = {}});
    packets.erase(request.from);
  }
  for (auto& [to, packet] : packets) transport_.Send(peers_.AddressOf(to), seal(packet));
}

}  // namespace gneiss::server
