// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/admin/metrics/metric_families.h"
#include "server/admin/metrics/security_metrics.h"
#include "server/admin/readiness.h"
#include "server/base/queue_stats.h"

namespace gneiss::server {

// The controller of a combined node, as its broker sees it. Requests to it go over the network, as
// to any other controller. Threads: any but event loops.
class ColocatedController {
 public:
  virtual ~ColocatedController() = default;

  // Whether this node knows that the quorum has no leader.
  virtual bool LacksQuorum() const = 0;
  virtual Readiness CheckReadiness() const = 0;
  // Its listeners are added to `tls`.
  virtual void AddMetricsTo(MetricFamilies& out, TlsByListener& tls) const = 0;
  virtual std::vector<QueueStats> Queues() const = 0;
};

}  // namespace gneiss::server
