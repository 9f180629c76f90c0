// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/share_metrics.h"

#include <iterator>
#include <map>
#include <utility>

#include "server/admin/metrics/group_lag.h"
#include "server/base/limits.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/replica/partitions/partition_table.h"
#include "server/share/dead_letters/dead_letter_queue.h"
#include "server/share/lag/share_backlog.h"
#include "server/share/share_partition_manager.h"

namespace gneiss::server {
namespace {

using ShareSeries = std::pair<std::string, TopicPartition>;  // with the group
using ShareSeriesStats = std::map<ShareSeries, SharePartitionStats>;

Labels ShareLabels(const ShareSeries& series) {
  const auto& [group, tp] = series;
  return {
      {"group", group}, {"topic", tp.topic}, {"partition", std::to_string(tp.partition.value())}};
}

// Of the groups that this broker coordinates.
std::map<ShareSeries, ShareBacklog> CoordinatedBacklogs(const BrokerMetrics::Parts& parts,
                                                        std::span<const GroupMetrics> groups) {
  std::vector<SharePartitionKey> keys;
  std::vector<ShareSeries> series;
  for (const GroupMetrics& group : groups) {
    if (group.protocol != kShareGroupType) continue;
    const ShareGroupPartitions initialized = parts.groups.SharePartitions(group.group);
    for (const auto& [id, topic] : initialized.topics) {
      for (const std::int32_t index : topic.partitions) {
        if (keys.size() == limits::kMetricGroupPartitionsMax) break;
        keys.push_back({group.group, id, PartitionId(index)});
        series.emplace_back(group.group, TopicPartition{topic.name, PartitionId(index)});
      }
    }
  }
  const auto backlogs =
      ReadShareBacklogs(parts.share_lag, parts.config, keys, limits::kMetricLagReadMax);
  std::map<ShareSeries, ShareBacklog> known;
  for (std::size_t i = 0; i < backlogs.size(); ++i) {
    if (const auto& backlog = backlogs[i]) known.emplace(series[i], *backlog);
  }
  return known;
}

void AddShareRecordCounts(const ShareSeriesStats& led, MetricFamilies& out) {
  auto waiting = out.Gauge("gneiss_share_available_records", "Records waiting for a consumer.");
  auto held = out.Gauge("gneiss_share_acquired_records", "Records locked by consumers.");
  auto archiving =
      out.Gauge("gneiss_share_archiving_records", "Records whose dead letter is not yet written.");
  auto redeliveries =
      out.Counter("gneiss_share_redeliveries_total", "Deliveries after a record's first.");
  for (const auto& [series, stats] : led) {
    const Labels labels = ShareLabels(series);
    waiting.Add(labels, static_cast<double>(stats.waiting));
    held.Add(labels, static_cast<double>(stats.held));
    archiving.Add(labels, static_cast<double>(stats.archiving));
    redeliveries.Add(labels, static_cast<double>(stats.redeliveries));
  }
}

void AddShareAges(const BrokerMetrics::Parts& parts, const ShareSeriesStats& led,
                  MetricFamilies& out) {
  auto family = out.Gauge("gneiss_share_lag_seconds", "Age of the record at the start offset.");
  AgeReader reader(parts.clock, limits::kMetricLagReadMax);
  for (const auto& [series, stats] : led) {
    const PartitionPtr partition = parts.partitions.Find(stats.tp.topic, stats.tp.partition);
    if (partition == nullptr) continue;
    const Offset start = stats.start_offset;
    if (const auto age = reader.AgeAt(*partition->log, start, partition->log->offsets()))
      family.Add(ShareLabels(series), *age);
  }
}

void AddDeadLetterMetrics(const DeadLetterQueue& queue, const ShareSeriesStats& led,
                          MetricFamilies& out) {
  // A counter that first appeared with 1 would hide that dead letter from rate().
  std::map<std::string, DeadLetterCounters> by_group = queue.counters();
  for (const auto& [series, stats] : led) {
    if (by_group.size() < limits::kMetricGroupsMax) by_group.try_emplace(stats.group);
  }
  auto written = out.Counter("gneiss_share_dead_letters_total", "Dead letters written.");
  auto internal = out.Counter("gneiss_share_internal_dead_letters_total",
                              "Dead letters written to internal topics.");
  auto failures = out.Counter("gneiss_share_dead_letter_failures_total",
                              "Failed attempts to write dead letters.");
  for (const auto& [group, counters] : by_group) {
    const Labels labels{{"group", group}};
    written.Add(labels, counters.written);
    internal.Add(labels, counters.internal);
    failures.Add(labels, counters.failures);
  }
}

}  // namespace

void AddShareMetrics(const BrokerMetrics::Parts& parts, std::span<const GroupMetrics> groups,
                     MetricFamilies& out) {
  ShareSeriesStats led;
  for (const SharePartitionStats& stats : parts.share_partitions.Stats())
    led.emplace(ShareSeries(stats.group, stats.tp), stats);
  out.Gauge("gneiss_share_partitions", "Share partitions loaded on this leader.")
      .Add({}, std::uint64_t{led.size()});
  auto lag = out.Gauge("gneiss_share_lag_records", "Records not yet acknowledged or archived.");
  for (const auto& [series, backlog] : CoordinatedBacklogs(parts, groups)) {
    lag.Add(ShareLabels(series), static_cast<double>(backlog.records));
    const auto& [group, tp] = series;
    // While a share partition is not loaded, its whole backlog waits.
    if (parts.partitions.Find(tp.topic, tp.partition) != nullptr)
      led.try_emplace(series, SharePartitionStats{group, tp, backlog.start, backlog.records});
  }
  while (led.size() > limits::kMetricGroupPartitionsMax) led.erase(std::prev(led.end()));
  AddShareRecordCounts(led, out);
  AddShareAges(parts, led, out);
  AddDeadLetterMetrics(parts.dead_letters, led, out);
}

}  // namespace gneiss::server
