// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "server/tools/move_throttle.h"
#include "server/tools/replica_plans.h"

namespace gneiss::tools {

struct MoveLimits {
  std::int64_t bytes_per_second;
  std::size_t partitions_max;  // at a time
  TimePoint deadline;
};

// ReplicaMover executes plans in throttled batches, and prints its progress. It never changes a
// reassignment that another tool has started.
//
// All functions throw Failure or Interrupted, and may be called again afterwards. Threads: one.
class ReplicaMover {
 public:
  ReplicaMover(Cluster& cluster, const MoveLimits& limits)
      : cluster_(cluster), limits_(limits), throttle_(cluster, limits.bytes_per_second) {}

  // Takes over the moves of an earlier run, and waits until no reassignment is in progress.
  void Resume();
  // False if the cluster has changed so that a new plan is needed, or if `filter` has removed a
  // move from its batch.
  bool Execute(const ReplicaMoves& moves, const std::function<void(ReplicaMoves&)>& filter = {});
  // Cancels the unfinished moves and removes the throttle. Does not throw Interrupted.
  void CleanUp();

 private:
  bool Start(const ReplicaMoves& batch);
  bool AwaitReassignments();
  Reassignments OwnAmong(Reassignments moving) const;
  ReplicaAssignment Cancel(const Reassignments& moving);
  ReplicaAssignment CancelDamaged(const Reassignments& moving);
  void PrintProgress(const Reassignments& moving);

  Cluster& cluster_;
  MoveLimits limits_;
  MoveThrottle throttle_;
  ReplicaAssignment own_;  // the targets of the current batch
};

}  // namespace gneiss::tools
