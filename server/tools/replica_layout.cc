// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_layout.h"

#include <limits>

namespace gneiss::tools {
namespace {

constexpr std::int64_t kMiB = 1 << 20;
// Partitions below this fraction of the mean size are spread by count. Otherwise they would pile up
// on a broker to make up for one large partition.
constexpr std::int64_t kNegligibleDivisor = 4;

// Space that a plan frees is not counted, since its moves complete in any order.
std::int64_t RoomOf(const BrokerState& broker) {
  if (!broker.free_bytes) return std::numeric_limits<std::int64_t>::max();
  if (broker.excess_bytes > 0) return -1;
  return *broker.free_bytes -
         std::max(*broker.free_bytes / 10, broker.reserved_bytes.value_or(256 * kMiB));
}

}  // namespace

ReplicaLayout::ReplicaLayout(const ClusterState& state) {
  std::map<std::string, std::size_t> racks;
  std::map<std::int32_t, std::size_t> indexes;
  for (const auto& [id, broker] : state.brokers) {
    indexes[id] = brokers_.size();
    const std::size_t rack = racks.try_emplace(broker.rack, racks.size()).first->second;
    brokers_.push_back({id, &broker, rack, RoomOf(broker)});
  }
  std::int64_t total = 0;
  for (const auto& [name, partition] : state.partitions) total += partition.bytes.value_or(0);
  for (const auto& [name, partition] : state.partitions) {
    const std::int64_t bytes = partition.bytes.value_or(0);
    const bool is_negligible = bytes < total / std::ssize(state.partitions) / kNegligibleDivisor;
    Entry entry{&name, &partition, &topics_.try_emplace(name.topic, brokers_.size()).first->second,
                is_negligible ? 0 : bytes / kMiB};
    for (const std::int32_t id : partition.replicas) entry.replicas.push_back(indexes.at(id));
    Count(entry, 1);
    entries_.push_back(std::move(entry));
  }
  std::ranges::sort(entries_, [](const Entry& a, const Entry& b) {
    return a.weight != b.weight ? a.weight > b.weight : *a.name < *b.name;
  });
}

bool ReplicaLayout::CanTake(const Entry& entry, std::size_t broker) const {
  const Broker& target = brokers_[broker];
  return target.state->takes_replicas() && target.room >= entry.state->bytes.value_or(0) &&
         std::ranges::count(entry.replicas, broker) == 0;
}

std::int64_t ReplicaLayout::InRackOf(const Entry& entry, std::size_t broker,
                                     std::size_t except) const {
  return std::ranges::count_if(entry.replicas, [&](std::size_t other) {
    return other != except && brokers_[other].rack == brokers_[broker].rack;
  });
}

Replicas ReplicaLayout::IdsOf(const Entry& entry) const {
  Replicas ids;
  for (const std::size_t broker : entry.replicas) ids.push_back(brokers_[broker].id);
  return ids;
}

void ReplicaLayout::Assign(Entry& entry, std::vector<std::size_t> replicas) {
  Count(entry, -1);
  entry.replicas = std::move(replicas);
  Count(entry, 1);
}

void ReplicaLayout::Count(const Entry& entry, std::int64_t sign) {
  for (const std::size_t index : entry.replicas) {
    Broker& broker = brokers_[index];
    broker.weight += sign * entry.weight;
    if (!HasReplica(entry.state->replicas, broker.id))
      broker.room -= sign * entry.state->bytes.value_or(0);
    for (Counts* const counts : {&broker.counts, &(*entry.topic)[index]}) {
      counts->replicas += sign;
      if (index == entry.replicas.front()) counts->leaders += sign;
    }
  }
}

}  // namespace gneiss::tools
