// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>

#include "engine/api/partition_log.h"

namespace gneiss::engine {

// Retention deletes whole files. If none holds more than this, little expired data is kept.
struct RetentionStep {
  std::int64_t bytes = INT64_MAX;
  std::int64_t ms = INT64_MAX;
};

inline RetentionStep RetentionStepOf(const LogConfig& config) {
  constexpr std::int64_t kStepsOfBytes = 4, kStepsOfTime = 8, kBytesMin = std::int64_t{1} << 20;
  RetentionStep step;
  if (!config.cleanup_delete) return step;
  if (config.retention_bytes >= 0)
    step.bytes = std::max(config.retention_bytes / kStepsOfBytes, kBytesMin);
  if (config.retention_ms >= 0) step.ms = config.retention_ms / kStepsOfTime;
  return step;
}

}  // namespace gneiss::engine
