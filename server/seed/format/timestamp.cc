// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/timestamp.h"

#include <array>
#include <chrono>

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

}  // namespace gneiss::seed
