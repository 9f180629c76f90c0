// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/admin/metrics/metric_families.h"
#include "server/cluster/quorum/controller_stats.h"
#include "server/cluster/raft/raft_types.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Names and meanings: docs/metrics.md. Threads: any.
void AddRaftMetrics(const RaftStatus& status, MetricFamilies& out);
void AddControllerMetrics(const ControllerStats& stats, const MetadataImage& image,
                          MetricFamilies& out);

}  // namespace gneiss::server
