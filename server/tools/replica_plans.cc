// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_plans.h"

#include <tuple>

#include "server/tools/replica_balancer.h"

namespace gneiss::tools {
namespace {

class PlanBuilder {
 public:
  using Entry = ReplicaLayout::Entry;

  explicit PlanBuilder(const ClusterState& state) : state_(state), layout_(state) {}

  std::vector<Entry>& entries() { return layout_.entries(); }
  void Refuse(const std::string& why, std::string name) {
    plan_.refusals[why].push_back(std::move(name));
  }

  // Controllers refuse an assignment with a cordoned broker, even one that is a replica already.
  void Resize(Entry& entry, std::size_t factor) {
    if (!IsMovable(entry)) return;
    std::vector<std::size_t> replicas = entry.replicas;
    std::erase_if(replicas, [&](std::size_t broker) { return !IsAssignable(broker); });
    layout_.Assign(entry, std::move(replicas));
    while (entry.replicas.size() > factor) RemoveReplica(entry);
    while (entry.replicas.size() < factor) {
      if (AddReplica(entry)) continue;
      return Refuse("Too few brokers that are up, not cordoned and have the disk space for",
                    entry.name->ToString());
    }
    const auto is_up = [&](std::size_t broker) { return layout_.brokers()[broker].state->is_up(); };
    if (factor < entry.state->replicas.size() && !std::ranges::all_of(entry.replicas, is_up))
      Refuse("A remaining replica would be on a broker that is down", entry.name->ToString());
    chosen_.push_back(&entry);
  }

  void Balance() {
    for (Entry& entry : entries()) {
      if (!IsMovable(entry)) continue;
      if (entry.state->isr.size() < entry.replicas.size()) {
        plan_.skipped["Skipped, because under-replicated"].push_back(entry.name->ToString());
      } else if (std::ranges::all_of(entry.replicas, [&](auto at) { return IsAssignable(at); })) {
        chosen_.push_back(&entry);
      }
    }
    BalanceReplicas(layout_, chosen_);
    for (const auto& broker : layout_.brokers()) {
      const std::string id = std::to_string(broker.id);
      if (!broker.state->is_up() && broker.counts.replicas > 0) {
        Refuse("Start or drain the brokers that are down", id);
      } else if (broker.state->is_cordoned) {
        plan_.warnings["Cordoned brokers are left as they are (see uncordon)"].push_back(id);
      } else if (!broker.state->is_up() || broker.room < 0) {
        plan_.skipped["Skipped brokers that are down or full"].push_back(id);
      }
    }
  }

  ReplicaPlan Finish() && {
    if (!plan_.refusals.empty()) return std::move(plan_);
    BalanceLeaders(layout_, chosen_);
    for (const Entry* const entry : chosen_) {
      const PartitionState& partition = *entry->state;
      ReplicaMove move{partition.replicas, layout_.IdsOf(*entry), partition.bytes.value_or(0)};
      if (move.to == move.from && partition.leader == move.to.front()) continue;
      const auto warn = [&](const char* what) {
        plan_.warnings[what].push_back(entry->name->ToString());
      };
      if (RackCount(move.to) < std::min(RackCount(move.from), move.to.size()))
        warn("Will be in fewer racks");
      if (move.copies() > 0 && partition.isr.size() < partition.min_isr)
        warn("Under min.insync.replicas while they are copied, so writes with acks=all fail");
      plan_.moves.emplace(*entry->name, std::move(move));
    }
    return std::move(plan_);
  }

 private:
  bool IsAssignable(std::size_t broker) const {
    const BrokerState& state = *layout_.brokers()[broker].state;
    return !state.is_cordoned && state.liveness != Liveness::kUnregistered;
  }

  // An offline partition keeps its replicas: any of them may have the only complete log.
  bool IsMovable(const Entry& entry) {
    const PartitionState& partition = *entry.state;
    const bool has_leader = partition.leader >= 0 && state_.brokers.at(partition.leader).is_up();
    if (has_leader && partition.bytes) return true;
    plan_.skipped[has_leader ? "Skipped, because of unknown size" : "Skipped, because offline"]
        .push_back(entry.name->ToString());
    return false;
  }

  auto LoadOf(const Entry& entry, std::size_t index) const {
    const auto& broker = layout_.brokers()[index];
    return std::tuple(entry.weight > 0 ? broker.weight : 0, (*entry.topic)[index].replicas,
                      broker.counts.replicas);
  }

  bool AddReplica(Entry& entry) {
    std::vector<std::size_t> candidates;
    for (std::size_t broker = 0; broker < layout_.brokers().size(); ++broker) {
      if (layout_.CanTake(entry, broker)) candidates.push_back(broker);
    }
    if (candidates.empty()) return false;
    std::vector<std::size_t> replicas = entry.replicas;
    replicas.push_back(std::ranges::min(candidates, {}, [&](std::size_t broker) {
      return std::pair(layout_.InRackOf(entry, broker, broker), LoadOf(entry, broker));
    }));
    layout_.Assign(entry, std::move(replicas));
    return true;
  }

  void RemoveReplica(Entry& entry) {
    std::vector<std::size_t> replicas = entry.replicas;
    replicas.erase(std::ranges::max_element(replicas, {}, [&](std::size_t index) {
      const auto& broker = layout_.brokers()[index];
      return std::tuple(!broker.state->is_up(), !HasReplica(entry.state->isr, broker.id),
                        layout_.InRackOf(entry, index, index), broker.id != entry.state->leader,
                        LoadOf(entry, index));
    }));
    layout_.Assign(entry, std::move(replicas));
  }

  std::size_t RackCount(const Replicas& replicas) const {
    std::set<std::string_view> racks;
    for (const std::int32_t id : replicas) racks.insert(state_.brokers.at(id).rack);
    return racks.size();
  }

  const ClusterState& state_;
  ReplicaLayout layout_;
  std::vector<Entry*> chosen_;  // the partitions that may change
  ReplicaPlan plan_;
};

}  // namespace

std::int64_t ReplicaMove::copies() const {
  return std::ranges::count_if(to, [&](std::int32_t id) { return !HasReplica(from, id); });
}

ReplicaPlan PlanDrain(ClusterState state, const NodeSet& brokers) {
  for (const std::int32_t id : brokers) state.brokers[id].is_cordoned = true;
  PlanBuilder builder(state);
  if (std::ranges::none_of(state.brokers, [](auto& one) { return one.second.takes_replicas(); })) {
    for (const std::int32_t id : brokers)
      builder.Refuse("No broker would be left without", std::to_string(id));
  }
  for (auto& entry : builder.entries()) {
    if (std::ranges::any_of(entry.state->replicas, [&](auto id) { return brokers.contains(id); }))
      builder.Resize(entry, entry.replicas.size());
  }
  return std::move(builder).Finish();
}

ReplicaPlan PlanBalance(const ClusterState& state) {
  PlanBuilder builder(state);
  builder.Balance();
  return std::move(builder).Finish();
}

ReplicaPlan PlanReplicationFactor(const ClusterState& state, const std::set<std::string>& topics,
                                  std::size_t factor) {
  PlanBuilder builder(state);
  for (const std::string& topic : topics) {
    if (!state.partitions.contains({topic, 0})) builder.Refuse("Unknown topics", topic);
  }
  for (auto& entry : builder.entries()) {
    if (!topics.empty() && !topics.contains(entry.name->topic)) continue;
    if (factor < entry.state->effective_min_isr()) {
      builder.Refuse("Lower min.insync.replicas first for", entry.name->ToString());
    } else if (factor != entry.replicas.size()) {
      builder.Resize(entry, factor);
    }
  }
  return std::move(builder).Finish();
}

}  // namespace gneiss::tools
