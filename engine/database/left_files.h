// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <filesystem>
#include <memory>

#include "protocol/base/result.h"

namespace gneiss::engine {

// Makes what an earlier process has left in a database's directory fit to be taken up, before
// RocksDB opens it:
// - The logs are fsynced. If the process was killed, their last writes may be with the kernel only,
//   and RocksDB does not replay what lies behind a gap: a power cut could take what the next
//   process will have fsynced.
// - Where an fsync has failed (failed_sync.h) logs and segments are written anew.
// REQUIRES: CheckLogFiles has found no damage. Errors: kStorage.
Status PrepareLeftFiles(const std::filesystem::path& database,
                        const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace gneiss::engine
