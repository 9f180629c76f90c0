// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace gneiss::tools {

// Points in time and spans of it as people write them for Kafka's tools.

// "2026-01-31T10:00:00.000", of UTC unless an offset such as +01:00 follows, as milliseconds since
// 1970. The fraction of the second must be there.
std::optional<std::int64_t> ParseDateTime(const std::string& text);

// "P1DT2H3M4.5S", ISO 8601 without months and years.
std::optional<std::chrono::milliseconds> ParseDuration(const std::string& text);

}  // namespace gneiss::tools
