// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/registry/schema/limits.h"

namespace re2 {
class RE2;
}

namespace gneiss::registry::json_schema {

// False for what no dialect of regular expressions accepts, such as an unclosed group or class.
bool IsWellFormedPattern(std::string_view pattern);

// Threads: one at a time.
class PatternCache {
 public:
  // None if RE2 cannot run the pattern (look-around, back-references) or it is too large.
  std::optional<bool> Search(const std::string& pattern, const std::string& text,
                             WorkBudget& budget);

 private:
  std::map<std::string, std::shared_ptr<const re2::RE2>> compiled_;
};

}  // namespace gneiss::registry::json_schema
