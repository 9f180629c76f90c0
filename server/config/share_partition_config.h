// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>

namespace gneiss::server {

enum class ShareOffsetReset : std::uint8_t { kLatest, kEarliest, kByDuration };

// The settings in force for the share partitions of one group; see ResolveSharePartitionConfig.
struct SharePartitionConfig {
  std::chrono::milliseconds lock_duration{30'000};
  std::int16_t delivery_count_limit = 5;
  std::int32_t max_record_locks = 2000;
  bool renew_enabled = true;
  bool read_committed = true;
  ShareOffsetReset offset_reset = ShareOffsetReset::kLatest;
  std::chrono::milliseconds offset_reset_duration{0};  // for kByDuration

  // The delay before the second delivery. It doubles with each further one, up to backoff_max.
  std::chrono::milliseconds backoff{0};
  std::chrono::milliseconds backoff_max{60'000};
  // Whether max_record_locks bounds the unfinished records instead of the span of their offsets.
  bool sparse_window = false;

  bool operator==(const SharePartitionConfig&) const = default;
};

}  // namespace gneiss::server
