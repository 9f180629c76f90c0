// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gneiss::tools::consumer {

// Formats milliseconds since 1970 in local time by a pattern of Java's SimpleDateFormat, with
// English names and ISO weeks. Throws Failure for an invalid pattern.
std::string FormatDate(std::string_view pattern, std::int64_t epoch_ms);

}  // namespace gneiss::tools::consumer
