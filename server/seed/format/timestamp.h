// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gneiss::seed {

// Milliseconds since 1970 (-1: no timestamp), or an ISO 8601 date with optional time and zone.
std::optional<std::int64_t> ParseTimestamp(const std::string& text);

}  // namespace gneiss::seed
