// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <vector>
#include "engine/api/set_aside.h"

namespace gneiss::engine {

// The directory of a set-aside entry: its SSTs and segments, numbered in offset order, and the file
// ENTRY. The format is in docs/on-disk-format.md. Threads: any.

struct SetAsideFile {
  std::filesystem::path path;
  bool may_change = false;  // so it is copied instead of linked
};

// The gate that all removals of records pass. Atomic and durable; after an error the caller must
// keep the records. Fills in the id, path and size. A repeated call finds the first one's entry.
Result<SetAsideEntry> CreateSetAsideEntry(const std::filesystem::path& data_dir,
                                          SetAsideEntry entry,
                                          const std::vector<SetAsideFile>& files);

// In offset order.
Result<std::vector<std::filesystem::path>> FilesOfEntry(const std::filesystem::path& directory);

// What a crash has left of entries that were being created. REQUIRES: none is being created.
void RemovePartialEntries(const std::filesystem::path& data_dir);

}  // namespace gneiss::engine
