// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/engine_stats.h"
#include "engine/api/partition_move.h"
#include "server/admin/metrics/metric_families.h"

namespace gneiss::server {

// Data directories, stores (RocksDB and its committer), housekeeping, cleaner, snapshots, losses.
void AddStorageMetrics(const engine::EngineStats& stats, MetricFamilies& out);
void AddMoveMetrics(const engine::MoveStats& stats, MetricFamilies& out);

}  // namespace gneiss::server
