// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/group_metrics.h"

#include <map>
#include <string>
#include <utility>

#include "server/coordinator/runtime/state_memory.h"

namespace gneiss::server {
namespace {

constexpr Figure<GroupCounters> kCounterMetrics[] = {
    {MetricType::Counter, "gneiss_group_rebalances_total",
     "Completed rebalances of classic groups.", &GroupCounters::rebalances},
    {MetricType::Counter, "gneiss_offsets_committed_total", "Offsets that groups committed.",
     &GroupCounters::offsets_committed},
    {MetricType::Counter, "gneiss_offsets_expired_total",
     "Committed offsets expired by offsets.retention.minutes.", &GroupCounters::offsets_expired},
    {MetricType::Counter, "gneiss_groups_expired_total",
     "Groups deleted when their last offset expired.", &GroupCounters::groups_expired},
};

void AddTotals(const CoordinatorMetrics& all, std::size_t shown, MetricFamilies& out) {
  std::map<std::pair<std::string_view, std::string>, std::uint64_t> by_state;
  std::uint64_t partitions = 0;
  for (const GroupMetrics& group : all.groups) {
    ++by_state[{group.protocol, group.state}];
    partitions += group.offsets;
  }
  auto groups = out.Gauge("gneiss_groups", "Groups by protocol and state.");
  for (const auto& [key, count] : by_state) {
    groups.Add({{"protocol", std::string(key.first)}, {"state", key.second}}, count);
  }
  out.Gauge("gneiss_groups_shown", "Groups that have metrics of their own.")
      .Add({}, std::uint64_t{shown});
  out.Gauge("gneiss_group_partitions", "Partitions that groups have committed offsets for.")
      .Add({}, partitions);
  out.Gauge("gneiss_group_shards_loading", "Partitions of __consumer_offsets that are loading.")
      .Add({}, std::uint64_t{all.shards_loading});
  out.Gauge("gneiss_coordinator_memory_bytes",
            "Estimated coordinator state if this broker led all its replicas.")
      .Add({}, std::uint64_t{FailoverStateBytes()});
  out.Gauge("gneiss_coordinator_memory_limit_bytes",
            "From this size on, new groups and transactional ids are refused.")
      .Add({}, std::uint64_t{StateBytesMax()});
  auto parked = out.Gauge("gneiss_group_parked_requests",
                          "JoinGroup and SyncGroup that wait for other members.");
  parked.Add({{"api", "JoinGroup"}}, std::uint64_t{all.parked_joins});
  parked.Add({{"api", "SyncGroup"}}, std::uint64_t{all.parked_syncs});
}

void AddGroups(std::span<const GroupMetrics> shown, MetricFamilies& out) {
  auto state = out.Gauge("gneiss_group_state", "Always 1; the labels give protocol and state.");
  auto members = out.Gauge("gneiss_group_members", "Members of the group.");
  auto epoch =
      out.Gauge("gneiss_group_epoch", "Group epoch, or the generation of a classic group.");
  for (const GroupMetrics& group : shown) {
    const Labels labels{{"group", group.group}};
    state.Add(
        {{"group", group.group}, {"protocol", std::string(group.protocol)}, {"state", group.state}},
        1.0);
    members.Add(labels, std::uint64_t{group.members});
    epoch.Add(labels, static_cast<double>(group.epoch));
  }
}

void AddLag(const GroupLag& lag, MetricFamilies& out) {
  out.Gauge("gneiss_group_partitions_shown", "Group partitions that have metrics of their own.")
      .Add({}, std::uint64_t{lag.partitions.size()});
  out.Gauge("gneiss_group_partitions_unread",
            "Group partitions whose lag in seconds was skipped at the scrape's time limit.")
      .Add({}, std::uint64_t{lag.unread});
  auto committed = out.Gauge("gneiss_group_committed_offset", "Committed offset of the group.");
  auto records = out.Gauge("gneiss_group_lag_records",
                           "Records from the committed offset to the high watermark.");
  auto seconds = out.Gauge("gneiss_group_lag_seconds",
                           "Age of the first record that the group has not consumed.");
  for (const PartitionLag& partition : lag.partitions) {
    const Labels labels{{"group", partition.group},
                        {"topic", partition.tp.topic},
                        {"partition", std::to_string(partition.tp.partition.value())}};
    committed.Add(labels, static_cast<double>(partition.committed.value()));
    if (partition.records) records.Add(labels, static_cast<double>(*partition.records));
    if (partition.seconds) seconds.Add(labels, *partition.seconds);
  }
}

}  // namespace

void AddGroupMetrics(const CoordinatorMetrics& all, std::span<const GroupMetrics> shown,
                     const GroupLag& lag, MetricFamilies& out) {
  AddTotals(all, shown.size(), out);
  AddMetrics(kCounterMetrics, all.counters, out);
  AddGroups(shown, out);
  AddLag(lag, out);
}

}  // namespace gneiss::server
