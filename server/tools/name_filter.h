// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "server/tools/java_pattern.h"

namespace gneiss::tools {

// NameFilter is what Kafka's tools take for --topic: a regular expression that matches the whole
// name, in which a comma is an "or".
class NameFilter {
 public:
  explicit NameFilter(std::string_view text);  // throws Failure

  bool Matches(std::string_view name) const { return pattern_.Matches(name); }

 private:
  JavaPattern pattern_;
};

}  // namespace gneiss::tools
