// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "server/admin/metrics/metric_families.h"
#include "server/base/queue_stats.h"

namespace gneiss::server {

void AddQueueMetrics(std::span<const QueueStats> queues, MetricFamilies& out);

}  // namespace gneiss::server
