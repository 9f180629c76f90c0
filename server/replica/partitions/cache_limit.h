// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

#include "engine/api/engine.h"
#include "server/config/broker_config.h"
#include "server/config/properties.h"

namespace gneiss::server {

// upstream.cache.max.bytes, or its default for these disks. Blocks.
inline std::int64_t CacheBytesMax(const BrokerConfig& config, const engine::Engine& engine) {
  std::int64_t configured = -1;
  Properties(config.static_values).Read("upstream.cache.max.bytes", configured);
  if (configured >= 0) return configured;
  std::int64_t volume = std::numeric_limits<std::int64_t>::max();
  for (const engine::LogDirUsage& dir : engine.LogDirs()) {
    if (dir.total_bytes > 0) volume = std::min(volume, dir.total_bytes);
  }
  return volume / 4;
}

}  // namespace gneiss::server
