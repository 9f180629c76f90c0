// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <vector>

#include "engine/api/engine_stats.h"
#include "protocol/base/ids.h"
#include "server/admin/metrics/metric_families.h"
#include "server/coordinator/transaction/open_transactions.h"
#include "server/coordinator/transaction/transaction_shard.h"

namespace gneiss::server {

// Transactional ids by state, and the transactions that have been open for longest, with their age.
void AddTransactionMetrics(TransactionMetrics all, TimestampMs now, MetricFamilies& out);

// Partitions that hold read_committed consumers for longer than transactions mostly take, by whose
// transaction, and for how long. Also those that no coordinator knows of, which end by themselves
// never.
void AddHeldPartitions(std::vector<engine::HeldPartition> held,
                       const std::function<std::vector<ListedTransaction>()>& list_ids,
                       TimestampMs now, MetricFamilies& out);

}  // namespace gneiss::server
