// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
}

namespace gneiss::tools {

// Delimiter is a regular expression that separates fields. It is taken literally if it is a single
// character, is invalid, or matches the empty string, as "||" does.
class Delimiter {
 public:
  explicit Delimiter(const std::string& pattern);

  // All fields, including the empty ones: at least one.
  std::vector<std::string_view> Split(std::string_view text) const;

 private:
  std::shared_ptr<const re2::RE2> regex_;
};

}  // namespace gneiss::tools
