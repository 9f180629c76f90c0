// SPDX-License-Identifier: Apache-2.0
#include "server/tools/time_text.h"

#include <array>
#include <string_view>

#include <re2/re2.h>

#include "protocol/base/utc_text.h"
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
  // Java also takes blanks and any number of zeros before a field.
  const std::string field = R"([ \t]*0*(\d{1,2}))";
  const RE2 pattern(R"((?s)[ \t]*0*([1-9]\d{0,3})-)" + field + "-" + field + "T" + field + ":" +
                    field + R"(:[ \t]*0*([0-5]?\d)\.[ \t]*(\d+)[ \t]*(.*))");
  std::string local;
  std::string fraction;
  std::string zone_text;
  void* const skip = nullptr;
  if (!RE2::FullMatch(text, pattern, skip, skip, skip, skip, skip, skip, &fraction, &zone_text) ||
      !RE2::Extract(text, pattern, R"(\1-\2-\3T\4:\5:\6)", &local)) {
    return std::nullopt;
  }
  const std::optional<std::int64_t> seconds = ParseUtcDateTime(local);
  const std::optional<std::chrono::minutes> zone = ParseZone(zone_text);
  if (!seconds || !zone) return std::nullopt;
  fraction.resize(3, '0');
  return (*seconds - 60 * zone->count()) * 1000 + *ParseInt(fraction);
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
