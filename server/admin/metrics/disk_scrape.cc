// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/disk_scrape.h"

#include <chrono>
#include <future>
#include <utility>

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kScrapeCheckInterval{1}, kScrapeStallMax{3};
// Not every call that can hang is timed.
constexpr int kScrapeChecksMax = 30;

std::string CompletenessText(bool is_incomplete) {
  MetricFamilies out;
  out.Gauge("gneiss_metrics_incomplete",
            "1 if a hung disk keeps the metrics of storage, topics and groups off this page.")
      .Add({}, is_incomplete ? 1.0 : 0.0);
  return out.Text();
}

}  // namespace

std::string ScrapeDisks(WorkQueue& queue, std::function<void(MetricFamilies&)> add,
                        const std::function<TimePoint::duration()>& longest_stall) {
  if (const QueueStats stats = queue.Stats(); stats.running >= stats.threads_max)
    return CompletenessText(true);
  std::packaged_task<std::string()> scrape([add = std::move(add)] {
    MetricFamilies out;
    add(out);
    return out.Text();
  });
  std::future<std::string> text = scrape.get_future();
  queue.Post(std::move(scrape));
  for (int check = 1; text.wait_for(kScrapeCheckInterval) != std::future_status::ready; ++check) {
    if (check == kScrapeChecksMax || longest_stall() >= kScrapeStallMax)
      return CompletenessText(true);
  }
  return text.get() + CompletenessText(false);
}

}  // namespace gneiss::server
