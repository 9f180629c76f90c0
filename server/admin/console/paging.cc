// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/paging.h"

#include <numeric>

#include "protocol/base/text.h"

namespace gneiss::server::console {

Result<Paging> Paging::Parse(const HttpParameters& query) {
  constexpr std::int64_t kPageDefault = 50;
  constexpr std::int64_t kPageMax = 500;
  GNEISS_ASSIGN_OR_RETURN(const auto skip, QueryInteger(query, "skip"));
  GNEISS_ASSIGN_OR_RETURN(const auto limit, QueryInteger(query, "limit", {.max = kPageMax}));
  Paging paging;
  paging.filter_ = LowerCase(QueryText(query, "q"));
  paging.skip_ = static_cast<std::size_t>(skip.value_or(0));
  paging.limit_ = static_cast<std::size_t>(limit.value_or(kPageDefault));
  return paging;
}

bool Paging::Matches(std::string_view name) const {
  return filter_.empty() || LowerCase(name).contains(filter_);
}

Result<Sorting> Sorting::Parse(const HttpParameters& query,
                               std::initializer_list<std::string_view> figures) {
  std::string_view figure = QueryText(query, "sort");
  if (figure == "name") figure = "";
  if (!figure.empty() && std::ranges::count(figures, figure) == 0)
    return Fail(Errc::kInvalidArgument, "sort must be one of name, " + Join(figures, ", "));
  const std::string_view order = QueryText(query, "order");
  if (!order.empty() && order != "asc" && order != "desc")
    return Fail(Errc::kInvalidArgument, "order must be asc or desc");
  return Sorting{std::string(figure), order.empty() ? !figure.empty() : order == "desc"};
}

std::vector<std::size_t> Sorting::Order(
    const std::vector<std::optional<std::int64_t>>& values) const {
  std::vector<std::size_t> order(values.size());
  std::iota(order.begin(), order.end(), 0);
  if (figure.empty()) {
    if (is_descending) std::ranges::reverse(order);
    return order;
  }
  std::ranges::sort(order, [&](std::size_t a, std::size_t b) {
    if (values[a] == values[b]) return a < b;
    if (!values[a] || !values[b]) return values[a].has_value();
    return (*values[a] > *values[b]) == is_descending;
  });
  return order;
}

}  // namespace gneiss::server::console
