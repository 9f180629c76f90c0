// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace gneiss {

// The entry of a topic in a message whose partitions are added topic by topic: the last one, which
// is new unless it has this name.
template <class Topic>
Topic& EntryFor(std::vector<Topic>& topics, const std::string& name,
                std::string Topic::* field = &Topic::name) {
  if (topics.empty() || topics.back().*field != name) topics.emplace_back().*field = name;
  return topics.back();
}

}  // namespace gneiss
