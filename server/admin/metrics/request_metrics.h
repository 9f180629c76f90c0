// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "server/admin/metrics/metric_families.h"
#include "server/net/counters/loop_metrics.h"

namespace gneiss::server {

// The sums of what the loops have counted: requests by API, errors by API and code, connections,
// fetches that wait. Only APIs that were asked for and errors that occurred are shown. Work loops
// have no connections, but errors of large requests and large fetches that wait.
// REQUIRES: all loops have the same apis().
void AddRequestMetrics(std::span<const LoopMetrics* const> loops,
                       std::span<const LoopMetrics* const> work_loops, MetricFamilies& out);

}  // namespace gneiss::server
