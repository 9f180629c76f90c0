// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "server/upstream/forward/forward_cursor.h"

namespace gneiss::server {

// Upstream offsets above this are not believed, so that sums cannot overflow.
inline constexpr Offset kForwardOffsetMax{std::int64_t{1} << 62};

// Whether upstream has the first pending record of a cursor.
enum class Arrival : std::uint8_t {
  kUnchecked,  // the check has failed, or is not finished
  kFound,
  kAbsent,
  kUnknown,  // upstream cannot tell
};

struct ArrivalCheck {
  Arrival arrival = Arrival::kUnchecked;
  std::int32_t records = 0;  // kFound: so many pending records are there
  Offset floor = kNoOffset;  // the other pending records are not below it; kNoOffset: no news
  std::size_t bytes_read = 0;
};

// Searches the records of a Fetch at the cursor's floor for its producer id and sequence.
ArrivalCheck SearchFetched(const ForwardCursor& cursor, std::span<const std::byte> fetched,
                           Offset high_watermark);

}  // namespace gneiss::server
