// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "protocol/base/clock.h"

namespace gneiss::tools::producer {

// PerfStats is the throughput and latency of the records acknowledged since a point in time.
class PerfStats {
 public:
  explicit PerfStats(TimePoint start) : start_(start) {}

  void Record(std::int64_t latency_ms, std::int64_t bytes);

  TimePoint start() const { return start_; }
  // The lines of kafka-producer-perf-test. `kind` follows the number of records.
  std::string ProgressLine(TimePoint now) const;
  std::string SummaryLine(TimePoint now, std::string_view kind) const;

 private:
  std::string Rates(TimePoint now, int rate_decimals, int latency_decimals) const;
  std::int64_t Percentile(double fraction) const;

  TimePoint start_;
  std::int64_t count_ = 0;
  std::int64_t bytes_ = 0;
  std::int64_t latency_sum_ms_ = 0;
  std::map<std::int64_t, std::int64_t> count_by_latency_;
};

}  // namespace gneiss::tools::producer
