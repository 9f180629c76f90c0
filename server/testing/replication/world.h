// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <iostream>
#include <vector>

#include "server/testing/replication/oracle.h"
#include "server/testing/replication/scheduler.h"
#include "server/testing/replication/simulated_controller.h"
#include "server/testing/replication/simulation.h"

namespace gneiss::server::replication_simulation {

class Broker;

// The nodes of the network: the brokers, and these two.
inline constexpr int kBrokers = testing::SimulatedController::kBrokers;
inline constexpr int kController = kBrokers, kClients = kBrokers + 1;

// One in so many operations stalls, or is lost; 0: none does. Each seed has its own.
struct Odds {
  int write = 0, sync = 0, read = 0, thread = 0, message = 0, metadata = 0;
  int lost_message = 0, full_disk = 0;
};

// What all parts of a simulation share.
struct World {
  World(std::uint64_t seed, testing::PartitionController& quorum, bool traces)
      : time(seed), controller(quorum), is_traced(traces) {}

  // A stall outlasts several elections.
  milliseconds Stall() { return time.UpTo(time.OneIn(2) ? 300 : 1500); }
  milliseconds Delay(int stall_odds) { return time.OneIn(stall_odds) ? Stall() : time.UpTo(15); }

  // Messages are lost and reordered. On a link that is cut they wait, as TCP retransmits them.
  void Send(int from, int to, Process* receiver, Task message) {
    if (time.OneIn(odds.lost_message)) return;
    time.At(std::max(time.Now(), CutUntil(from, to)) + Delay(odds.message), std::move(message),
            receiver);
  }
  TimePoint& CutUntil(int from, int to) {
    return cut_until.at(static_cast<std::size_t>(from)).at(static_cast<std::size_t>(to));
  }

  Broker& broker(int id) const { return *brokers.at(static_cast<std::size_t>(id)); }
  // The leader as a rule, and any other now and then.
  Broker& LikelyLeader(int odds_of_other) {
    const int leader = controller.now().partition.leader.value();
    return broker(leader < 0 || time.OneIn(odds_of_other) ? time.Pick(0, kBrokers - 1) : leader);
  }

  void Trace(const auto&... words) const {
    if (!is_traced) return;
    std::cout << time.WallMs();
    ((std::cout << ' ' << words), ...) << std::endl;
  }

  Scheduler time;
  testing::PartitionController& controller;
  const bool is_traced;
  Oracle oracle{time};
  Coverage coverage;
  Odds odds;
  bool is_ending = false;  // no more faults, and no new records
  bool syncs_each_batch = time.OneIn(3);
  bool is_compacted = time.OneIn(2);  // which only decides how damage is repaired
  std::vector<Broker*> brokers;
  std::array<std::array<TimePoint, kClients + 1>, kClients + 1> cut_until{};
};

}  // namespace gneiss::server::replication_simulation
