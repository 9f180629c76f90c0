// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <vector>

namespace gneiss {

// String helpers. Returned views borrow from the argument.

// Removes spaces and control characters from both ends, as Java's String.trim().
std::string_view Trim(std::string_view text);
// Removes only spaces, tabs, CR and LF from both ends.
std::string_view TrimWhitespace(std::string_view text);

// Removes the UTF-8 byte order mark with which some editors begin a file.
inline std::string_view WithoutByteOrderMark(std::string_view text) {
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  return text.starts_with(kMark) ? text.substr(kMark.size()) : text;
}

// Keeps empty parts: n separators give n + 1 parts.
std::vector<std::string_view> Split(std::string_view text, char separator);

// Both change ASCII letters only.
std::string UpperCase(std::string_view text);
std::string LowerCase(std::string_view text);

// Joins format(item) of all items.
template <class Items, class Format>
std::string Join(const Items& items, std::string_view separator, Format format) {
  std::string joined;
  bool first = true;
  for (const auto& item : items) {
    if (!first) joined += separator;
    first = false;
    joined += format(item);
  }
  return joined;
}

// Joins strings, or integers in decimal.
template <class Items>
std::string Join(const Items& items, std::string_view separator) {
  return Join(items, separator, []<class Item>(const Item& item) {
    if constexpr (std::integral<Item>) {
      return std::to_string(item);
    } else {
      return std::string_view(item);
    }
  });
}

}  // namespace gneiss
