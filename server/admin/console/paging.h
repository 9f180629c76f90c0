// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "server/admin/console/json_api.h"

namespace gneiss::server::console {

// The query parameters q, skip and limit.
class Paging {
 public:
  static Result<Paging> Parse(const HttpParameters& query);

  bool Matches(std::string_view name) const;
  template <class T>
  std::span<T> PageOf(std::vector<T>& all) const {
    const std::span<T> rest = std::span(all).subspan(std::min(skip_, all.size()));
    return rest.first(std::min(limit_, rest.size()));
  }

 private:
  std::string filter_;
  std::size_t skip_ = 0;
  std::size_t limit_ = 0;
};

// The query parameters sort and order.
struct Sorting {
  std::string figure;  // empty: by name
  bool is_descending = false;

  static Result<Sorting> Parse(const HttpParameters& query,
                               std::initializer_list<std::string_view> figures);
  // The positions of `values`, which are ordered by name, in this order. Unknown ones come last.
  std::vector<std::size_t> Order(const std::vector<std::optional<std::int64_t>>& values) const;
};

}  // namespace gneiss::server::console
