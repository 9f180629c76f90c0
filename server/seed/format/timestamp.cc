// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/timestamp.h"

#include "server/base/text.h"
#include "server/registry/schema/iso_time.h"

namespace gneiss::seed {

std::optional<std::int64_t> ParseTimestamp(const std::string& text) {
  if (const auto number = server::ParseNumber<std::int64_t>(text)) {
    return *number >= -1 ? number : std::nullopt;
  }
  const auto time = registry::IsoTime::Parse(text);
  if (!time || time->seconds < 0) return std::nullopt;
  return time->seconds * 1000 + time->nanos / 1'000'000;
}

}  // namespace gneiss::seed
