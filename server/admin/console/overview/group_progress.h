// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "server/admin/console/overview/cluster_reader.h"
#include "server/admin/console/overview/group_view.h"
#include "server/admin/console/overview/stall_tracker.h"

namespace gneiss::server::console {

// Sets the lag and the next record, without reading any.
void CompareWithLog(const GroupView& group, const LogBounds& log, PartitionProgress& progress);

// Compares the groups' offsets with the logs, and fills in the rest of each PartitionProgress.
void MeasureProgress(ClusterReader& reader, StallTracker& stalls, std::span<GroupView> groups);

}  // namespace gneiss::server::console
