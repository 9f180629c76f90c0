// SPDX-License-Identifier: Apache-2.0
#include "server/admin/readiness.h"

#include <algorithm>
#include <vector>

#include "engine/api/disk_health.h"
#include "engine/api/engine.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/net/connection_counts.h"

namespace gneiss::server {
namespace {

using engine::StoreHealth;
using engine::StoreStats;

const char* NameOf(StoreHealth health) {
  switch (health) {
    case StoreHealth::kWritable:
      return "accepts writes";
    case StoreHealth::kDiskFull:
      return "refuses writes: the disk is full";
    case StoreHealth::kFailed:
      return "refuses writes: a write has failed";
    case StoreHealth::kOffline:
      return "offline";
  }
  return "";
}

bool HasFailedPartitions(const StoreStats& store) {
  return store.partitions > 0 &&
         (store.health == StoreHealth::kOffline || store.health == StoreHealth::kFailed);
}

bool IsWritable(const StoreStats& store) { return store.health == StoreHealth::kWritable; }

}  // namespace

Readiness ReadinessOf(const engine::Engine& engine, const GroupCoordinator& groups,
                      const TransactionCoordinator& transactions,
                      const ConnectionCounts& connections) {
  const std::vector<StoreStats> stores = engine::StoreStates(engine);
  const bool groups_load = groups.IsLoading();
  const bool transactions_load = transactions.IsLoading();
  const bool full = connections.IsFull();
  const std::vector<std::string> offline = engine::DescribeOfflineLogs(engine);
  Readiness readiness;
  readiness.ready = !groups_load && !transactions_load && !full && offline.empty() &&
                    std::ranges::none_of(stores, HasFailedPartitions) &&
                    (stores.empty() || std::ranges::any_of(stores, IsWritable));
  readiness.text = readiness.ready ? "ready\n" : "not ready\n";
  if (groups_load) readiness.text += "groups are being loaded\n";
  if (transactions_load) readiness.text += "transactions are being loaded\n";
  if (full) readiness.text += "the connection limit is reached\n";
  for (const StoreStats& store : stores) {
    if (!IsWritable(store)) readiness.text += store.path + " " + NameOf(store.health) + "\n";
  }
  constexpr std::size_t kOfflineShownMax = 5;
  for (std::size_t i = 0; i < std::min(offline.size(), kOfflineShownMax); ++i)
    readiness.text += offline[i] + "\n";
  if (offline.size() > kOfflineShownMax)
    readiness.text += std::to_string(offline.size()) + " partitions are offline: see the log\n";
  return readiness;
}

}  // namespace gneiss::server
