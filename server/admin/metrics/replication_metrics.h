// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/admin/metrics/metric_families.h"

namespace gneiss::server {

class Replication;

// Partitions with copies on other brokers: who is in sync of those that are led here, and how far
// behind its leader each of the others is. Null: a broker that stands alone, without figures.
void AddReplicationMetrics(const Replication* replication, MetricFamilies& out);

}  // namespace gneiss::server
