// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gneiss::registry {

// Conversion to and from binary takes quadratic time.
inline constexpr std::int64_t kDecimalDigitsMax = 1000;

// The exact number digits * 10^exponent.
struct Decimal {
  // A JSON number, or one such as +5, .5 or 007. None if its exponent does not fit 16 bits.
  static std::optional<Decimal> Parse(std::string_view text);
  // Of a big-endian two's complement. None if it is empty or beyond kDecimalDigitsMax.
  static std::optional<Decimal> FromBytes(std::string_view bytes, std::int64_t scale);

  // The same number with `scale` digits after the point. None if that would round it, or is beyond
  // kDecimalDigitsMax.
  std::optional<Decimal> WithScale(std::int64_t scale) const;
  // The shortest two's complement of the digits that has at least `size_min` bytes.
  std::string Bytes(std::size_t size_min = 1) const;
  // A JSON number that keeps the scale.
  std::string Text() const;

  bool operator==(const Decimal&) const = default;

  bool negative = false;
  std::string digits{};  // without leading zeros
  std::int64_t exponent = 0;
};

}  // namespace gneiss::registry
