// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/decimal.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <optional>

#include "server/base/text.h"

namespace gneiss::registry::json_schema {
namespace {

// The magnitude digits * 10^exponent.
struct Decimal {
  std::string digits;
  std::int64_t exponent = 0;
};

// None if the written exponent does not fit 16 bits.
std::optional<Decimal> ParseDecimal(std::string_view number) {
  Decimal decimal;
  if (const std::size_t e = number.find_first_of("eE"); e != std::string_view::npos) {
    const auto exponent = server::ParseJavaNumber<std::int16_t>(number.substr(e + 1));
    if (!exponent) return std::nullopt;
    decimal.exponent = *exponent;
    number = number.substr(0, e);
  }
  std::string& digits = decimal.digits = number;
  if (const std::size_t point = digits.find('.'); point != std::string::npos) {
    digits.erase(point, 1);
    decimal.exponent -= static_cast<std::int64_t>(digits.size() - point);
  }
  digits.erase(0, std::min(digits.find_first_not_of("-0"), digits.size() - 1));
  return decimal;
}

// Moves the trailing zeros into the exponent. None for zero, or if the rest does not fit.
std::optional<std::int64_t> Significand(Decimal& decimal) {
  for (; decimal.digits.ends_with('0'); ++decimal.exponent) decimal.digits.pop_back();
  return server::ParseNumber<std::int64_t>(decimal.digits);
}

}  // namespace

std::string BigDecimalText(std::string_view number) {
  const std::optional<Decimal> decimal = ParseDecimal(number);
  if (!decimal) return std::string(number);
  std::string text = decimal->digits;
  const std::int64_t scientific_exponent = decimal->exponent + std::ssize(text) - 1;
  if (decimal->exponent > 0 || scientific_exponent < -6) {
    if (text.size() > 1) text.insert(1, ".");
    text += (scientific_exponent < 0 ? "E" : "E+") + std::to_string(scientific_exponent);
  } else if (decimal->exponent < 0) {
    const auto places = static_cast<std::size_t>(-decimal->exponent);
    if (text.size() <= places) text.insert(0, places + 1 - text.size(), '0');
    text.insert(text.size() - places, ".");
  }
  return number.starts_with('-') && decimal->digits != "0" ? "-" + text : text;
}

bool IsMultipleOf(std::string_view number, std::string_view divisor) {
  if (number == divisor) return true;
  std::optional<Decimal> above = ParseDecimal(number);
  std::optional<Decimal> below = ParseDecimal(divisor);
  if (!above || !below) return false;
  const std::optional<std::int64_t> numerator = Significand(*above);
  const std::optional<std::int64_t> denominator = Significand(*below);
  if (!numerator || !denominator || above->exponent < below->exponent) return false;
  std::int64_t rest = *denominator / std::gcd(*numerator, *denominator);
  for (std::int64_t tens = above->exponent - below->exponent; tens > 0 && std::gcd(rest, 10) > 1;
       --tens) {
    rest /= std::gcd(rest, 10);
  }
  return rest == 1;
}

}  // namespace gneiss::registry::json_schema
