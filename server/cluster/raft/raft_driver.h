// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/api/quorum_store.h"
#include "protocol/messages/gneiss/raft_exchange.h"
#include "server/cluster/raft/bootstrap.h"
#include "server/cluster/raft/fast_election.h"
#include "server/cluster/raft/leader_reachability.h"
#include "server/cluster/raft/packet_exchange.h"
#include "server/cluster/raft/raft_peers.h"
#include "server/cluster/raft/raft_replica.h"

namespace gneiss::server {

// RaftDriver is the side of a voter that faces its store and the other controllers. It attaches to
// a quorum, runs the replica, and replaces that after a fault. RaftVoter describes the functions
// that both have.
// Threads: the voter's.
class RaftDriver {
 public:
  RaftDriver(RaftOptions options, engine::QuorumStore& store, RaftTransport& transport,
             const Clock& clock);

  Status Start(RaftListener& listener);
  void BeginShutdown() { is_shutting_down_ = true; }
  void Stop();

  void Tick();
  void FastTick();
  void OnRequest(const protocol::RaftExchangeRequest& request,
                 RaftResponder<protocol::RaftExchangeResponse> respond);
  void OnResponse(const HostPort& address, const SharedBytes& bytes);
  void OnLinkEvent(const HostPort& address, RaftLinkEvent event, std::string detail);

  void Advance();  // writes and applies
  // If this node leads but should not. Returns whether there is more to Advance.
  bool TransferLeadership();
  void SendPackets();  // REQUIRES: nothing was done since Advance

  const RaftOptions& options() const { return options_; }
  const Clock& clock() const { return clock_; }
  const RaftIdentity& identity() const { return identity_; }
  const RaftPeers& peers() const { return peers_; }
  RaftSender self() const;
  // Null while unattached or offline.
  RaftReplica* replica() { return replica_.get(); }
  const RaftReplica* replica() const { return replica_.get(); }
  // Without a replica, why there is none.
  const std::string& obstacle() const { return obstacle_; }
  const std::string& cluster_id() const { return cluster_id_; }
  bool IsOtherCluster(const std::optional<std::string>& id) const {
    return id && !cluster_id_.empty() && *id != cluster_id_;
  }
  // Unknown if it has been silent for too long: a learner has no election timeout.
  RaftLeader leader() const;
  HostPort leader_address() const;  // REQUIRES: it is known
  std::optional<RaftId> FindSuccessor() const;
  bool is_online() const { return state_ == State::kOnline; }
  bool is_stopped() const { return state_ == State::kStopped; }
  bool wants_fast_ticks() const { return is_online() && election_.is_armed(); }
  const std::optional<Error>& failure() const { return failure_; }

 private:
  enum class State : std::uint8_t { kOffline, kOnline, kStopped };
  struct OpenRequest {
    RaftId from;
    std::string link_problem;
    RaftResponder<protocol::RaftExchangeResponse> respond;
  };

  // raft_driver.cc: the store, bootstrap and faults.
  Status Load();
  Status CheckIdentity() const;
  Status Bootstrap();
  Status Attach(const BootstrapStep& step);
  Status StartReplica(StoredRaftState stored);
  void CloseReplica();
  void Check(const Status& status);
  Status SetStoreAside(const Error& damage);

  // raft_driver_packets.cc
  void Receive(const RaftPacket& packet);
  void SendHello(const HostPort& address);
  void SendHellos();
  void UpdateLinks();
  std::vector<std::int32_t> UnreachableVoters() const;

  const RaftOptions options_;
  const Uuid incarnation_id_ = Uuid::Random();
  engine::QuorumStore& store_;
  RaftTransport& transport_;
  const Clock& clock_;
  RaftListener* listener_ = nullptr;

  State state_ = State::kOffline;
  std::string obstacle_ = "the controller has not started yet";
  std::optional<Error> failure_;
  RaftIdentity identity_;
  std::string cluster_id_;
  bool may_bootstrap_ = false;
  bool is_shutting_down_ = false;
  std::int64_t ticks_ = 0;
  std::int64_t next_load_tick_ = 0;
  std::int64_t next_transfer_tick_ = 0;
  std::int64_t last_tick_without_conflict_ = 0;

  RaftPeers peers_;
  FastElection election_;
  LeaderReachability reachability_;
  std::unique_ptr<RaftReplica> replica_;
  std::unique_ptr<PacketExchange> exchange_;
  std::vector<OpenRequest> open_requests_;
  std::set<std::int32_t> greeted_by_;  // in this tick
};

}  // namespace gneiss::server
