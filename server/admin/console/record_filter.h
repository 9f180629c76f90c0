// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/admin/console/field_filter.h"
#include "server/admin/console/record_json.h"

namespace gneiss::server::console {

// The forms of one key.
struct KeyForms {
  std::vector<std::string> stored{};
  std::vector<std::string> decoded{};
};

using TextSearch = std::function<bool(std::string_view)>;

// Ignores case and colour codes, and also finds `text` where JSON has escaped it. Empty if `text`
// is.
TextSearch SearchFor(std::string_view text);

// Selects records by what is stored and by what is shown.
struct RecordFilter {
  std::optional<KeyForms> key{};
  TextSearch contains{};
  FieldFilter where{};

  bool empty() const { return !key && !contains && where.empty(); }
  bool Matches(const records::RecordView& record, const DecodedRecord& decoded,
               const std::function<bool()>& is_late) const;
};

}  // namespace gneiss::server::console
