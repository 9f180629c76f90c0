// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "protocol/base/clock.h"
#include "server/admin/metrics/metric_families.h"
#include "server/base/response_memory.h"
#include "server/net/counters/loop_metrics.h"
#include "server/share/lag/share_lag.h"

namespace gneiss::engine {
struct BrokerConfig;
class Engine;
}  // namespace gneiss::engine

namespace gneiss::server {

class ClientQuotas;
class DeadLetterQueue;
class DelayService;
class FetchMemoryBudget;
class FetchSessionCache;
class GroupCoordinator;
class MemoryBudget;
class PartitionTable;
class Replication;
class SharePartitionManager;
class TransactionCoordinator;

// BrokerMetrics is the page of metrics of a broker that serves. Names and meanings:
// docs/metrics.md.
//
// Nothing is kept from one look to the next: every part is asked for its figures.
// Threads: any but event loops; takes milliseconds, and reads files for at most kMetricLagReadMax.
class BrokerMetrics {
 public:
  struct Loop {
    boost::asio::any_io_executor executor;
    const LoopMetrics* metrics;
  };
  // All of it outlives this object. There is at least one loop.
  struct Parts {
    Clock& clock;
    const engine::Engine& engine;
    const PartitionTable& partitions;
    const GroupCoordinator& groups;
    const TransactionCoordinator& transactions;
    const SharePartitionManager& share_partitions;
    ShareLagSources share_lag;
    const BrokerConfig& config;
    const DeadLetterQueue& dead_letters;
    const DelayService& delays;
    const FetchMemoryBudget& fetch_memory;
    const FetchSessionCache& fetch_sessions;
    const ClientQuotas& quotas;
    const MemoryBudget& request_memory;
    const ResponseMemory& response_memory;
    const Replication* replication;  // null: the broker stands alone
    std::vector<Loop> loops;
    std::vector<const LoopMetrics*> work_loops;  // for large requests
  };
  explicit BrokerMetrics(Parts parts) : parts_(std::move(parts)) {}

  void AddTo(MetricFamilies& out) const;
  void AddFromDisksTo(MetricFamilies& out) const;  // the rest, which hangs if a disk does

 private:
  void AddDelays(MetricFamilies& out) const;
  void AddLoops(MetricFamilies& out) const;
  void AddMemory(MetricFamilies& out) const;
  void AddFetchSessions(MetricFamilies& out) const;
  void AddQuotas(MetricFamilies& out) const;
  void AddStorage(MetricFamilies& out) const;
  void AddGroups(MetricFamilies& out) const;

  const Parts parts_;
};

}  // namespace gneiss::server
