// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/share_metrics.h"

#include <algorithm>
#include <future>
#include <map>
#include <tuple>
#include <utility>

#include "server/admin/metrics/group_lag.h"
#include "server/base/limits.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/replica/partitions/partition_table.h"
#include "server/share/dead_letters/dead_letter_queue.h"
#include "server/share/share_partition_manager.h"

namespace gneiss::server {
namespace {

using ShareSeries = std::pair<std::string, TopicPartition>;  // with the group
using ShareSeriesStarts = std::map<ShareSeries, Offset>;

Labels ShareLabels(const ShareSeries& series) {
  const auto& [group, tp] = series;
  return {
      {"group", group}, {"topic", tp.topic}, {"partition", std::to_string(tp.partition.value())}};
}

// Empty if other brokers do not answer in time.
std::vector<ShareLag> AwaitShareLags(const ShareLagSources& sources,
                                     std::vector<SharePartitionKey> keys) {
  if (keys.empty()) return {};
  const auto promise = std::make_shared<std::promise<std::vector<ShareLag>>>();
  auto future = promise->get_future();
  ReadShareLags(sources, std::move(keys),
                [promise](std::vector<ShareLag> lags) { promise->set_value(std::move(lags)); });
  if (future.wait_for(limits::kMetricLagReadMax) != std::future_status::ready) return {};
  return future.get();
}

ShareSeriesStarts AddShareLags(const BrokerMetrics::Parts& parts,
                               std::span<const GroupMetrics> groups, MetricFamilies& out) {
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
  const std::vector<ShareLag> lags = AwaitShareLags(parts.share_lag, std::move(keys));
  auto family = out.Gauge("gneiss_share_lag_records", "Records not yet acknowledged or archived.");
  ShareSeriesStarts starts;
  for (std::size_t i = 0; i < lags.size(); ++i) {
    if (lags[i].error != ErrorCode::kNone || lags[i].lag < 0) continue;
    family.Add(ShareLabels(series[i]), static_cast<double>(lags[i].lag));
    starts.emplace(series[i], lags[i].start_offset);
  }
  return starts;
}

ShareSeriesStarts AddLoadedSharePartitions(std::vector<SharePartitionStats> all,
                                           MetricFamilies& out) {
  out.Gauge("gneiss_share_partitions", "Share partitions loaded on this leader.")
      .Add({}, std::uint64_t{all.size()});
  auto waiting = out.Gauge("gneiss_share_available_records", "Records waiting for a consumer.");
  auto held = out.Gauge("gneiss_share_acquired_records", "Records locked by consumers.");
  auto archiving =
      out.Gauge("gneiss_share_archiving_records", "Records whose dead letter is not yet written.");
  auto redeliveries =
      out.Counter("gneiss_share_redeliveries_total", "Deliveries after a record's first.");
  std::ranges::sort(all, {}, [](const auto& stats) { return std::tie(stats.group, stats.tp); });
  ShareSeriesStarts starts;
  for (const SharePartitionStats& stats : all) {
    if (starts.size() == limits::kMetricGroupPartitionsMax) break;
    const ShareSeries series(stats.group, stats.tp);
    if (!starts.emplace(series, stats.start_offset).second) continue;  // a re-created topic
    const Labels labels = ShareLabels(series);
    waiting.Add(labels, static_cast<double>(stats.waiting));
    held.Add(labels, static_cast<double>(stats.held));
    archiving.Add(labels, static_cast<double>(stats.archiving));
    redeliveries.Add(labels, static_cast<double>(stats.redeliveries));
  }
  return starts;
}

void AddShareAges(const BrokerMetrics::Parts& parts, const ShareSeriesStarts& starts,
                  MetricFamilies& out) {
  auto family = out.Gauge("gneiss_share_lag_seconds", "Age of the record at the start offset.");
  AgeReader reader(parts.clock, limits::kMetricLagReadMax);
  for (const auto& [series, start] : starts) {
    const PartitionPtr partition =
        parts.partitions.Find(series.second.topic, series.second.partition);
    if (partition == nullptr || start < Offset(0)) continue;
    if (const auto age = reader.AgeAt(*partition->log, start, partition->log->offsets()))
      family.Add(ShareLabels(series), *age);
  }
}

void AddDeadLetterMetrics(const DeadLetterQueue& queue, MetricFamilies& out) {
  auto written = out.Counter("gneiss_share_dead_letters_total", "Dead letters written.");
  auto failures = out.Counter("gneiss_share_dead_letter_failures_total",
                              "Failed attempts to write dead letters.");
  for (const auto& [group, counters] : queue.counters()) {
    const Labels labels{{"group", group}};
    written.Add(labels, counters.written);
    failures.Add(labels, counters.failures);
  }
}

}  // namespace

void AddShareMetrics(const BrokerMetrics::Parts& parts, std::span<const GroupMetrics> groups,
                     MetricFamilies& out) {
  ShareSeriesStarts starts = AddLoadedSharePartitions(parts.share_partitions.Stats(), out);
  starts.merge(AddShareLags(parts, groups, out));
  AddShareAges(parts, starts, out);
  AddDeadLetterMetrics(parts.dead_letters, out);
}

}  // namespace gneiss::server
