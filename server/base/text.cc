// SPDX-License-Identifier: Apache-2.0
#include "server/base/text.h"

#include <algorithm>
#include <set>

#include "protocol/base/utf8.h"

namespace gneiss::server {
namespace {

char Lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

}  // namespace

std::vector<std::string_view> SplitList(std::string_view text) {
  if (Trim(text).empty()) return {};
  std::vector<std::string_view> parts = Split(text, ',');
  for (std::string_view& part : parts) part = Trim(part);
  return parts;
}

bool Contains(const std::vector<std::string_view>& parts, std::string_view part) {
  return std::ranges::find(parts, part) != parts.end();
}

std::vector<std::string_view> Distinct(std::vector<std::string_view> parts) {
  std::set<std::string_view> seen;
  std::erase_if(parts, [&seen](std::string_view part) { return !seen.insert(part).second; });
  return parts;
}

bool StartsWithAny(std::string_view text, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [text](auto prefix) { return text.starts_with(prefix); });
}

bool EqualsIgnoringCase(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, Lower, Lower);
}

std::optional<Pairs> SplitPairs(std::string_view text) {
  std::vector<std::string_view> entries = SplitList(text);
  while (!entries.empty() && entries.back().empty()) entries.pop_back();
  Pairs pairs;
  for (const std::string_view entry : entries) {
    const std::size_t colon = entry.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    pairs.emplace_back(Trim(entry.substr(0, colon)), Trim(entry.substr(colon + 1)));
  }
  return pairs;
}

bool IsHost(std::string_view text) {
  return std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (Lower(c) >= 'a' && Lower(c) <= 'z') ||
           std::string_view("-%._:").contains(c);
  });
}

std::string Quotable(std::string_view value) {
  constexpr std::size_t kBytesMax = 200;
  if (value.size() <= kBytesMax) return PrintableText(value);
  return PrintableText(Utf8Prefix(value, kBytesMax)) + "...";
}

}  // namespace gneiss::server
