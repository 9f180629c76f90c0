// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "server/admin/metrics/metric_families.h"
#include "server/base/loops/work_queue.h"

namespace gneiss::server {

// Runs `add`, which reads disks, in `queue`, and returns its metrics as text. It gives up while a
// disk hangs, because the other metrics are needed most then. `longest_stall`: of any disk.
// Blocks. REQUIRES: what `add` refers to lives until `queue` is joined.
std::string ScrapeDisks(WorkQueue& queue, std::function<void(MetricFamilies&)> add,
                        const std::function<TimePoint::duration()>& longest_stall);

}  // namespace gneiss::server
