// SPDX-License-Identifier: Apache-2.0
#include "server/registry/schema/iso_time.h"

#include <array>
#include <format>

#include <re2/re2.h>

#include "protocol/base/utc_text.h"
#include "server/base/text.h"

namespace gneiss::registry {

std::optional<IsoTime> IsoTime::Parse(const std::string& text) {
  static const RE2& pattern = *new RE2(R"((?i)(\d{4}-\d\d?-\d\d?))"
                                       R"((?:[T ](\d\d?:\d\d)(?:(:[0-5]\d)(?:[.,](\d+))?)?)"
                                       R"( ?(Z|UTC|([-+])([01]\d)(?::?([0-5]\d))?)?)?)");
  std::array<std::string, 8> parts;
  auto& [date, time, second, fraction, zone, sign, zone_hour, zone_minute] = parts;
  if (!RE2::FullMatch(text, pattern, &date, &time, &second, &fraction, &zone, &sign, &zone_hour,
                      &zone_minute)) {
    return std::nullopt;
  }
  const auto value = [](const std::string& part) {
    return server::ParseNumber<int>(part).value_or(0);
  };
  const int offset = (sign == "-" ? -60 : 60) * (60 * value(zone_hour) + value(zone_minute));
  const std::string local =
      date + "T" + (time.empty() ? "0:0" : time) + (second.empty() ? ":0" : second);
  return ParseUtcDateTime(local).transform([&](std::int64_t since_1970) {
    return IsoTime{.seconds = since_1970 - offset,
                   .nanos = value((fraction + "000000000").substr(0, 9)),
                   .has_zone = !zone.empty(),
                   .is_truncated = fraction.find_first_not_of('0', 9) != std::string::npos};
  });
}

std::optional<std::string> IsoTime::Text() const {
  constexpr std::int64_t kYear1 = -62'135'596'800;
  constexpr std::int64_t kYear10000 = 253'402'300'800;
  if (seconds < kYear1 || seconds >= kYear10000) return std::nullopt;
  std::string text = UtcDateTime(seconds);
  if (nanos == 0) return text;
  text += std::format(".{:09}", nanos);
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text;
}

}  // namespace gneiss::registry
