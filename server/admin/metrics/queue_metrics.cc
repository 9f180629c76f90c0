// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/queue_metrics.h"

namespace gneiss::server {

void AddQueueMetrics(std::span<const QueueStats> queues, MetricFamilies& out) {
  static constexpr Figure<QueueStats> kFigures[] = {
      {MetricType::Gauge, "gneiss_queue_length", "Jobs or connections that wait in a queue.",
       &QueueStats::waiting},
      {MetricType::Gauge, "gneiss_queue_oldest_wait_seconds",
       "How long the oldest of them has waited.", &QueueStats::oldest_wait_ns, kNanosecond},
      {MetricType::Counter, "gneiss_queue_started_total",
       "Jobs or connections whose wait has ended.", &QueueStats::started},
      {MetricType::Counter, "gneiss_queue_wait_seconds_total", "Time that they have waited.",
       &QueueStats::wait_ns, kNanosecond},
      {MetricType::Counter, "gneiss_queue_dropped_total",
       "Jobs dropped because their client had left or the queue was full.", &QueueStats::dropped},
      {MetricType::Gauge, "gneiss_queue_running",
       "Jobs that have a thread, or requests that a log directory has yet to write.",
       &QueueStats::running},
      {MetricType::Gauge, "gneiss_queue_threads_max",
       "Threads that a queue may use; 0 if it is for memory.", &QueueStats::threads_max},
      {MetricType::Gauge, "gneiss_queue_disk_stall_seconds",
       "The longest current wait of a queue for its disk.", &QueueStats::stall_ns, kNanosecond},
  };
  const auto labels_of = [](const QueueStats& queue) {
    return Labels{{"queue", queue.name}, {"owner", queue.owner}};
  };
  AddMetrics(kFigures, queues, labels_of, out);
}

}  // namespace gneiss::server
