// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/base/rocks_status.h"
#include "engine/database/database.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// One fact of the state family; nothing when there is none.
template <class Fact>
Result<std::optional<Fact>> ReadFact(const Family& state, const std::string& key,
                                     Result<Fact> (*decode)(std::string_view)) {
  std::string value;
  const rocksdb::Status status =
      state.db().Get(rocksdb::ReadOptions(), state.handle(), key, &value);
  if (status.IsNotFound()) return std::nullopt;
  GNEISS_RETURN_IF_ERROR(FromRocks(status, "read a partition state entry"));
  GNEISS_ASSIGN_OR_RETURN(Fact fact, decode(value));
  return fact;
}

}  // namespace gneiss::engine
