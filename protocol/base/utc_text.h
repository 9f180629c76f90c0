// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <ctime>
#include <string>

namespace gneiss {

enum class TimePrecision { kSeconds, kMilliseconds };

// ISO 8601 in UTC, or the number if it is outside the years 1970 to 9999. Threads: any.
inline std::string UtcText(std::int64_t timestamp_ms,
                           TimePrecision precision = TimePrecision::kMilliseconds) {
  constexpr std::int64_t kYear10000 = 253'402'300'800'000;
  if (timestamp_ms < 0 || timestamp_ms >= kYear10000) return std::to_string(timestamp_ms);
  const std::time_t seconds = timestamp_ms / 1000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  std::array<char, 32> buffer{};
  const std::string text(buffer.data(), std::strftime(buffer.data(), buffer.size(), "%FT%T", &utc));
  if (precision == TimePrecision::kSeconds) return text + "Z";
  return text + "." + std::to_string(1000 + timestamp_ms % 1000).substr(1) + "Z";
}

}  // namespace gneiss
