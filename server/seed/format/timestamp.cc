// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/timestamp.h"

#include <array>
#include <chrono>
#include <ctime>

#include <re2/re2.h>

#include "server/base/text.h"

namespace gneiss::seed {

std::optional<std::int64_t> ParseTimestamp(const std::string& text) {
  namespace chrono = std::chrono;
  if (const auto number = server::ParseNumber<std::int64_t>(text)) {
    return *number >= -1 ? number : std::nullopt;
  }
  static const RE2& pattern =
      *new RE2(R"((?i)(\d{4})-(\d\d?)-(\d\d?))"
               R"((?:[T ]([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:[.,](\d+))?)?)"
               R"( ?(?:Z|UTC|([-+])([01]\d)(?::?([0-5]\d))?)?)?)");
  int year = 0;
  unsigned month = 0;
  unsigned day = 0;
  std::array<std::string, 7> parts;
  auto& [hour, minute, second, fraction, sign, zone_hour, zone_minute] = parts;
  if (!RE2::FullMatch(text, pattern, &year, &month, &day, &hour, &minute, &second, &fraction, &sign,
                      &zone_hour, &zone_minute)) {
    return std::nullopt;
  }
  const chrono::year_month_day date{chrono::year(year), chrono::month(month), chrono::day(day)};
  if (!date.ok()) return std::nullopt;
  fraction.resize(3, '0');
  const auto value = [](const std::string& part) {
    return server::ParseNumber<int>(part).value_or(0);
  };
  const auto zone = chrono::hours(value(zone_hour)) + chrono::minutes(value(zone_minute));
  const auto time = chrono::sys_days(date) + chrono::hours(value(hour)) +
                    chrono::minutes(value(minute)) + chrono::seconds(value(second)) +
                    chrono::milliseconds(value(fraction)) + (sign == "-" ? zone : -zone);
  const std::int64_t timestamp = time.time_since_epoch().count();
  return timestamp >= 0 ? std::optional(timestamp) : std::nullopt;
}

std::string TimestampText(std::int64_t timestamp) {
  constexpr std::int64_t kYear10000 = 253'402'300'800'000;
  if (timestamp < 0 || timestamp >= kYear10000) return std::to_string(timestamp);
  const std::time_t seconds = timestamp / 1000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  std::array<char, 32> text{};
  return std::string(text.data(), std::strftime(text.data(), text.size(), "%FT%T.", &utc)) +
         std::to_string(1000 + timestamp % 1000).substr(1) + "Z";
}

}  // namespace gneiss::seed
