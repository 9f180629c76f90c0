// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/base64.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace gneiss {
namespace {

constexpr std::string_view kStandardAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view kUrlAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

enum class UnusedBits { kMustBeZero, kIgnored };

std::string EncodeUnpadded(std::string_view bytes, std::string_view alphabet) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  std::uint32_t bits = 0;
  int count = 0;
  for (const char byte : bytes) {
    bits = (bits << 8) | static_cast<unsigned char>(byte);
    count += 8;
    while (count >= 6) {
      count -= 6;
      text += alphabet[(bits >> count) & 63];
    }
  }
  if (count > 0) text += alphabet[(bits << (6 - count)) & 63];
  return text;
}

std::optional<std::string> DecodeUnpadded(std::string_view text, std::string_view alphabet,
                                          UnusedBits unused) {
  if (text.size() % 4 == 1) return std::nullopt;
  std::string bytes;
  bytes.reserve(text.size() * 3 / 4);
  std::uint32_t bits = 0;
  int count = 0;
  for (const char c : text) {
    const std::size_t value = alphabet.find(c);
    if (value == std::string_view::npos) return std::nullopt;
    bits = (bits << 6) | static_cast<std::uint32_t>(value);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count & 0xff);
  }
  if (unused == UnusedBits::kMustBeZero && (bits & ((1U << count) - 1)) != 0) return std::nullopt;
  return bytes;
}

}  // namespace

std::string Base64(std::string_view bytes) {
  std::string text = EncodeUnpadded(bytes, kStandardAlphabet);
  while (text.size() % 4 != 0) text += '=';
  return text;
}

std::string Base64Url(std::string_view bytes) { return EncodeUnpadded(bytes, kUrlAlphabet); }

std::optional<std::string> FromBase64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  for (int padding = 0; padding < 2 && text.ends_with('='); ++padding) text.remove_suffix(1);
  return DecodeUnpadded(text, kStandardAlphabet, UnusedBits::kMustBeZero);
}

std::optional<std::string> FromBase64Url(std::string_view text) {
  return DecodeUnpadded(text, kUrlAlphabet, UnusedBits::kIgnored);
}

std::optional<std::string> FromUnpaddedBase64(std::string_view text) {
  std::string standard(text);
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  return DecodeUnpadded(standard, kStandardAlphabet, UnusedBits::kMustBeZero);
}

}  // namespace gneiss
