// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication/simulation.h"

#include <algorithm>
#include <deque>
#include <utility>

#include <glog/logging.h>

#include "server/testing/replication/clients.h"
#include "server/testing/replication/faults.h"

namespace gneiss::server::replication_simulation {
namespace {

constexpr milliseconds kControllerTick{20}, kSessionTimeout{400}, kHealingMax{60'000};

class Simulation {
 public:
  explicit Simulation(World& world) : world_(world), faults_(world) {
    for (int id = 0; id < kBrokers; ++id)
      world_.brokers.push_back(&brokers_.emplace_back(world_, id));
    using enum Producer::Kind;
    ProducerId id(0);
    for (const Producer::Kind kind : {kPlain, kIdempotent, kTransactionsV1, kTransactionsV2}) {
      id += 1000;
      if (kind == kIdempotent || world_.time.OneIn(2)) producers_.emplace_back(world_, kind, id);
    }
    StartConsumer(world_);
    TickController();
  }

  void Run(milliseconds duration) {
    world_.time.After(duration, [this] {
      world_.Trace("the faults end");
      world_.is_ending = true;
      world_.odds = {};
      world_.controller.Heal();
    });
    world_.time.RunFor(duration);
    const TimePoint deadline = world_.time.Now() + kHealingMax;
    while (!IsHealed()) {
      if (world_.time.Now() > deadline) return world_.oracle.Blame("the cluster does not heal");
      world_.time.RunFor(milliseconds(100));
    }
    for (const Broker& broker : brokers_) world_.oracle.CheckFinal(broker.log());
  }

 private:
  void TickController() {
    world_.time.After(kControllerTick, [this] { TickController(); });
    testing::PartitionController& controller = world_.controller;
    controller.Pass(kControllerTick);
    for (Broker& broker : brokers_) {
      const bool is_fenced = controller.now().fenced.at(static_cast<std::size_t>(broker.id()));
      if (!is_fenced && world_.time.Now() - broker.last_heartbeat() > kSessionTimeout)
        controller.Fence(broker.id());
      broker.FetchMetadata();
    }
    const PartitionImage& partition = controller.now().partition;
    if (std::exchange(partition_epoch_, partition.partition_epoch) != partition.partition_epoch) {
      std::string isr;
      for (const BrokerId id : partition.isr) isr += std::to_string(id.value());
      world_.Trace("controller: leader", partition.leader, "epoch", partition.leader_epoch, "ISR",
                   isr, "at", partition_epoch_);
    } else if (checked_end_ == world_.oracle.committed_end()) {
      return;
    }
    checked_end_ = world_.oracle.committed_end();
    for (const BrokerId id : partition.isr) {
      // One that is down leaves the ISR before it serves again.
      if (const Broker& member = world_.broker(id.value()); member.is_up())
        world_.oracle.CheckHasCommitted("a member of the ISR", member.log(),
                                        partition.leader_epoch + 1);
    }
  }

  bool IsHealed() const {
    return world_.controller.now().partition.isr.size() == kBrokers &&
           std::ranges::all_of(producers_, &Producer::is_done) &&
           std::ranges::all_of(brokers_, &Broker::is_settled);
  }

  World& world_;
  Faults faults_;
  std::deque<Broker> brokers_;
  std::deque<Producer> producers_;
  std::int32_t partition_epoch_ = -1;
  Offset checked_end_;
};

}  // namespace

std::string Simulate(const Options& options, Coverage& coverage) {
  const int log_level = std::exchange(FLAGS_minloglevel, google::GLOG_FATAL);
  testing::SimulatedController model(/*min_isr=*/options.seed % 4 == 0 ? 1 : 2,
                                     /*raises_epoch_on_shrink=*/options.seed % 3 == 0);
  World world(options.seed, options.controller != nullptr ? *options.controller : model,
              options.is_traced);
  world.coverage = coverage;
  Simulation(world).Run(options.duration);
  coverage = world.coverage;
  FLAGS_minloglevel = log_level;
  return world.oracle.problem();
}

}  // namespace gneiss::server::replication_simulation
