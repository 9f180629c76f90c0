// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace gneiss::registry::json_schema {

// The arguments are JSON numbers.

// As Java's BigDecimal prints it: 1.50 stays, 1e3 becomes 1E+3.
std::string BigDecimalText(std::string_view number);
// Exact up to 18 significant digits; a longer number is a multiple only of itself.
bool IsMultipleOf(std::string_view number, std::string_view divisor);

}  // namespace gneiss::registry::json_schema
