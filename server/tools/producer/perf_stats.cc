// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/perf_stats.h"

#include "server/tools/metrics_table.h"

namespace gneiss::tools::producer {

void PerfStats::Record(std::int64_t latency_ms, std::int64_t bytes) {
  ++count_;
  bytes_ += bytes;
  latency_sum_ms_ += latency_ms;
  ++count_by_latency_[latency_ms];
}

std::int64_t PerfStats::Percentile(double fraction) const {
  auto rank = static_cast<std::int64_t>(fraction * static_cast<double>(count_));
  std::int64_t found = 0;
  for (const auto& [latency, count] : count_by_latency_) {
    found = latency;
    rank -= count;
    if (rank < 0) break;
  }
  return found;
}

std::string PerfStats::Rates(TimePoint now, int rate_decimals, int latency_decimals) const {
  const double seconds = std::chrono::duration<double>(now - start_).count();
  const auto count = static_cast<double>(count_);
  return " records sent, " + FixedPoint(count / seconds, rate_decimals) + " records/sec (" +
         FixedPoint(static_cast<double>(bytes_) / (1 << 20) / seconds, 2) + " MB/sec), " +
         FixedPoint(static_cast<double>(latency_sum_ms_) / count, latency_decimals) +
         " ms avg latency, " + FixedPoint(static_cast<double>(Percentile(1)), latency_decimals) +
         " ms max latency";
}

std::string PerfStats::ProgressLine(TimePoint now) const {
  return std::to_string(count_) + Rates(now, 1, 1) + ".";
}

std::string PerfStats::SummaryLine(TimePoint now, std::string_view kind) const {
  const auto at = [this](double fraction) { return ", " + std::to_string(Percentile(fraction)); };
  return std::to_string(count_) + std::string(kind) + Rates(now, 6, 2) + at(0.5) + " ms 50th" +
         at(0.95) + " ms 95th" + at(0.99) + " ms 99th" + at(0.999) + " ms 99.9th.";
}

}  // namespace gneiss::tools::producer
