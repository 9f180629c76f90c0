// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gneiss {

enum class TimePrecision { kSeconds, kMilliseconds };

// ISO 8601 in UTC, or the number if it is outside the years 1970 to 9999. Threads: any.
std::string UtcText(std::int64_t timestamp_ms,
                    TimePrecision precision = TimePrecision::kMilliseconds);

// "2026-01-31T10:00:00", for seconds since 1970 in the years 0 to 9999.
std::string UtcDateTime(std::int64_t seconds);

// The inverse, in which leading zeros may be missing. What follows the seconds is ignored.
std::optional<std::int64_t> ParseUtcDateTime(const std::string& text);

}  // namespace gneiss
