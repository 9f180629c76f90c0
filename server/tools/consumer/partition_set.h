// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"

namespace gneiss::tools::consumer {

using gneiss::TopicPartition;  // not the one of the admin tools
using PartitionSet = std::set<TopicPartition>;
using PartitionCounts = std::map<std::string, std::int32_t>;  // by topic

// For building the topic list of a message: its last entry, which is new unless it has this key.
template <class Entry, class Key>
Entry& EntryFor(std::vector<Entry>& entries, Key Entry::* member, const Key& key) {
  if (entries.empty() || entries.back().*member != key) entries.emplace_back().*member = key;
  return entries.back();
}

}  // namespace gneiss::tools::consumer
