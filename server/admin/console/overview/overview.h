// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "protocol/base/worker.h"
#include "server/admin/console/console_routes.h"
#include "server/admin/console/overview/history.h"
#include "server/admin/console/overview/quorum_probe.h"
#include "server/admin/console/overview/stall_tracker.h"
#include "server/net/counters/loop_metrics.h"

namespace gneiss::server::console {

// Overview serves the routes for topics, groups and the cluster, and samples the broker's counters.
// Threads: its owner's; it outlives the routes.
class Overview {
 public:
  ~Overview() { Stop(); }

  void AddRoutes(ConsoleRoutes& routes);
  // The broker's parts and `loops` stay valid until Stop returns.
  void Start(const Broker& broker, std::vector<const LoopMetrics*> loops);
  void Stop();

 private:
  History history_;
  QuorumProbe quorum_;
  StallTracker stalls_;
  Worker worker_{"console-history"};
};

}  // namespace gneiss::server::console
