// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::server::console {

struct FieldCondition {
  bool is_on_key = false;
  std::vector<std::string> path{};
  std::string comparison{};  // empty: the field exists
  std::string operand{};
  bool is_quoted = false;
};

struct FilteredField {
  std::optional<std::string_view> text;  // counts as a string unless it is JSON
  bool is_avro = false;
};

// The parameter `where`, such as: customer.city = Bern and total >= 19.9
// Threads: any.
class FieldFilter {
 public:
  static Result<FieldFilter> Parse(std::string_view text);

  bool empty() const { return alternatives_.empty(); }
  // Once `is_late` returns true, no further condition holds.
  bool Matches(const FilteredField& key, const FilteredField& value,
               const std::function<bool()>& is_late = {}) const;

 private:
  std::vector<std::vector<FieldCondition>> alternatives_;
};

}  // namespace gneiss::server::console
