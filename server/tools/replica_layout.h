// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/tools/cluster_state.h"

namespace gneiss::tools {

// ReplicaLayout is the assignment that a planner edits, with the resulting load of each broker.
// Brokers are indexes into brokers(). Borrows the state. Threads: one.
class ReplicaLayout {
 public:
  struct Counts {
    std::int64_t replicas = 0;
    std::int64_t leaders = 0;  // preferred ones
  };
  struct Broker {
    std::int32_t id;
    const BrokerState* state;
    std::size_t rack;   // brokers without one share a rack, as for the controller
    std::int64_t room;  // bytes that may still be copied to it
    std::int64_t weight = 0;
    Counts counts{};
  };
  struct Entry {
    const TopicPartition* name;
    const PartitionState* state;
    std::vector<Counts>* topic;  // by broker
    // The size in MiB. Zero for a partition so small that it is better spread by count.
    std::int64_t weight;
    std::vector<std::size_t> replicas{};
  };

  explicit ReplicaLayout(const ClusterState& state);
  ReplicaLayout(const ReplicaLayout&) = delete;
  ReplicaLayout& operator=(const ReplicaLayout&) = delete;

  const std::vector<Broker>& brokers() const { return brokers_; }
  std::vector<Entry>& entries() { return entries_; }  // the heaviest first

  // Whether the broker is up, not cordoned, has the space, and is no replica yet.
  bool CanTake(const Entry& entry, std::size_t broker) const;
  // The replicas in the rack of `broker`, not counting `except`.
  std::int64_t InRackOf(const Entry& entry, std::size_t broker, std::size_t except) const;
  Replicas IdsOf(const Entry& entry) const;

  void Assign(Entry& entry, std::vector<std::size_t> replicas);

 private:
  void Count(const Entry& entry, std::int64_t sign);

  std::vector<Broker> brokers_;
  std::map<std::string, std::vector<Counts>> topics_;
  std::vector<Entry> entries_;
};

}  // namespace gneiss::tools
