// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/status.h>

#include <span>
#include <string>
#include <vector>

#include "engine/database/database.h"
#include "engine/housekeeping/log_files.h"
#include "protocol/base/result.h"

// For files that could not be rewritten: which of them are damaged, and what to do with those.
namespace gneiss::engine {

enum class FileCheck {
  kWhole,      // every block, on the device
  kBeginning,  // what it takes to find out that nothing of a file is wanted any more
};
// The names of those that cannot be read, but for those that are known to be damaged and those that
// were rewritten meanwhile.
std::vector<std::string> FindDamaged(const Family& family, std::span<const LogFile> files,
                                     FileCheck check);

// Drops a file of the last level without reading it. The store has to hear of an I/O error
// (Committer::ReportFailure).
rocksdb::Status DropUnread(const Family& family, const LogFile& file);

}  // namespace gneiss::engine
