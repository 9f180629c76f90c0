// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/text.h"

namespace gneiss::tools {

// As Java's String.split(): empty parts at the end are dropped. At least one part remains.
inline std::vector<std::string_view> JavaSplit(std::string_view text, char separator) {
  while (text.ends_with(separator)) text.remove_suffix(1);
  return Split(text, separator);
}

// The elements that occur more than once.
template <class T>
std::set<T> Duplicates(const std::vector<T>& items) {
  std::set<T> seen;
  std::set<T> duplicates;
  for (const T& item : items) {
    if (!seen.insert(item).second) duplicates.insert(item);
  }
  return duplicates;
}

template <class Map>
std::vector<typename Map::key_type> KeysIn(const Map& map) {
  std::vector<typename Map::key_type> keys;
  for (const auto& entry : map) keys.push_back(entry.first);
  return keys;
}

// Joins the ToString() of all items.
template <class Items>
std::string JoinNames(const Items& items, std::string_view separator) {
  return Join(items, separator, [](const auto& item) { return item.ToString(); });
}

template <class Items>
std::string PluralSuffix(const Items& items) {
  return items.size() == 1 ? "" : "s";
}

}  // namespace gneiss::tools
