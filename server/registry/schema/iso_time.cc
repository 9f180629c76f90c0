// SPDX-License-Identifier: Apache-2.0
#include "server/registry/schema/iso_time.h"

#include <array>
#include <chrono>
#include <ctime>

#include <re2/re2.h>

#include "server/base/text.h"

namespace gneiss::registry {

std::optional<IsoTime> IsoTime::Parse(const std::string& text) {
  namespace chrono = std::chrono;
  static const RE2& pattern =
      *new RE2(R"((?i)(\d{4})-(\d\d?)-(\d\d?))"
               R"((?:[T ]([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:[.,](\d+))?)?)"
               R"( ?(Z|UTC|([-+])([01]\d)(?::?([0-5]\d))?)?)?)");
  int year = 0;
  unsigned month = 0;
  unsigned day = 0;
  std::array<std::string, 8> parts;
  auto& [hour, minute, second, fraction, zone, sign, zone_hour, zone_minute] = parts;
  if (!RE2::FullMatch(text, pattern, &year, &month, &day, &hour, &minute, &second, &fraction, &zone,
                      &sign, &zone_hour, &zone_minute)) {
    return std::nullopt;
  }
  const chrono::year_month_day date{chrono::year(year), chrono::month(month), chrono::day(day)};
  if (!date.ok()) return std::nullopt;
  const auto value = [](const std::string& part) {
    return server::ParseNumber<int>(part).value_or(0);
  };
  const auto offset = chrono::hours(value(zone_hour)) + chrono::minutes(value(zone_minute));
  const auto time = chrono::sys_days(date) + chrono::hours(value(hour)) +
                    chrono::minutes(value(minute)) + chrono::seconds(value(second)) +
                    (sign == "-" ? offset : -offset);
  return IsoTime{.seconds = time.time_since_epoch().count(),
                 .nanos = value((fraction + "000000000").substr(0, 9)),
                 .has_zone = !zone.empty(),
                 .is_truncated = fraction.find_first_not_of('0', 9) != std::string::npos};
}

std::optional<std::string> IsoTime::Text() const {
  constexpr std::int64_t kYear1 = -62'135'596'800;
  constexpr std::int64_t kYear10000 = 253'402'300'800;
  if (seconds < kYear1 || seconds >= kYear10000) return std::nullopt;
  const std::time_t time = seconds;
  std::tm utc{};
  ::gmtime_r(&time, &utc);
  std::array<char, 32> buffer{};
  std::string text(buffer.data(), std::strftime(buffer.data(), buffer.size(), "%FT%T", &utc));
  text.insert(0, 4 - text.find('-'), '0');
  if (nanos == 0) return text;
  text += "." + std::to_string(kNanosPerSecond + nanos).substr(1);
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text;
}

}  // namespace gneiss::registry
