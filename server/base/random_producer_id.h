// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <bit>
#include <cstdint>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

// Producer ids in [2^62, 2^63). Controllers count theirs up from 0, so these collide with those of
// no other cluster.
namespace gneiss::server {

inline constexpr ProducerId kRandomProducerIdMin{std::int64_t{1} << 62};

inline ProducerId RandomProducerId() {
  const auto halves = std::bit_cast<std::array<std::uint64_t, 2>>(Uuid::Random().bytes);
  return ProducerId(kRandomProducerIdMin.value() +
                    static_cast<std::int64_t>((halves[0] ^ halves[1]) >> 2));
}

}  // namespace gneiss::server
