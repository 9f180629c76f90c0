// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "server/admin/metrics/group_lag.h"
#include "server/admin/metrics/metric_families.h"
#include "server/coordinator/group/protocol/coordinator_metrics.h"

namespace gneiss::server {

// All groups by state and protocol; `shown` are those that get figures of their own, and `lag` is
// theirs.
void AddGroupMetrics(const CoordinatorMetrics& all, std::span<const GroupMetrics> shown,
                     const GroupLag& lag, MetricFamilies& out);

}  // namespace gneiss::server
