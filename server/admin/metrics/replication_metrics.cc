// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/replication_metrics.h"

#include <chrono>
#include <string>
#include <vector>

#include "server/replica/replication/replication.h"

namespace gneiss::server {
namespace {

void AddLed(const Replication* replication, MetricFamilies& out) {
  auto partitions = out.Gauge("gneiss_replicated_partitions",
                              "Partitions led here that have other replicas, by state.");
  auto changes =
      out.Counter("gneiss_isr_changes_total", "ISR changes requested from the controller.");
  if (replication == nullptr) return;
  const LedPartitions::Figures led = replication->led().figures();
  partitions.Add({{"state", "all"}}, std::uint64_t{led.partitions});
  partitions.Add({{"state", "under_replicated"}}, std::uint64_t{led.under_replicated});
  partitions.Add({{"state", "under_min_isr"}}, std::uint64_t{led.under_min_isr});
  const IsrUpdates::Figures updates = replication->updates().figures();
  changes.Add({{"kind", "expand"}}, updates.expands);
  changes.Add({{"kind", "shrink"}}, updates.shrinks);
  changes.Add({{"kind", "refused"}}, updates.refused);
}

void AddFollowed(const std::vector<FollowedLeader>& leaders, MetricFamilies& out) {
  auto connected =
      out.Gauge("gneiss_leader_connected", "1: this broker fetches from the leader. By leader.");
  auto protocol =
      out.Gauge("gneiss_leader_api", "1: the replica fetcher uses this API. By leader and API.");
  auto refused =
      out.Counter("gneiss_replica_refused_total",
                  "Fetch responses whose records the replica fetcher rejected. By leader.");
  auto cut =
      out.Counter("gneiss_replica_cut_records_total",
                  "Committed records truncated after an unclean leader election. By leader.");
  auto followed =
      out.Gauge("gneiss_followed_partitions", "Follower replicas on this broker. By leader.");
  auto behind = out.Gauge("gneiss_followed_partitions_behind",
                          "Follower replicas that lack committed records. By leader.");
  auto records = out.Gauge("gneiss_replica_lag_records",
                           "Maximum replica lag in committed records. By leader.");
  auto seconds =
      out.Gauge("gneiss_replica_lag_seconds",
                "Longest time that a follower replica has lacked committed records. By leader.");
  for (const FollowedLeader& leader : leaders) {
    const Labels labels = {{"leader", std::to_string(leader.leader.value())}};
    connected.Add(labels, std::uint64_t{leader.connected ? 1U : 0U});
    if (leader.connected) {
      protocol.Add({labels.front(), {"api", leader.ships ? "FetchWriteBatches" : "Fetch"}},
                   std::uint64_t{1});
    }
    refused.Add(labels, leader.refused);
    cut.Add(labels, leader.cut_records);
    followed.Add(labels, std::uint64_t{leader.partitions});
    behind.Add(labels, std::uint64_t{leader.behind});
    records.Add(labels, static_cast<double>(leader.lag_records_max));
    seconds.Add(labels, std::chrono::duration<double>(leader.lag_time_max).count());
  }
}

}  // namespace

void AddReplicationMetrics(const Replication* replication, MetricFamilies& out) {
  AddLed(replication, out);
  AddFollowed(
      replication != nullptr ? replication->followed().Report() : std::vector<FollowedLeader>(),
      out);
}

}  // namespace gneiss::server
