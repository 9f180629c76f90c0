// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/bootstrap.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace gneiss::server {
namespace {

using BootstrapAction = BootstrapStep::Action;

struct InitialVoter {
  BrokerId id{-1};  // -1: known by address only
  HostPort address{};
  const RaftSender* sender = nullptr;
  std::string problem{};  // without a sender

  std::string name() const {
    return (id < BrokerId(0) ? "" : std::to_string(id.value()) + "@") +
           HostAndPort(address.host, address.port);
  }
};

BootstrapStep WaitBecause(std::string reason) {
  return {.action = BootstrapAction::kWait, .reason = std::move(reason)};
}

BootstrapStep ConflictBecause(std::string reason) {
  return {.action = BootstrapAction::kConflict, .reason = std::move(reason)};
}

bool ClusterIdsDiffer(const std::string& a, const std::string& b) {
  return !a.empty() && !b.empty() && a != b;
}

std::string OtherClusterText(const std::string& name, const std::string& theirs,
                             const std::string& ours) {
  return "the controller " + name + " has the cluster id " + theirs + ", not " + ours +
         ": all nodes need the same cluster id";
}

std::vector<InitialVoter> ListInitialVoters(const RaftOptions& options, const RaftSender& self,
                                            const RaftPeers& peers) {
  std::vector<InitialVoter> voters;
  for (const auto& [id, address] : options.voters) voters.push_back({.id = id, .address = address});
  if (voters.empty()) {
    for (const HostPort& address : options.bootstrap_servers)
      voters.push_back({.address = address});
  }
  for (InitialVoter& voter : voters) {
    if (const RaftLinkState* const link = peers.FindLink(voter.address)) {
      voter.sender = link->responder ? &*link->responder : nullptr;
      voter.problem = link->problem;
    }
    const bool is_echo = voter.sender != nullptr && voter.sender->directory_id == self.directory_id;
    if (voter.id == options.node_id || is_echo) voter.sender = &self;
  }
  return voters;
}

// Nothing if no peer is attached to a quorum.
std::optional<BootstrapStep> FollowExistingQuorum(const RaftSender& self, const RaftPeers& peers,
                                                  const std::string& expected_cluster_id) {
  std::optional<BootstrapStep> step;
  for (const RaftLinkState& link : peers.links()) {
    if (!link.responder || !link.responder->is_attached) continue;
    const RaftSender& peer = *link.responder;
    const std::string name = HostAndPort(link.address.host, link.address.port);
    if (peer.quorum_id == self.quorum_id) return {{.action = BootstrapAction::kBootstrap}};
    if (ClusterIdsDiffer(peer.cluster_id, expected_cluster_id)) {
      if (!step)
        step = ConflictBecause(OtherClusterText(name, peer.cluster_id, expected_cluster_id));
    } else if (peer.leader_id >= 0) {
      return {{.action = BootstrapAction::kJoin,
               .quorum_id = peer.quorum_id,
               .cluster_id = peer.cluster_id}};
    } else {
      step = WaitBecause("waiting for the quorum of " + name +
                         " to elect a leader, since this node has no metadata log and cannot vote; "
                         "if most voters have lost their disks, restart a survivor with --found");
    }
  }
  return step;
}

std::optional<BootstrapStep> FindObstacle(const std::vector<InitialVoter>& voters,
                                          const RaftSender& self) {
  std::string missing;
  std::vector<std::string> other_clusters;
  for (const InitialVoter& voter : voters) {
    const RaftSender* const sender = voter.sender;
    std::string problem;
    if (sender == nullptr) {
      problem = voter.problem;
    } else if (voter.id >= BrokerId(0) && BrokerId(sender->node_id) != voter.id) {
      problem = "the node at this address has node.id " + std::to_string(sender->node_id);
    } else if (ClusterIdsDiffer(sender->cluster_id, self.cluster_id)) {
      other_clusters.push_back(OtherClusterText(voter.name(), sender->cluster_id, self.cluster_id));
      problem = "it has another cluster id, " + sender->cluster_id;
    } else if (!sender->may_bootstrap) {
      problem = "it has no metadata log and may only join an existing quorum";
    } else {
      continue;
    }
    missing += (missing.empty() ? "" : ", ") + voter.name() + " (" + problem + ")";
  }
  // Only a node that cannot be in the majority gives up.
  if (!other_clusters.empty() && 2 * other_clusters.size() >= voters.size()) {
    return ConflictBecause(other_clusters.front());
  }
  if (missing.empty()) return std::nullopt;
  if (self.may_bootstrap) {
    return WaitBecause("waiting for " + missing + ": the first start needs all initial voters");
  }
  return WaitBecause("waiting for an existing quorum among " + missing +
                     "; if none is left, start one node with --found");
}

// Directory ids are random, so their XOR identifies the set.
Uuid QuorumIdOf(const RaftMembership& membership) {
  Uuid id;
  for (const RaftMember& member : membership.members) {
    for (std::size_t i = 0; i < id.bytes.size(); ++i) id.bytes[i] ^= member.directory_id.bytes[i];
  }
  id.bytes.front() &= 0x7f;  // as a cluster id, its text must not begin with '-'
  return id;
}

BootstrapStep PromiseTo(const std::vector<InitialVoter>& voters) {
  BootstrapStep step{.action = BootstrapAction::kPromise};
  for (const InitialVoter& voter : voters) {
    const RaftSender& sender = *voter.sender;
    if (FindRaftVoter(step.membership, sender.node_id) != nullptr) {
      return ConflictBecause("two initial voters have node.id " + std::to_string(sender.node_id));
    }
    if (ClusterIdsDiffer(sender.cluster_id, step.cluster_id)) {
      return WaitBecause(OtherClusterText(voter.name(), sender.cluster_id, step.cluster_id));
    }
    if (step.cluster_id.empty()) step.cluster_id = sender.cluster_id;
    step.membership = WithMember(
        std::move(step.membership),
        {sender.node_id, sender.directory_id, voter.address.host, voter.address.port, true});
  }
  step.quorum_id = QuorumIdOf(step.membership);
  if (step.cluster_id.empty()) step.cluster_id = step.quorum_id.ToString();
  return step;
}

BootstrapStep ComparePromises(const std::vector<InitialVoter>& voters, const Uuid& quorum_id) {
  BootstrapStep step{.action = BootstrapAction::kBootstrap};
  for (const InitialVoter& voter : voters) {
    if (voter.sender->quorum_id.IsZero()) {
      step = WaitBecause("waiting for " + voter.name() + " to reach all initial voters");
    } else if (voter.sender->quorum_id != quorum_id) {
      return ConflictBecause(
          "the controller " + voter.name() +
          " began the first start with another voter set: give all nodes the same voters, delete "
          "quorum/ on each (it has no metadata yet) and start them again");
    }
  }
  return step;
}

// Through a name for all controllers, each might reach itself and bootstrap alone.
bool MayBeSharedName(const RaftOptions& options) {
  if (!options.voters.empty() || options.bootstrap_servers.size() != 1) return false;
  const std::string& host = options.bootstrap_servers.front().host;
  return host != options.address.host && host != "localhost" && host != "127.0.0.1";
}

}  // namespace

BootstrapStep NextBootstrapStep(const RaftOptions& options, const RaftSender& self,
                                const RaftPeers& peers) {
  if (auto step = FollowExistingQuorum(self, peers, options.cluster_id)) return std::move(*step);
  const std::vector<InitialVoter> voters = ListInitialVoters(options, self, peers);
  if (voters.size() > kRaftMembersMax / 2) {
    return ConflictBecause("a quorum starts with at most " + std::to_string(kRaftMembersMax / 2) +
                           " voters");
  }
  if (auto step = FindObstacle(voters, self)) return std::move(*step);
  if (std::ranges::count(voters, &self, &InitialVoter::sender) == 0 || MayBeSharedName(options)) {
    return WaitBecause("waiting for the initial voters to form the quorum: this node's address, " +
                       HostAndPort(self.host, self.port) + ", is not among theirs");
  }
  // A quorum may have grown beyond its initial voters, all of which have lost their disks.
  for (const RaftLinkState& link : peers.links()) {
    if (link.responder || link.has_failed) continue;
    return WaitBecause("waiting for " + HostAndPort(link.address.host, link.address.port) +
                       " to tell whether a quorum exists");
  }
  BootstrapStep promise = PromiseTo(voters);
  if (promise.action != BootstrapAction::kPromise || self.quorum_id.IsZero()) return promise;
  return ComparePromises(voters, promise.quorum_id);
}

}  // namespace gneiss::server
