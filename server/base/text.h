// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "protocol/base/text.h"

namespace gneiss::server {

// Small pieces of text work that config files and flags need. The results borrow from the argument.

// Kafka's lists: comma-separated, blanks around elements dropped; "" is an empty list.
std::vector<std::string_view> SplitList(std::string_view text);
bool Contains(const std::vector<std::string_view>& parts, std::string_view part);
std::vector<std::string_view> Distinct(std::vector<std::string_view> parts);  // the first of each
template <std::size_t n>
bool IsAmong(const std::string_view (&names)[n], std::string_view name) {
  return std::ranges::find(names, name) != std::end(names);
}
bool StartsWithAny(std::string_view text, std::initializer_list<std::string_view> prefixes);
bool EqualsIgnoringCase(std::string_view a, std::string_view b);

// The whole number that `text` is. None: it is something else, has more behind it, or does not fit.
template <std::integral Int>
std::optional<Int> ParseNumber(std::string_view text, int base = 10) {
  Int number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  return error == std::errc() && stop == end ? std::optional(number) : std::nullopt;
}
// Likewise as Java reads it: "+1" is a number, too.
template <std::integral Int>
std::optional<Int> ParseJavaNumber(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  return ParseNumber<Int>(text);
}

// Kafka's maps, "key:value,key:value": blanks around both sides and commas at the end are dropped;
// keys may contain colons. None: an entry has no colon.
using Pairs = std::vector<std::pair<std::string_view, std::string_view>>;
std::optional<Pairs> SplitPairs(std::string_view text);

// Whether `text` has only what Kafka allows in the names and addresses of hosts; "" is one, too.
bool IsHost(std::string_view text);

// A value as a part of a sentence: on one line and not too long.
std::string Quotable(std::string_view value);

}  // namespace gneiss::server
