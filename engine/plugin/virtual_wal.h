// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/env.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace gneiss::engine {

// One write to a column family.
struct VirtualWrite {
  std::uint32_t family_id = 0;
  std::string key;
  std::string_view value;
  std::shared_ptr<const void> owner;  // of the value; null: the key is deleted
};

// An Env in which `database` has one more write-ahead log, its newest, with these writes. The log
// is on no disk. REQUIRES: the database is opened read-only.
std::unique_ptr<rocksdb::Env> EnvWithVirtualWal(const std::filesystem::path& database,
                                                std::vector<VirtualWrite> writes);

}  // namespace gneiss::engine
