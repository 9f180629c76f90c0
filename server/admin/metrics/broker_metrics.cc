// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/broker_metrics.h"

#include <algorithm>
#include <chrono>
#include <span>

#include "engine/api/engine.h"
#include "engine/api/partition_places.h"
#include "server/admin/metrics/group_lag.h"
#include "server/admin/metrics/group_metrics.h"
#include "server/admin/metrics/loop_lag.h"
#include "server/admin/metrics/partition_metrics.h"
#include "server/admin/metrics/replication_metrics.h"
#include "server/admin/metrics/request_metrics.h"
#include "server/admin/metrics/share_metrics.h"
#include "server/admin/metrics/storage_metrics.h"
#include "server/admin/metrics/transaction_metrics.h"
#include "server/base/limits.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/delay/delay_service.h"
#include "server/net/memory_budget.h"
#include "server/quota/client_quotas.h"
#include "server/replica/fetch/fetch_memory_budget.h"
#include "server/replica/fetch/fetch_session_cache.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

void BrokerMetrics::AddTo(MetricFamilies& out) const {
  AddLoops(out);
  AddDelays(out);
  AddMemory(out);
  AddFetchSessions(out);
  AddQuotas(out);
  AddReplicationMetrics(parts_.replication, out);
  AddTransactionMetrics(parts_.transactions.Metrics(), parts_.clock.WallMs(), out);
}

void BrokerMetrics::AddFromDisksTo(MetricFamilies& out) const {
  AddStorage(out);
  AddGroups(out);
}

void BrokerMetrics::AddLoops(MetricFamilies& out) const {
  std::vector<const LoopMetrics*> metrics;
  std::vector<boost::asio::any_io_executor> executors;
  for (const Loop& loop : parts_.loops) {
    metrics.push_back(loop.metrics);
    executors.push_back(loop.executor);
  }
  AddRequestMetrics(metrics, parts_.work_loops, out);
  auto lag = out.Gauge("gneiss_event_loop_lag_seconds",
                       "Time a task waited for the event loop during this scrape.");
  const auto lags = MeasureLoopLag(executors, limits::kLoopLagMax);
  for (std::size_t i = 0; i < lags.size(); ++i) {
    lag.Add({{"loop", std::to_string(i)}}, std::chrono::duration<double>(lags[i]).count());
  }
}

void BrokerMetrics::AddMemory(MetricFamilies& out) const {
  const MemoryBudget& memory = parts_.request_memory;
  out.Gauge("gneiss_request_memory_bytes", "Memory of large requests that are read or handled.")
      .Add({}, std::uint64_t{memory.used()});
  out.Gauge("gneiss_request_memory_limit_bytes", "Current memory limit for large requests.")
      .Add({}, std::uint64_t{memory.limit()});
  out.Gauge("gneiss_response_memory_bytes",
            "Memory of unsent responses, beyond 32 KB for each connection.")
      .Add({}, std::uint64_t{parts_.response_memory.used()});
  out.Gauge("gneiss_response_memory_limit_bytes", "Current limit of that memory.")
      .Add({}, std::uint64_t{parts_.response_memory.limit()});
  out.Counter("gneiss_fetches_without_memory_total", "Fetches throttled for lack of memory.")
      .Add({}, parts_.fetch_memory.refusals());
}

void BrokerMetrics::AddFetchSessions(MetricFamilies& out) const {
  const FetchSessionCache::Metrics metrics = parts_.fetch_sessions.metrics();
  out.Gauge("gneiss_fetch_sessions", "Incremental fetch sessions (KIP-227).")
      .Add({}, std::uint64_t{metrics.sessions});
  out.Gauge("gneiss_fetch_session_partitions", "Partitions of all fetch sessions.")
      .Add({}, std::uint64_t{metrics.partitions});
  out.Counter("gneiss_fetch_session_evictions_total", "Fetch sessions evicted from the cache.")
      .Add({}, metrics.evictions);
}

void BrokerMetrics::AddQuotas(MetricFamilies& out) const {
  auto pauses = out.Counter("gneiss_quota_pauses_total",
                            "Requests and connections throttled by a client quota.");
  auto seconds =
      out.Counter("gneiss_quota_pause_seconds_total", "Throttle time imposed by client quotas.");
  for (std::size_t i = 0; i < kQuotaKinds; ++i) {
    const auto kind = static_cast<QuotaKind>(i);
    const ClientQuotas::Metrics metrics = parts_.quotas.metrics(kind);
    const Labels labels = {{"quota", std::string(ToString(kind))}};
    pauses.Add(labels, metrics.pauses);
    seconds.Add(labels, static_cast<double>(metrics.pause_ms) / 1000);
  }
}

void BrokerMetrics::AddStorage(MetricFamilies& out) const {
  const engine::EngineStats stats = parts_.engine.Stats(limits::kMetricPartitionsMax);
  AddStorageMetrics(stats, out);
  AddMoveMetrics(parts_.engine.places().move_stats(), out);
  AddTopicMetrics(parts_.partitions.Topics(limits::kMetricTopicsMax), out);
  AddPartitionMetrics(stats, out);
  AddHeldPartitions(
      stats.held, [this] { return parts_.transactions.List().transactions; }, parts_.clock.WallMs(),
      out);
}

void BrokerMetrics::AddGroups(MetricFamilies& out) const {
  CoordinatorMetrics metrics = parts_.groups.Metrics();
  std::ranges::sort(metrics.groups, {}, &GroupMetrics::group);
  const auto shown = std::span<const GroupMetrics>(metrics.groups)
                         .first(std::min(metrics.groups.size(), limits::kMetricGroupsMax));
  GroupLag lag = ReadGroupLag(parts_.groups, parts_.partitions, parts_.clock, shown,
                              {.partitions_max = limits::kMetricGroupPartitionsMax,
                               .read_time_max = limits::kMetricLagReadMax});
  AddRemoteLag(parts_.share_lag, limits::kMetricLagReadMax, lag);
  AddGroupMetrics(metrics, shown, lag, out);
  AddShareMetrics(parts_, shown, out);
}

void BrokerMetrics::AddDelays(MetricFamilies& out) const {
  auto pending = out.Gauge("gneiss_delay_pending_records", "Timers that are not delivered yet.");
  auto overdue =
      out.Gauge("gneiss_delay_overdue_seconds", "How long the oldest timer has been due.");
  auto delivered = out.Counter("gneiss_delay_delivered_records_total", "Timers delivered.");
  auto refused = out.Counter("gneiss_delay_refused_records_total",
                             "Deliveries of a timer that its target has refused.");
  auto stalled = out.Gauge("gneiss_delay_stalled_partitions",
                           "Partitions with timers that cannot be delivered, by reason.");
  std::size_t shown = 0;
  for (const auto& [topic, stats] : parts_.delays.Stats()) {
    if (++shown > limits::kMetricTopicsMax) break;
    const Labels labels{{"topic", topic}};
    if (stats.pending) pending.Add(labels, static_cast<double>(*stats.pending));
    overdue.Add(labels, static_cast<double>(stats.overdue_ms) / 1000);
    delivered.Add(labels, stats.delivered);
    refused.Add(labels, stats.refused);
    for (const auto& [reason, count] : stats.stalled_partitions)
      stalled.Add({{"topic", topic}, {"reason", std::string(ToString(reason))}},
                  static_cast<double>(count));
  }
}

}  // namespace gneiss::server
