// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_peers.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

constexpr std::int64_t kRaftRecentTicks = 10;
// An alias of a node stays suspect for good, so it is resolved less often after a while.
constexpr std::int64_t kEagerReconnectTicks = 10;
constexpr std::int64_t kSlowReconnectTicks = 100;

}  // namespace

void RaftPeers::Tick() {
  ++now_;
  for (RaftLinkState& link : links_) {
    if (now_ - link.responded_at > kRaftRecentTicks) link.responder.reset();
  }
  std::erase_if(heard_, [&](const auto& entry) {
    // A learner that has no snapshot yet knows no members, but it has a leader.
    return now_ - entry.second.heard_at > 10 * kRaftRecentTicks &&
           FindRaftMember(membership_, entry.first) == nullptr;
  });
}

void RaftPeers::NoteLinkEvent(const HostPort& address, RaftLinkEvent event, std::string detail) {
  RaftLinkState* const link = FindMutableLink(address);
  if (link == nullptr) return;
  if (link->is_connected && event == RaftLinkEvent::kConnected) return;  // after Reconnect
  link->is_connected = event == RaftLinkEvent::kConnected;
  link->has_failed = !link->is_connected;
  link->is_refusing = event == RaftLinkEvent::kRefused;
  if (event == RaftLinkEvent::kClosed) link->closed_at = now_;
  if (link->is_connected) link->closed_at.reset();
  link->problem = link->is_connected ? "no response" : std::move(detail);
  link->responder.reset();
}

void RaftPeers::NoteResponse(const HostPort& address, const RaftSender& sender) {
  RaftLinkState* const link = FindMutableLink(address);
  if (link == nullptr) return;
  link->responder = sender;
  link->responded_at = now_;
  link->last_responder = sender;
  // A single bootstrap address may be a name for all controllers.
  const std::vector<HostPort>& servers = options_.bootstrap_servers;
  if (BrokerId(sender.node_id) == options_.node_id && servers.size() > 1 &&
      std::ranges::count(servers, address) > 0 &&
      std::ranges::count(servers, options_.address) == 0) {
    own_bootstrap_address_ = address;
  } else if (own_bootstrap_address_ == address) {
    own_bootstrap_address_.reset();  // a stale name had led to this node
  }
}

void RaftPeers::NoteHeard(const RaftSender& sender, TimestampMs timestamp) {
  const RaftId id = RaftIdOf(sender);
  const bool is_known = heard_.contains(id) || FindRaftMember(membership_, id) != nullptr;
  if (!is_known && heard_.size() >= 2 * kRaftMembersMax) return;
  heard_[id] = {sender, now_, timestamp};
  if (RaftLinkState* const link = FindMutableLink(AddressOf(id))) {
    link->is_refusing = false;
    // The last packets of a dead process may arrive just after the close.
    if (link->closed_at && now_ > *link->closed_at + 1) link->closed_at.reset();
  }
}

std::vector<HostPort> RaftPeers::WantedAddresses() const {
  std::vector<HostPort> addresses;
  const auto add = [&](std::int32_t node_id, const HostPort& address) {
    if (BrokerId(node_id) == options_.node_id || address.port == 0) return;
    if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  };
  for (const auto& [id, address] : options_.voters) add(id.value(), address);
  const auto own = options_.voters.find(options_.node_id);
  for (const HostPort& address : options_.bootstrap_servers) {
    if (own == options_.voters.end() || own->second != address) add(-1, address);
  }
  for (const RaftMember& member : membership_.members) {
    add(member.node_id, AddressOf(RaftIdOf(member)));
  }
  for (const auto& [id, peer] : heard_) {
    if (!IsRecent(peer)) continue;
    const RaftSender& sender = peer.sender;
    add(sender.node_id, AddressOf(id));
    if (!options_.voters.contains(BrokerId(sender.leader_id)) && !UsesOtherListener(sender)) {
      add(sender.leader_id, {sender.leader_host, sender.leader_port});
    }
  }
  return addresses;
}

std::optional<std::vector<HostPort>> RaftPeers::UpdateLinks(const RaftMembership& membership) {
  membership_ = membership;
  std::vector<HostPort> addresses = WantedAddresses();
  if (std::ranges::equal(addresses, links_, {}, {}, &RaftLinkState::address)) return std::nullopt;
  std::vector<RaftLinkState> links;
  for (const HostPort& address : addresses) {
    const RaftLinkState* const known = FindLink(address);
    links.push_back(known != nullptr ? *known
                                     : RaftLinkState{.address = address, .responded_at = now_});
  }
  links_ = std::move(links);
  return addresses;
}

bool RaftPeers::IsSuspect(const RaftLinkState& link, const Uuid& quorum_id) const {
  if (!link.is_connected || !link.last_responder) return false;
  const RaftSender& found = *link.last_responder;
  if (!found.is_attached || found.quorum_id != quorum_id) return true;
  const BrokerId id(found.node_id);
  if (options_.voters.contains(id)) return options_.voters.at(id) != link.address;
  return link.address != (id == options_.node_id ? options_.address : RaftAddressOf(found));
}

std::vector<HostPort> RaftPeers::TakeSuspectLinks(const Uuid& quorum_id) {
  std::vector<HostPort> due;
  for (RaftLinkState& link : links_) {
    link.suspect_ticks = IsSuspect(link, quorum_id) ? link.suspect_ticks + 1 : 0;
    const std::int64_t interval =
        link.suspect_ticks < kSlowReconnectTicks ? kEagerReconnectTicks : kSlowReconnectTicks;
    if (link.suspect_ticks > 0 && link.suspect_ticks % interval == 0) due.push_back(link.address);
  }
  return due;
}

std::vector<std::int32_t> RaftPeers::UnreachableVoters(std::int64_t ticks) const {
  std::vector<std::int32_t> ids;
  for (const RaftMember& member : membership_.members) {
    if (!member.is_voter || BrokerId(member.node_id) == options_.node_id) continue;
    const RaftLinkState* const link = LinkTo(RaftIdOf(member));
    if (link == nullptr || now_ - link->responded_at > ticks ||
        (link->responder && RaftIdOf(*link->responder) != RaftIdOf(member))) {
      ids.push_back(member.node_id);
    }
  }
  return ids;
}

bool RaftPeers::UsesOtherListener(const RaftSender& sender) const {
  return !sender.listener_name.empty() && sender.listener_name != options_.listener_name;
}

// While the nodes change listeners, the advertised address has another security protocol.
HostPort RaftPeers::AddressOfSender(const RaftSender& sender) const {
  if (!UsesOtherListener(sender)) return RaftAddressOf(sender);
  for (const RaftLinkState& link : links_) {
    if (link.last_responder && RaftIdOf(*link.last_responder) == RaftIdOf(sender))
      return link.address;
  }
  return RaftAddressOf(sender);
}

HostPort RaftPeers::AddressOf(RaftId id) const {
  const BrokerId node_id(NodeIdOf(id));
  if (node_id == options_.node_id) return own_address();
  if (options_.voters.contains(node_id)) return options_.voters.at(node_id);
  if (const RaftPeer* const peer = Find(id)) return AddressOfSender(peer->sender);
  const RaftMember* const member = FindRaftMember(membership_, id);
  return member == nullptr ? HostPort() : RaftAddressOf(*member);
}

HostPort RaftPeers::own_address() const {
  if (options_.voters.contains(options_.node_id)) return options_.voters.at(options_.node_id);
  return own_bootstrap_address_.value_or(options_.address);
}

const RaftLinkState* RaftPeers::FindLink(const HostPort& address) const {
  const auto found = std::ranges::find(links_, address, &RaftLinkState::address);
  return found == links_.end() ? nullptr : &*found;
}

RaftLinkState* RaftPeers::FindMutableLink(const HostPort& address) {
  return const_cast<RaftLinkState*>(FindLink(address));
}

const RaftPeer* RaftPeers::Find(RaftId id) const {
  const auto found = heard_.find(id);
  return found == heard_.end() ? nullptr : &found->second;
}

std::optional<std::int64_t> RaftPeers::SilenceOf(RaftId id) const {
  const RaftPeer* const peer = Find(id);
  return peer == nullptr ? std::nullopt : std::optional(now_ - peer->heard_at);
}

bool RaftPeers::IsRecent(const RaftPeer& peer) const {
  return now_ - peer.heard_at <= kRaftRecentTicks;
}

bool RaftPeers::IsReachable(RaftId id) const {
  const RaftLinkState* const link = LinkTo(id);
  return link != nullptr && link->responder && RaftIdOf(*link->responder) == id;
}

}  // namespace gneiss::server
