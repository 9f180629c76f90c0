// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/upstream_link_metrics.h"

#include <algorithm>
#include <limits>
#include <tuple>

#include "server/base/limits.h"
#include "server/upstream/client/upstream_client.h"

namespace gneiss::server {
namespace {

using LinkedTopicRow = std::pair<std::string, UpstreamMetrics::Topic>;

// If there are too many topics, those that need attention are shown.
std::vector<LinkedTopicRow> LinkedTopicRows(const UpstreamMetrics& metrics) {
  const auto topics = metrics.Topics(Clock::System().Now());
  std::vector<LinkedTopicRow> rows(topics.begin(), topics.end());
  if (rows.size() <= limits::kMetricTopicsMax) return rows;
  std::ranges::sort(rows, std::greater(), [](const LinkedTopicRow& row) {
    const UpstreamMetrics::Topic& topic = row.second;
    return std::tuple(topic.stopped_partitions.size(), topic.dropped_records,
                      topic.doubtful_records, topic.lag_records);
  });
  rows.resize(limits::kMetricTopicsMax);
  return rows;
}

}  // namespace

void AddUpstreamMetrics(UpstreamClient* client, MetricFamilies& out) {
  auto connected = out.Gauge("gneiss_upstream_connected",
                             "1 if the last contact with an upstream broker succeeded.");
  auto bytes = out.Counter("gneiss_upstream_bytes_total",
                           "Bytes of requests sent to and responses received from upstream.");
  auto lag = out.Gauge("gneiss_upstream_lag_records", "Offsets not yet copied or forwarded.");
  auto lag_time =
      out.Gauge("gneiss_upstream_lag_seconds", "How long the slowest partition has been behind.");
  auto stopped =
      out.Gauge("gneiss_upstream_stopped_partitions", "Linked partitions that need an operator.");
  auto dropped = out.Counter("gneiss_upstream_dropped_records_total",
                             "Offsets that were never copied or forwarded.");
  auto doubtful = out.Counter("gneiss_upstream_doubtful_records_total",
                              "Forwarded records that upstream may have twice.");
  auto errors = out.Counter("gneiss_upstream_errors_total",
                            "Failures that need an operator but stop no partition.");
  if (client == nullptr) return;
  connected.Add({}, client->is_connected() ? 1.0 : 0.0);
  bytes.Add({{"direction", "in"}}, client->bytes().received.load());
  bytes.Add({{"direction", "out"}}, client->bytes().sent.load());
  errors.Add({}, client->problems().reports());
  for (const auto& [name, topic] : LinkedTopicRows(client->metrics())) {
    const Labels labels{{"topic", name}};
    // Not omitted: a sum over topics or brokers would then be 0.
    constexpr double kUnknown = std::numeric_limits<double>::quiet_NaN();
    const double seconds = std::chrono::duration<double>(topic.lag_time).count();
    lag.Add(labels, topic.is_lag_known ? static_cast<double>(topic.lag_records) : kUnknown);
    lag_time.Add(labels, topic.is_lag_known || seconds > 0 ? seconds : kUnknown);
    dropped.Add(labels, static_cast<double>(topic.dropped_records));
    doubtful.Add(labels, static_cast<double>(topic.doubtful_records));
    for (const auto& [reason, count] : topic.stopped_partitions) {
      stopped.Add({{"topic", name}, {"reason", reason}}, static_cast<double>(count));
    }
  }
}

}  // namespace gneiss::server
