// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::server::console {

// The offsets of a partition, as ListOffsets reports them.
struct LogBounds {
  std::int64_t log_start = 0;
  std::int64_t last_stable = 0;
  std::int64_t high_watermark = 0;
};

}  // namespace gneiss::server::console
