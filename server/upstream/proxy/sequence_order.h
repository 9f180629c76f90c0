// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::server {

// Sequence numbers wrap around at 2^31.
constexpr bool IsSequenceAfter(std::int32_t sequence, std::int32_t other) {
  const std::int64_t distance = (std::int64_t{sequence} - other) & 0x7FFF'FFFF;
  return distance != 0 && distance < (1 << 30);
}

}  // namespace gneiss::server
