// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/admin/metrics/broker_metrics.h"
#include "server/coordinator/group/protocol/coordinator_metrics.h"

namespace gneiss::server {

// The lag of those share groups among `groups`, which this broker coordinates, and the records and
// dead letters of the share partitions that it leads. Blocks for at most twice kMetricLagReadMax.
void AddShareMetrics(const BrokerMetrics::Parts& parts, std::span<const GroupMetrics> groups,
                     MetricFamilies& out);

}  // namespace gneiss::server
