// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include <boost/json/object.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/net/counters/counter.h"

namespace gneiss::server::console {

inline constexpr std::chrono::seconds kSampleInterval{2};
inline constexpr std::size_t kSamplesMax = std::chrono::minutes(15) / kSampleInterval;

// Totals in a CounterReading, otherwise per second.
struct Traffic {
  double records_in = 0;
  double bytes_in = 0;
  double bytes_out = 0;
};
void AddRates(const std::optional<Traffic>& rates, boost::json::object& out);

struct DiskSpace {
  std::int64_t total_bytes = 0;
  std::int64_t free_bytes = 0;
};

using LatencyCounts = std::array<std::uint64_t, LatencyHistogram::kBuckets>;

struct CounterReading {
  TimePoint time{};
  TimestampMs timestamp = 0;
  std::map<std::string, Traffic> topics{};
  std::uint64_t requests = 0;
  LatencyCounts produce_latency{};
  DiskSpace disk{};
};

// History turns successive readings of the broker's counters into rates. Threads: any.
class History {
 public:
  void Add(CounterReading reading) EXCLUDES(mutex_);

  Traffic RatesOf(const std::string& topic) const EXCLUDES(mutex_);
  boost::json::object ToJson() const EXCLUDES(mutex_);

 private:
  struct Sample {
    TimestampMs timestamp = 0;
    Traffic rates{};
    double request_rate = 0;
    LatencyCounts produce_latency{};
    DiskSpace disk{};
  };

  mutable Mutex mutex_;
  std::optional<CounterReading> last_ GUARDED_BY(mutex_);
  std::map<std::string, Traffic> topic_rates_ GUARDED_BY(mutex_);
  std::deque<Sample> samples_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server::console
