// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_plans.h"

#include <tuple>

#include "server/tools/replica_balancer.h"

namespace gneiss::tools {
namespace {

// Why the move must not be made, if it must not.
std::optional<std::string> FaultInTheWay(const PartitionState& partition, const ReplicaMove& move) {
  if (partition.is_unverifiable) return "the replicas could not be verified (see --skip-verify)";
  for (const std::int32_t id : partition.replicas) {
    if (!partition.IsFaulty(id)) continue;
    const bool differs = HasReplica(partition.differing, id);
    // A damaged leader is repaired, or hands over.
    const bool is_copied =
        move.copies() > 0 && id == partition.leader && (differs || !partition.has_intact_source());
    const bool is_elected = differs && id == move.to.front() && id != partition.leader;
    if (!is_copied && !is_elected && !(move.drops() && HasReplica(move.to, id))) continue;
    return "the replica on broker " + std::to_string(id) +
           (differs ? " differs (see gneiss cluster refetch)"
                    : " is damaged or offline (see gneiss repair)");
  }
  return std::nullopt;
}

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
      const auto lags = [&](std::int32_t id) {
        return !HasReplica(entry.state->isr, id) && !HasReplica(entry.state->full, id);
      };
      if (std::ranges::any_of(entry.state->replicas, lags)) {
        plan_.skipped["Skipped, because under-replicated"].push_back(entry.name->ToString());
      } else if (std::ranges::all_of(entry.replicas, [&](auto at) { return IsAssignable(at); })) {
        chosen_.push_back(&entry);
      }
    }
    const NodeSet still_full = RelieveFullDisks();
    BalanceReplicas(layout_, chosen_);
    for (const auto& broker : layout_.brokers()) {
      const std::string id = std::to_string(broker.id);
      if (!broker.state->is_up() && broker.counts.replicas > 0) {
        Refuse("Start or drain the brokers that are down", id);
      } else if (broker.state->is_cordoned) {
        plan_.warnings["Cordoned brokers are left as they are (see uncordon)"].push_back(id);
      } else if (!broker.state->is_up() || still_full.contains(broker.id) ||
                 (broker.room < 0 && broker.state->excess_bytes == 0)) {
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
      if (const auto fault = FaultInTheWay(partition, move)) {
        plan_.skipped["Skipped, because " + *fault].push_back(entry->name->ToString());
        continue;
      }
      move.is_urgent = std::ranges::any_of(
          partition.full, [&](std::int32_t id) { return !HasReplica(move.to, id); });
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

  // Full brokers take turns, the fullest first, since they may compete for the same few targets.
  // Returns those that cannot be relieved.
  NodeSet RelieveFullDisks() {
    struct Relief {
      std::size_t broker;
      std::int64_t excess;
      std::size_t next = 0;  // in chosen_
      std::size_t moved = 0;
      bool keeps_some = false;
    };
    std::vector<Relief> reliefs;
    for (std::size_t i = 0; i < layout_.brokers().size(); ++i) {
      if (const auto excess = layout_.brokers()[i].state->excess_bytes)
        reliefs.push_back({i, excess});
    }
    NodeSet still_full;
    while (!reliefs.empty()) {
      const auto turn = std::ranges::min_element(
          reliefs, {}, [](const Relief& one) { return std::pair(one.moved, -one.excess); });
      const std::int32_t id = layout_.brokers()[turn->broker].id;
      if (turn->excess <= 0 || turn->next == chosen_.size()) {
        if (turn->excess > 0 && turn->keeps_some) still_full.insert(id);
        reliefs.erase(turn);
        continue;
      }
      Entry& entry = *chosen_[turn->next++];
      if (!HasReplica(entry.state->full, id)) continue;
      if (Replace(entry, turn->broker)) {
        ++turn->moved;
        turn->excess -= *entry.state->bytes;
      } else {
        turn->keeps_some = true;
      }
    }
    return still_full;
  }

  bool Replace(Entry& entry, std::size_t broker) {
    const std::vector<std::size_t> before = entry.replicas;
    std::vector<std::size_t> others = before;
    if (std::erase(others, broker) == 0) return false;
    layout_.Assign(entry, std::move(others));
    if (AddReplica(entry)) return true;
    layout_.Assign(entry, before);
    return false;
  }

  void RemoveReplica(Entry& entry) {
    std::vector<std::size_t> replicas = entry.replicas;
    replicas.erase(std::ranges::max_element(replicas, {}, [&](std::size_t index) {
      const auto& broker = layout_.brokers()[index];
      return std::tuple(!broker.state->is_up(), entry.state->IsFaulty(broker.id),
                        !HasReplica(entry.state->isr, broker.id),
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

bool ReplicaMove::drops() const {
  return std::ranges::any_of(from, [&](std::int32_t id) { return !HasReplica(to, id); });
}

std::vector<ReplicaMoves> SplitIntoBatches(const ReplicaMoves& moves, std::size_t size_max) {
  std::vector<ReplicaMoves> batches;
  for (const bool is_urgent : {true, false}) {
    std::size_t count = 0;
    for (const auto& move : moves) {
      if (move.second.is_urgent != is_urgent) continue;
      if (count++ % size_max == 0) batches.emplace_back();
      batches.back().insert(move);
    }
  }
  return batches;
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

ReplicaMove PlanRefetch(const ClusterState& state, const TopicPartition& name, std::int32_t broker,
                        const ReplicaFindings& findings) {
  const PartitionState& partition = state.partitions.at(name);
  const auto refuse = [&](std::int32_t id, const std::string& what) {
    throw CommandFailed("Broker " + std::to_string(id) + " " + what + ".");
  };
  ReplicaMove move{partition.replicas, partition.replicas, partition.bytes.value_or(0)};
  if (std::erase(move.to, broker) == 0) refuse(broker, "has no replica of " + name.ToString());
  for (const std::int32_t id : move.from) {
    if (!state.brokers.at(id).takes_replicas()) refuse(id, "is down or cordoned (see uncordon)");
    if (id != broker && !HasReplica(partition.isr, id)) refuse(id, "is not in sync");
    if (!findings.contains(broker) && findings.contains(id) && findings.at(id).is_fault())
      refuse(broker, "has an intact replica, and broker " + std::to_string(id) + " has not");
  }
  if (state.brokers.at(broker).excess_bytes > 0) refuse(broker, "has a full disk");
  // The operator has settled a dispute by naming the replica.
  const auto source = std::ranges::find_if(move.to, [&](std::int32_t id) {
    return !partition.IsFaulty(id) &&
           (!findings.contains(id) || findings.at(id).kind == ReplicaFinding::Kind::kDisputed);
  });
  if (source == move.to.end())
    refuse(broker, "keeps its replica, because no other is verified to be intact");
  std::rotate(move.to.begin(), source, source + 1);
  return move;
}

}  // namespace gneiss::tools
