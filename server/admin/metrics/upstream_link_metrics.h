// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/admin/metrics/metric_families.h"

namespace gneiss::server {

class UpstreamClient;

// `client` is null without an upstream cluster: the families then have no series.
void AddUpstreamMetrics(UpstreamClient* client, MetricFamilies& out);

}  // namespace gneiss::server
