// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/decimal.h"

#include <cstdint>
#include <numeric>
#include <optional>

#include "server/base/text.h"
#include "server/registry/schema/decimal.h"

namespace gneiss::registry::json_schema {
namespace {

// Moves the trailing zeros into the exponent. None for zero, or if the rest does not fit.
std::optional<std::int64_t> Significand(Decimal& decimal) {
  for (; decimal.digits.ends_with('0'); ++decimal.exponent) decimal.digits.pop_back();
  return server::ParseNumber<std::int64_t>(decimal.digits);
}

}  // namespace

std::string BigDecimalText(std::string_view number) {
  const std::optional<Decimal> decimal = Decimal::Parse(number);
  if (!decimal) return std::string(number);
  std::string text = decimal->digits;
  const std::int64_t scientific_exponent = decimal->exponent + std::ssize(text) - 1;
  if (decimal->exponent <= 0 && scientific_exponent >= -6) return decimal->Text();
  if (text.size() > 1) text.insert(1, ".");
  text += (scientific_exponent < 0 ? "E" : "E+") + std::to_string(scientific_exponent);
  return decimal->negative ? "-" + text : text;
}

bool IsMultipleOf(std::string_view number, std::string_view divisor) {
  if (number == divisor) return true;
  std::optional<Decimal> above = Decimal::Parse(number);
  std::optional<Decimal> below = Decimal::Parse(divisor);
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
