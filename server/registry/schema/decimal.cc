// SPDX-License-Identifier: Apache-2.0
#include "server/registry/schema/decimal.h"

#include <algorithm>
#include <cstdlib>

#include "server/base/text.h"

namespace gneiss::registry {
namespace {

bool HasSignBit(char byte) { return static_cast<unsigned char>(byte) >= 0x80; }

void NegateBytes(std::string& bytes) {
  unsigned carry = 1;
  for (std::size_t i = bytes.size(); i-- > 0; carry >>= 8) {
    carry += 0xffU - static_cast<unsigned char>(bytes[i]);
    bytes[i] = static_cast<char>(carry);
  }
}

// Each char is the value of one digit, the most significant first.
std::string ChangeBase(std::string_view digits, unsigned from, unsigned to) {
  std::string result(1, '\0');
  for (const char digit : digits) {
    unsigned carry = static_cast<unsigned char>(digit);
    for (char& place : result) {
      carry += static_cast<unsigned char>(place) * from;
      place = static_cast<char>(carry % to);
      carry /= to;
    }
    for (; carry > 0; carry /= to) result += static_cast<char>(carry % to);
  }
  return {result.rbegin(), result.rend()};
}

}  // namespace

std::optional<Decimal> Decimal::Parse(std::string_view text) {
  Decimal number{.negative = text.starts_with('-')};
  if (number.negative || text.starts_with('+')) text.remove_prefix(1);
  if (const std::size_t e = text.find_first_of("eE"); e != std::string_view::npos) {
    const auto power = server::ParseJavaNumber<std::int16_t>(text.substr(e + 1));
    if (!power) return std::nullopt;
    number.exponent = *power;
    text = text.substr(0, e);
  }
  std::string& all = number.digits = text;
  if (const std::size_t point = all.find('.'); point != std::string::npos) {
    all.erase(point, 1);
    number.exponent -= static_cast<std::int64_t>(all.size() - point);
  }
  if (all.empty() || all.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
  all.erase(0, std::min(all.find_first_not_of('0'), all.size() - 1));
  if (all == "0") number.negative = false;
  return number;
}

std::optional<Decimal> Decimal::FromBytes(std::string_view bytes, std::int64_t scale) {
  if (bytes.empty() || std::ssize(bytes) > kDecimalDigitsMax / 2) return std::nullopt;
  if (scale < -kDecimalDigitsMax) return std::nullopt;
  Decimal number{.negative = HasSignBit(bytes[0]), .exponent = -scale};
  std::string magnitude(bytes);
  if (number.negative) NegateBytes(magnitude);
  number.digits = ChangeBase(magnitude, 256, 10);
  for (char& digit : number.digits) digit += '0';
  return number.WithScale(scale);
}

std::optional<Decimal> Decimal::WithScale(std::int64_t scale) const {
  if (std::abs(scale) > kDecimalDigitsMax) return std::nullopt;
  Decimal number{negative, digits, -scale};
  if (digits == "0") return number;
  const std::int64_t size = std::ssize(digits) + exponent + scale;
  if (size > kDecimalDigitsMax || size <= static_cast<std::int64_t>(digits.find_last_not_of('0')))
    return std::nullopt;
  number.digits.resize(static_cast<std::size_t>(size), '0');
  return number;
}

std::string Decimal::Bytes(std::size_t size_min) const {
  std::string values = digits;
  for (char& digit : values) digit -= '0';
  std::string bytes = '\0' + ChangeBase(values, 10, 256);
  if (negative) NegateBytes(bytes);
  if (HasSignBit(bytes[1]) == negative) bytes.erase(0, 1);
  if (bytes.size() < size_min) bytes.insert(0, size_min - bytes.size(), negative ? '\xff' : '\0');
  return bytes;
}

std::string Decimal::Text() const {
  std::string text = digits;
  if (exponent > 0) text += "E+" + std::to_string(exponent);
  if (exponent < 0) {
    const auto places = static_cast<std::size_t>(-exponent);
    if (text.size() <= places) text.insert(0, places + 1 - text.size(), '0');
    text.insert(text.size() - places, ".");
  }
  return negative ? "-" + text : text;
}

}  // namespace gneiss::registry
