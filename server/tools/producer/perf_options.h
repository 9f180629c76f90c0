// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/tools/client_config.h"
#include "server/tools/options.h"

namespace gneiss::tools::producer {

// The command line of kafka-producer-perf-test.
struct PerfOptions {
  std::string topic;
  std::int64_t record_count = 0;
  std::int64_t warmup_count = 0;
  double throughput = -1;  // records per second; negative: unlimited
  // Without a size and payloads, the value is the record's index.
  std::size_t record_size = 0;
  std::vector<std::string> payloads;
  std::uint64_t key_range = 0;  // 0: null keys
  bool random_keys = false;
  std::uint64_t seed = 0;
  std::chrono::milliseconds reporting_interval{};
  std::optional<std::chrono::milliseconds> transaction_duration;
  bool print_metrics = false;
  Settings settings;
};

// Throws Exit for help and for usage errors, and Failure for files and properties.
PerfOptions ReadPerfOptions(const Arguments& arguments);

}  // namespace gneiss::tools::producer
