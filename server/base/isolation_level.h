// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::server {

// IsolationLevel of Fetch and ListOffsets: whether records of open transactions are seen.
inline constexpr std::int8_t kReadUncommitted = 0;
inline constexpr std::int8_t kReadCommitted = 1;

}  // namespace gneiss::server
