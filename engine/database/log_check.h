// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "engine/files/synced_sizes.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// The state of a database's MANIFEST and of the WAL files that it needs. A tail that is torn or
// missing, and that was never fsynced, is the result of a crash and no damage.
struct LogCheck {
  struct Damage {
    std::string file;
    std::string what;
    bool may_be_power_cut = false;  // pages that were never fsynced are missing before others
    bool is_foreign = false;        // it has the records of another file
  };
  std::vector<Damage> of_manifest, of_wal;
  SyncedSizes::Sizes wal_sizes;   // up to the last intact record
  bool has_synced_sizes = false;  // so no other program or version has opened the database since

  // The WAL files, oldest first, without foreign ones.
  std::vector<std::filesystem::path> OwnWals(const std::filesystem::path& database) const;
  // kCorrupt, naming the first damaged file.
  Status ToStatus(const std::filesystem::path& database) const;
};

// Reads these files, and writes nothing. Errors: kStorage if one cannot be listed or opened.
Result<LogCheck> CheckLogFiles(const std::filesystem::path& database);

}  // namespace gneiss::engine
