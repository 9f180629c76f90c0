// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gneiss::registry {

inline constexpr std::int64_t kNanosPerSecond = 1'000'000'000;

struct IsoTime {
  // An ISO 8601 date with optional time and zone; UTC without a zone.
  static std::optional<IsoTime> Parse(const std::string& text);

  // Such as 2026-01-31T10:00:00.250, without a zone. None outside the years 1 to 9999.
  std::optional<std::string> Text() const;

  std::int64_t seconds = 0;  // since 1970
  std::int64_t nanos = 0;    // not negative
  bool has_zone = false;
  bool is_truncated = false;  // the text was more precise than nanoseconds
};

}  // namespace gneiss::registry
