// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_reports.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/utf8.h"
#include "server/cluster/controller/quorum_view.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {
namespace {

using protocol::DescribeQuorumResponse;

// A node whose directory is being replaced has two members. Its voter stands for it, but what was
// heard from either counts.
std::vector<RaftNodeStatus> ReportRaftNodes(const RaftDriver& driver) {
  const RaftPeers& peers = driver.peers();
  std::vector<RaftNodeStatus> nodes;
  for (const RaftMember& member : driver.replica()->membership().members) {
    if (nodes.empty() || nodes.back().id != BrokerId(member.node_id)) nodes.emplace_back();
    RaftNodeStatus& node = nodes.back();
    const RaftId id = RaftIdOf(member);
    const bool is_self = member.node_id == driver.identity().node_id;
    if (const auto ticks = is_self ? 0 : peers.SilenceOf(id)) {
      node.silence = std::min(node.silence.value_or(*ticks * kRaftTick), *ticks * kRaftTick);
    }
    if (node.is_voter) continue;
    node.id = BrokerId(member.node_id);
    node.directory_id = member.directory_id;
    node.address = peers.AddressOf(id);
    node.is_voter = member.is_voter;
    const RaftLinkState* const link = is_self ? nullptr : peers.FindLink(node.address);
    node.is_refusing = link != nullptr && link->is_refusing;
    node.has_closed = link != nullptr && link->closed_at.has_value();
  }
  return nodes;
}

// Empty if the voter responds as it should.
std::string ProblemOfVoter(const RaftDriver& driver, const RaftMember& voter) {
  const RaftLinkState* const link = driver.peers().LinkTo(RaftIdOf(voter));
  if (link == nullptr) return "not connected yet";
  if (!link->responder) return link->problem;
  const RaftSender& found = *link->responder;
  if (found.node_id != voter.node_id) {
    return "the node at this address has node.id " + std::to_string(found.node_id);
  }
  if (found.is_attached && found.cluster_id != driver.cluster_id()) {
    return "it belongs to the cluster " + found.cluster_id;
  }
  if (found.is_attached && found.quorum_id != driver.identity().quorum_id) {
    return "it belongs to another quorum; if that was started with --found, delete quorum/ here";
  }
  return found.directory_id == voter.directory_id ? "" : "it has lost its metadata log";
}

std::string WhyLeaderCannotConnect(const RaftDriver& driver) {
  for (const RaftLinkState& link : driver.peers().links()) {
    const std::optional<RaftSender>& peer = link.responder;
    if (!peer || peer->node_id != peer->leader_id || peer->link_problem.empty()) continue;
    return "node " + std::to_string(peer->node_id) +
           " reports: " + PrintableText(peer->link_problem);
  }
  return "no other process may have this node.id";
}

std::string ExplainMissingLeader(const RaftDriver& driver) {
  const RaftReplica& replica = *driver.replica();
  const bool others_have_leader =
      std::ranges::any_of(driver.peers().links(), [&](const RaftLinkState& link) {
        return link.responder && link.responder->leader_id >= 0 &&
               link.responder->quorum_id == driver.identity().quorum_id;
      });
  if (replica.membership().members.empty() || others_have_leader) {
    const HostPort own = driver.peers().own_address();
    return "waiting for the active controller to reach this node at " +
           HostAndPort(own.host, own.port) + " and send the metadata log; " +
           WhyLeaderCannotConnect(driver);
  }
  std::string missing;
  for (const RaftMember& member : replica.membership().members) {
    if (!member.is_voter || member.node_id == driver.identity().node_id) continue;
    const std::string problem = ProblemOfVoter(driver, member);
    if (problem.empty()) continue;
    const HostPort address = driver.peers().AddressOf(RaftIdOf(member));
    missing += (missing.empty() ? "" : ", ") + std::to_string(member.node_id) + "@" +
               HostAndPort(address.host, address.port) + " (" + problem + ")";
  }
  if (missing.empty()) return "waiting for the election of an active controller";
  const std::size_t voters = CountRaftVoters(replica.membership());
  return "waiting for " + missing + ": an election needs " + std::to_string(voters / 2 + 1) +
         " of " + std::to_string(voters) + " voters";
}

// Some of the leader's messages still arrive, in its responses.
bool IsCutOffFromLeader(const RaftDriver& driver) {
  const RaftPeer* const leader = driver.peers().Find(driver.replica()->node().leader());
  return driver.replica()->is_voter() && leader != nullptr &&
         std::ranges::count(leader->sender.unreachable_voters, driver.identity().node_id) > 0;
}

// Empty if it has caught up.
std::string ExplainMissingLog(const RaftDriver& driver) {
  const RaftReplica& replica = *driver.replica();
  const RaftLeader leader = driver.leader();
  if (leader.id < BrokerId(0) || IsCutOffFromLeader(driver)) return ExplainMissingLeader(driver);
  if (replica.log().applied().end().epoch != leader.epoch) {
    return "waiting for the metadata log from the active controller";
  }
  return "";
}

// Empty if it votes, or is meant to be an observer.
std::string ExplainMissingVote(const RaftDriver& driver) {
  const RaftReplica& replica = *driver.replica();
  if (replica.is_voter()) return "";
  const RaftSender self = driver.self();
  if (!ShouldVote(replica.membership(), driver.options(), self)) {
    if (!IsListedVoter(driver.options(), self.node_id, RaftAddressOf(self))) return "";
    return "this node was removed from the quorum, but its settings list it as a voter: run "
           "kafka-metadata-quorum add-controller, or set process.roles=broker";
  }
  return "waiting for the active controller to make this node a voter; a new node id needs "
         "kafka-metadata-quorum add-controller";
}

RaftRole RoleOfReplica(const RaftReplica& replica) {
  if (replica.node().is_leader()) return RaftRole::kLeader;
  if (!replica.is_voter()) return RaftRole::kObserver;
  return replica.node().leader() == 0 ? RaftRole::kCandidate : RaftRole::kFollower;
}

DescribeQuorumResponse::ReplicaState DescribeRaftMember(const RaftMember& member,
                                                        const RaftDriver& driver,
                                                        const VoterChanges& changes) {
  const RaftReplica& replica = *driver.replica();
  const RaftId id = RaftIdOf(member);
  if (id == replica.node().id()) {
    const TimestampMs now = driver.clock().WallMs();
    return {member.node_id, member.directory_id, replica.log_end_offset().value(), now, now};
  }
  const RaftPeer* const peer = driver.peers().Find(id);
  return {member.node_id, member.directory_id,
          replica.log().EndOffsetAt(replica.node().MatchIndexOf(id)).value(),
          peer == nullptr ? kNoTimestamp : peer->heard_timestamp, changes.CaughtUpTimestampOf(id)};
}

}  // namespace

RaftStatus ReportRaftStatus(const RaftDriver& driver) {
  RaftStatus status{.cluster_id = driver.cluster_id(),
                    .directory_id = driver.identity().directory_id};
  const RaftReplica* const replica = driver.replica();
  if (replica == nullptr) {
    status.role = driver.is_online() ? RaftRole::kUnattached : RaftRole::kOffline;
    status.waiting_for = driver.obstacle();
    return status;
  }
  status.role = RoleOfReplica(*replica);
  status.leader = driver.leader();
  status.high_watermark = replica->log().end_offset();
  status.log_end_offset = replica->log_end_offset();
  status.snapshot_end_offset = replica->log().snapshot().end_offset;
  status.snapshot_bytes = replica->log().snapshot().data.size();
  status.nodes = ReportRaftNodes(driver);
  status.waiting_for = ExplainMissingLog(driver);
  status.is_caught_up = status.waiting_for.empty();
  if (status.is_caught_up) status.waiting_for = ExplainMissingVote(driver);
  status.is_ready = status.waiting_for.empty();
  return status;
}

DescribeQuorumResponse DescribeRaftQuorum(const protocol::DescribeQuorumRequest& request,
                                          const RaftDriver& driver, const VoterChanges& changes,
                                          const MetadataFeed& feed) {
  if (auto refusal = RefuseUnlessMetadataLog(request)) return std::move(*refusal);
  DescribeQuorumResponse response;
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  auto& quorum = topic.partitions.emplace_back();
  const RaftLeader leader = driver.leader();
  quorum.leader_id = leader.id.value();
  quorum.leader_epoch = leader.epoch.value();
  if (!leader.is_self) {
    quorum.error_code = ToWire(protocol::ErrorCode::kNotLeaderOrFollower);
    quorum.error_message = "This node is not the active controller.";
    return response;
  }
  quorum.high_watermark = driver.replica()->log().end_offset().value();
  const std::vector<RaftMember>& members = driver.replica()->membership().members;
  for (const RaftMember& member : members) {
    (member.is_voter ? quorum.current_voters : quorum.observers)
        .push_back(DescribeRaftMember(member, driver, changes));
    if (!member.is_voter) continue;
    const HostPort address = driver.peers().AddressOf(RaftIdOf(member));
    response.nodes.push_back(
        {member.node_id, {{driver.options().listener_name, address.host, address.port}}});
  }
  for (const auto& [id, observer] : feed.observers()) {
    // The broker of a combined node fetches under its controller's id.
    if (std::ranges::count(members, id, &RaftMember::node_id) == 0) {
      quorum.observers.push_back(observer);
    }
  }
  return response;
}

}  // namespace gneiss::server
