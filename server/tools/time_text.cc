// SPDX-License-Identifier: Apache-2.0
#include "server/tools/time_text.h"

#include <array>
#include <string_view>

#include <re2/re2.h>

#include "server/tools/options.h"

namespace gneiss::tools {
namespace {

constexpr std::array<std::int64_t, 4> kDurationUnitMs{86'400'000, 3'600'000, 60'000, 1000};

// "Z", "+hh:mm", "+hhmm" or "+hh"; no zone is UTC. Java appends a region, as "[Europe/Paris]".
std::optional<std::chrono::minutes> ParseZone(const std::string& text) {
  std::string sign, hours, minutes;
  if (!RE2::FullMatch(text, R"((?:(?:Z|([-+])([01]\d|2[0-3])(?::?([0-5]\d))?)(?:\[[^]]+\])?)?\s*)",
                      &sign, &hours, &minutes)) {
    return std::nullopt;
  }
  const std::chrono::minutes offset(ParseInt(hours).value_or(0) * 60 +
                                    ParseInt(minutes).value_or(0));
  return sign == "-" ? -offset : offset;
}

}  // namespace

std::optional<std::int64_t> ParseDateTime(const std::string& text) {
  namespace chrono = std::chrono;
  const std::string field = R"([ \t]*0*(\d{1,2}))";
  const RE2 pattern(R"((?s)[ \t]*0*(\d{1,4})-)" + field + "-" + field + "T" + field + ":" + field +
                    ":" + field + R"(\.[ \t]*(\d+)[ \t]*(.*))");
  int year = 0;
  unsigned month = 0;
  unsigned day = 0;
  int hour = 0;
  int minute = 0;
  int second = 0;
  std::string fraction;
  std::string zone_text;
  if (!RE2::FullMatch(text, pattern, &year, &month, &day, &hour, &minute, &second, &fraction,
                      &zone_text)) {
    return std::nullopt;
  }
  const chrono::year_month_day date{chrono::year(year), chrono::month(month), chrono::day(day)};
  const std::optional<chrono::minutes> zone = ParseZone(zone_text);
  if (!zone || !date.ok() || year == 0 || hour > 23 || minute > 59 || second > 59) {
    return std::nullopt;
  }
  fraction.resize(3, '0');
  const auto time = chrono::sys_days(date) + chrono::hours(hour) + chrono::minutes(minute) +
                    chrono::seconds(second) + chrono::milliseconds(*ParseInt(fraction)) - *zone;
  return time.time_since_epoch().count();
}

std::optional<std::chrono::milliseconds> ParseDuration(const std::string& text) {
  const std::string number = R"(([-+]?\d+))";
  const RE2 pattern("(?i)[-+]?P(?:" + number + "D)?(?:T(?:" + number + "H)?(?:" + number +
                    "M)?(?:" + number + R"((?:[.,](\d{0,9}))?S)?)?)");
  std::array<std::string, 4> amounts;
  auto& [days, hours, minutes, seconds] = amounts;
  std::string fraction;
  if (!RE2::FullMatch(text, pattern, &days, &hours, &minutes, &seconds, &fraction) ||
      std::string_view("PpTt").contains(text.back())) {
    return std::nullopt;
  }
  fraction.resize(3, '0');
  std::int64_t total = *ParseLong(fraction) * (seconds.starts_with('-') ? -1 : 1);
  constexpr std::int64_t kPartMsMax = std::int64_t{1} << 60;  // the sum cannot overflow
  for (std::size_t i = 0; i < amounts.size(); ++i) {
    if (amounts[i].empty()) continue;
    const std::optional<std::int64_t> amount = ParseLong(amounts[i]);
    const std::int64_t limit = kPartMsMax / kDurationUnitMs[i];
    if (!amount || *amount > limit || *amount < -limit) return std::nullopt;
    total += *amount * kDurationUnitMs[i];
  }
  return std::chrono::milliseconds(text.starts_with('-') ? -total : total);
}

}  // namespace gneiss::tools
