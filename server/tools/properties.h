// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include "protocol/base/nearest_name.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

using Properties = std::map<std::string, std::string>;

// What a property is set to, or `otherwise`.
inline std::string ValueOf(const Properties& properties, const std::string& name,
                           std::string_view otherwise = "") {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string(otherwise) : found->second;
}

// Unknown properties are ignored, since files serve several programs. This throws for one that is a
// near miss of a name whose default would lose or expose something.
inline void RefuseNearMisses(const Properties& properties,
                             std::initializer_list<std::string_view> names) {
  for (const auto& [name, value] : properties) {
    const std::string meant(NearestName(name, {names.begin(), names.size()}));
    if (!meant.empty() && !properties.contains(meant))
      throw IllegalArgument("Unknown property " + name + "; did you mean " + meant + "?");
  }
}

}  // namespace gneiss::tools
