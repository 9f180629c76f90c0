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

// Not a template, since each instantiation of join_with takes a tenth of a second to compile.
std::string JoinStrings(const std::vector<std::string>& strings, std::string_view separator);

// Joins format(item) of all items.
template <class Items, class Format>
std::string Join(const Items& items, std::string_view separator, Format format) {
  std::vector<std::string> strings;
  for (const auto& item : items) strings.push_back(std::string(format(item)));
  return JoinStrings(strings, separator);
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
