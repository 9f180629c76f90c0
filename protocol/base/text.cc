// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/text.h"

#include <cstddef>
#include <ranges>

namespace gneiss {
namespace {

std::string_view TrimIf(std::string_view text, bool (*is_trimmed)(char)) {
  while (!text.empty() && is_trimmed(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_trimmed(text.back())) text.remove_suffix(1);
  return text;
}

}  // namespace

std::string_view Trim(std::string_view text) {
  return TrimIf(text, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
}

std::string_view TrimWhitespace(std::string_view text) {
  return TrimIf(text, [](char c) { return std::string_view(" \t\r\n").contains(c); });
}

std::vector<std::string_view> Split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const std::size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

std::string UpperCase(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return upper;
}

std::string LowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  return lower;
}

std::string JoinStrings(const std::vector<std::string>& strings, std::string_view separator) {
  return strings | std::views::join_with(separator) | std::ranges::to<std::string>();
}

}  // namespace gneiss
