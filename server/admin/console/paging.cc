// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/paging.h"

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

}  // namespace gneiss::server::console
