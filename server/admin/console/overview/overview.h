// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <thread>
#include <vector>

#include "protocol/base/mutex.h"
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
  void Stop() EXCLUDES(mutex_);

 private:
  bool WaitForNextSample() EXCLUDES(mutex_);

  History history_;
  QuorumProbe quorum_;
  StallTracker stalls_;
  Mutex mutex_;
  CondVar stop_requested_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread sampler_;
};

}  // namespace gneiss::server::console
