// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "server/testing/replication/simulated_controller.h"

// Seeded runs of one partition on three brokers, with producers and consumers (docs/testing.md).
// ReplicaLog with its PartitionState, ReplicaSet, LeaderState, FollowerState, FetchPass and
// PlanForReplica are the broker's own. Disk, network, clock and threads are replaced, and the seed
// decides when each of their operations completes.

namespace gneiss::server::replication_simulation {

// How often the runs have reached the situations that they are for.
struct Coverage {
  std::int64_t acknowledged = 0;
  std::int64_t duplicates = 0;
  std::int64_t appends_across_epochs = 0;  // that got a response two leader epochs later, or more
  std::int64_t transactions = 0;
  std::int64_t follower_reads = 0;
  std::int64_t truncations = 0;
  std::int64_t elections_while_truncating = 0;
  std::int64_t holes = 0;
  std::int64_t replacements = 0;
};

struct Options {
  std::uint64_t seed = 1;
  std::chrono::milliseconds duration{4000};  // of the faults; then the cluster has to heal
  testing::PartitionController* controller = nullptr;  // replaces the model of Kafka's
  bool is_traced = false;                              // prints what happens
};

// Returns what went wrong first; empty: nothing. Adds to `coverage`.
std::string Simulate(const Options& options, Coverage& coverage);

}  // namespace gneiss::server::replication_simulation
