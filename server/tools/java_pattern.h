// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace gneiss::tools {

// A regular expression in Java's syntax, except for nested character classes.
// Threads: any (immutable).
class JavaPattern {
 public:
  static std::optional<JavaPattern> Parse(const std::string& regex);

  // Whether the whole name matches. Throws Failure if that takes too much backtracking.
  bool Matches(std::string_view name) const { return matcher_(name); }

 private:
  using Matcher = std::function<bool(std::string_view)>;
  explicit JavaPattern(Matcher matcher) : matcher_(std::move(matcher)) {}

  Matcher matcher_;
};

}  // namespace gneiss::tools
