// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/history.h"

#include <numeric>
#include <utility>

#include "server/admin/console/json_api.h"

namespace gneiss::server::console {
namespace {

// Interpolates within the bucket, as Prometheus's histogram_quantile does.
std::optional<double> QuantileMs(const LatencyCounts& counts, double quantile) {
  const std::uint64_t total = std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
  if (total == 0) return std::nullopt;
  double rank = quantile * static_cast<double>(total);
  double lower = 0;
  for (std::size_t i = 0; i < kLatencyBounds.size(); ++i) {
    const double upper = std::chrono::duration<double, std::milli>(kLatencyBounds[i]).count();
    const auto count = static_cast<double>(counts[i]);
    if (rank <= count) return lower + (upper - lower) * rank / count;
    rank -= count;
    lower = upper;
  }
  return lower;
}

// The counters of a topic restart when it is deleted and created again.
double CounterIncrease(double before, double after) {
  return after < before ? after : after - before;
}

}  // namespace

void AddRates(const std::optional<Traffic>& rates, boost::json::object& out) {
  out["records_in_per_second"] = rates ? rates->records_in : boost::json::value();
  out["bytes_in_per_second"] = rates ? rates->bytes_in : boost::json::value();
  out["bytes_out_per_second"] = rates ? rates->bytes_out : boost::json::value();
}

void History::Add(CounterReading reading) {
  const MutexLock lock(mutex_);
  std::optional<CounterReading> before = std::exchange(last_, std::move(reading));
  if (!before || last_->time <= before->time) return;
  const double seconds = std::chrono::duration<double>(last_->time - before->time).count();
  Sample sample{.timestamp = last_->timestamp,
                .request_rate = static_cast<double>(last_->requests - before->requests) / seconds,
                .disk = last_->disk};
  topic_rates_.clear();
  for (const auto& [name, totals] : last_->topics) {
    const Traffic& earlier = before->topics[name];
    Traffic& rates = topic_rates_[name];
    for (const auto field : {&Traffic::records_in, &Traffic::bytes_in, &Traffic::bytes_out}) {
      rates.*field = CounterIncrease(earlier.*field, totals.*field) / seconds;
      sample.rates.*field += rates.*field;
    }
  }
  for (std::size_t i = 0; i < LatencyHistogram::kBuckets; ++i) {
    sample.produce_latency[i] = last_->produce_latency[i] - before->produce_latency[i];
  }
  if (samples_.size() == kSamplesMax) samples_.pop_front();
  samples_.push_back(sample);
}

Traffic History::RatesOf(const std::string& topic) const {
  const MutexLock lock(mutex_);
  const auto found = topic_rates_.find(topic);
  return found == topic_rates_.end() ? Traffic() : found->second;
}

boost::json::object History::ToJson() const {
  const MutexLock lock(mutex_);
  boost::json::array samples;
  for (const Sample& sample : samples_) {
    boost::json::object out{{"timestamp", sample.timestamp},
                            {"requests_per_second", sample.request_rate},
                            {"produce_p50_ms", OrNull(QuantileMs(sample.produce_latency, 0.5))},
                            {"produce_p99_ms", OrNull(QuantileMs(sample.produce_latency, 0.99))},
                            {"disk_used_bytes", sample.disk.total_bytes - sample.disk.free_bytes},
                            {"disk_free_bytes", sample.disk.free_bytes}};
    AddRates(sample.rates, out);
    samples.emplace_back(std::move(out));
  }
  return {{"interval_seconds", kSampleInterval.count()}, {"samples", std::move(samples)}};
}

}  // namespace gneiss::server::console
