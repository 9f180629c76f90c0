// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>

#include "engine/database/database.h"
#include "engine/format/format.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// StoredProducers reads a partition's producers as its completed commits have left them: in the
// state family, or with segments that are not ingested yet. It may read from disk.
// Errors: kStorage, which clients retry. Threads: any.
class StoredProducers {
 public:
  StoredProducers(const Family& state, const Family* family, const format::PartitionRef& ref)
      : state_(state), family_(family), ref_(ref) {}

  static std::string KeyPrefix(const format::PartitionRef& ref);

  Result<std::optional<format::ProducerFact>> Find(ProducerId id) const;

  struct Page {
    format::Producers producers;  // by id; may be empty though more follow
    std::optional<ProducerId> next;
  };
  Result<Page> Read(ProducerId first, std::size_t count_max) const;

 private:
  const Family& state_;
  const Family* const family_;  // null: nothing was written
  const format::PartitionRef ref_;
};

}  // namespace gneiss::engine
