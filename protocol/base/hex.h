// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/uuid.h"

namespace gneiss {

// Two lower-case digits per byte.
std::string ToHex(std::string_view bytes);

// As java.util.UUID writes it: 8-4-4-4-12 digits.
inline std::string JavaUuidText(const Uuid& id) {
  std::string text = ToHex({reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size()});
  for (const unsigned at : {8U, 13U, 18U, 23U}) text.insert(at, 1, '-');
  return text;
}

// Accepts both cases, and whitespace between bytes.
inline std::optional<std::string> FromHex(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; (at = text.find_first_not_of(" \t\r\n", at)) != text.npos; at += 2) {
    if (text.size() - at < 2) return std::nullopt;
    const char* const pair = text.data() + at;
    std::uint8_t byte = 0;
    if (std::from_chars(pair, pair + 2, byte, 16).ptr != pair + 2) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace gneiss
