// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/utc_text.h"

#include <chrono>
#include <format>
#include <sstream>

namespace gneiss {

std::string UtcText(std::int64_t timestamp_ms, TimePrecision precision) {
  constexpr std::int64_t kYear10000 = 253'402'300'800'000;
  if (timestamp_ms < 0 || timestamp_ms >= kYear10000) return std::to_string(timestamp_ms);
  const std::string text = UtcDateTime(timestamp_ms / 1000);
  if (precision == TimePrecision::kSeconds) return text + "Z";
  return std::format("{}.{:03}Z", text, timestamp_ms % 1000);
}

std::string UtcDateTime(std::int64_t seconds) {
  return std::format("{:%FT%T}", std::chrono::sys_seconds(std::chrono::seconds(seconds)));
}

std::optional<std::int64_t> ParseUtcDateTime(const std::string& text) {
  std::istringstream in(text);
  std::chrono::sys_seconds time;
  // For %T, libstdc++ would carry 60 minutes into the hour.
  if (!(in >> std::chrono::parse("%FT%H:%M:%S", time))) return std::nullopt;
  return time.time_since_epoch().count();
}

}  // namespace gneiss
