// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

namespace gneiss::server {

// Whether two of a topic's `entries` name the same partition. That is rare, and this is cheaper
// than the hash table that finds out which.
template <class Entry>
bool RepeatsPartition(const std::vector<Entry>& entries, std::int32_t Entry::* index) {
  if (std::ranges::adjacent_find(entries, std::greater_equal(), index) == entries.end())
    return false;  // they ascend
  std::vector<std::int32_t> indexes;
  indexes.reserve(entries.size());
  for (const Entry& entry : entries) indexes.push_back(entry.*index);
  std::ranges::sort(indexes);
  return std::ranges::adjacent_find(indexes) != indexes.end();
}

}  // namespace gneiss::server
