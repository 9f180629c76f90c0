// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/options.h>

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/format/damage_format.h"
#include "engine/rocks/batch_properties.h"

namespace gneiss::engine {

// What one SST file turned out to hold.
struct TableScan {
  std::string damage;  // what is wrong with it; empty: all blocks are right
  // The family it was written for; empty: cannot be told. That of a clone's file is its source.
  std::string family;
  bool imported = false;  // by a clone: it has not the name that it was written under
  // Of a segment that RocksDB has taken over, which gets its name then: a name of its own, that
  // clones share. "" for any other file.
  std::string segment;
  std::optional<BatchProperties> batches;
  bool is_unfinished = false;  // it can be opened, and has no footer
};

// Reads a whole SST file and checks every block.
TableScan CheckTable(const std::filesystem::path& file);

// What its properties tell of an SST; nothing where it has none, as one that was being written.
std::optional<TableScan> DescribeTable(const std::filesystem::path& file);

// Calls `entry` for whatever can be read of a damaged file: what lies before and behind damaged
// blocks, and between them where the keys are offsets. Returns the offsets that it has skipped,
// if the file's index tells them.
std::optional<std::vector<format::OffsetRange>> SalvageTable(
    const std::filesystem::path& file, const rocksdb::Options& options,
    const std::function<void(std::string_view key, std::string_view value)>& entry);

}  // namespace gneiss::engine
