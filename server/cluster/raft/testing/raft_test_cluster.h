// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <utility>

#include "protocol/base/clock.h"
#include "server/cluster/raft/raft_voter.h"
#include "server/cluster/raft/testing/memory_quorum_store.h"

namespace gneiss::server {

// RaftTestCluster runs real voters over in-memory stores and a simulated network, in simulated
// time. The same seed gives the same run. Nodes 1 to `voter_count` are the initial voter set; any
// other id may be started too.
// Threads: one.
class RaftTestCluster {
 public:
  static constexpr std::chrono::milliseconds kStep = kRaftFastTick;

  // Called at each start of a node. The listener is released when the node is killed.
  using ListenerFactory = std::function<std::shared_ptr<RaftListener>(int node, RaftVoter&)>;

  struct Network {
    double loss = 0;  // probabilities for each packet
    double duplication = 0;
    double delay = 0;
    std::chrono::milliseconds delay_max{1500};
    std::set<std::pair<int, int>> cut{};         // from, to
    std::set<std::pair<int, int>> firewalled{};  // likewise, but responses pass
    std::map<int, int> stale_names{};  // new connections to the first node reach the second
    std::function<void(int from, int to, SharedBytes&)> rewrite{};  // sees each packet on arrival
  };

  RaftTestCluster(int voter_count, std::uint32_t seed, ListenerFactory make_listener);
  ~RaftTestCluster();

  static HostPort AddressOf(int node);
  RaftOptions& options(int node);  // for its next start
  MemoryQuorumStore& store(int node);
  RaftVoter& voter(int node);  // REQUIRES: is_running(node)
  bool is_running(int node) const;
  Network& network() { return network_; }
  const Clock& clock() const { return clock_; }

  Status Start(int node);
  Status StartAll();    // the initial voters that are not running
  void Kill(int node);  // connections to it are refused; the store keeps unsynced writes
  void Pause(int node);
  void Resume(int node);
  void Isolate(int node);  // until network().cut is cleared

  // Flushes all voters and delivers packets until nothing is due. No time passes.
  void Settle();
  void Run(std::chrono::milliseconds time);
  bool RunUntil(const std::function<bool()>& condition,
                std::chrono::milliseconds time_max = std::chrono::seconds(30));
  // The running, unpaused node that leads in the highest epoch.
  std::optional<int> leader() const;

 private:
  struct Node;
  struct Delivery {
    int to;
    std::function<void()> run;
  };
  struct SimulatedClock : Clock {
    TimestampMs WallMs() const override { return 1'700'000'000'000 + elapsed.count(); }
    TimePoint Now() const override { return TimePoint(std::chrono::hours(1) + elapsed); }
    std::chrono::milliseconds elapsed{0};
  };

  Node& NodeOf(int node);
  void Step();
  void ReportLinks(Node& node);
  void SendRequest(int from, int name, const SharedBytes& packet);
  void Transmit(int from, int to, const SharedBytes& packet,
                const std::function<void(const SharedBytes&)>& receive);
  bool Chance(double probability);

  const int voter_count_;
  const ListenerFactory make_listener_;
  std::mt19937 random_;
  SimulatedClock clock_;
  Network network_;
  std::multimap<std::chrono::milliseconds, Delivery> in_flight_;
  std::map<int, std::unique_ptr<Node>> nodes_;
};

}  // namespace gneiss::server
