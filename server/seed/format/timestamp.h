// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gneiss::seed {

// Milliseconds since 1970 (-1: no timestamp), or an ISO 8601 date with optional time and zone.
std::optional<std::int64_t> ParseTimestamp(const std::string& text);

// ISO 8601 in UTC, or the number if it is outside the years 1970 to 9999.
std::string TimestampText(std::int64_t timestamp);

}  // namespace gneiss::seed
