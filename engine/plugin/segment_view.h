// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "engine/plugin/virtual_wal.h"
#include "protocol/base/result.h"

// The contents of segments as the writes that RocksDB would have got without them. Take them before
// the database is opened: what a running broker removes from its segments meanwhile is in RocksDB
// by then. Nothing is written. Damaged blocks are skipped, and named on stderr.
namespace gneiss::engine {

// The keys that a command prints: the first `count` of [from, to).
struct KeyRange {
  std::string from{};
  std::string to{};  // empty: no bound
  std::int64_t count = std::numeric_limits<std::int64_t>::max();
};

// The batches of the column family `family`.
Result<std::vector<VirtualWrite>> BatchesInSegments(const std::filesystem::path& store,
                                                    std::string_view family, const KeyRange& range);

// What these batches change in the state column family; those of all partitions if `family` is
// empty.
Result<std::vector<VirtualWrite>> StateInSegments(const std::filesystem::path& store,
                                                  std::string_view family);

}  // namespace gneiss::engine
