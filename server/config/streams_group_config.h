// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace gneiss::server {

// The settings in force for one streams group; see ResolveStreamsGroupConfig.
struct StreamsGroupConfig {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5'000};
  std::chrono::milliseconds assignment_interval{1'000};
  std::chrono::milliseconds initial_rebalance_delay{3'000};
  std::int32_t standby_replicas = 0;
  std::int32_t size_max = std::numeric_limits<std::int32_t>::max();
  std::vector<std::string> rack_aware_tags;
  // Only passed on to the members: they concern warm-up tasks, which are not assigned.
  std::int32_t task_offset_interval_ms = 60'000;
  std::int64_t acceptable_recovery_lag = 10'000;
};

}  // namespace gneiss::server
