// SPDX-License-Identifier: Apache-2.0
#pragma once

// What RocksDB's releases write in different ways. Debian 12 has 7.8, Debian 13 has 9.10.
#include <rocksdb/db.h>
#include <rocksdb/version.h>

#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#else
#include <rocksdb/cache.h>
#endif

namespace gneiss::engine {

// Takes back one DisableFileDeletions; those of others still hold.
inline rocksdb::Status EnableFileDeletions(rocksdb::DB& db) {
#if ROCKSDB_MAJOR >= 9
  return db.EnableFileDeletions();
#else
  return db.EnableFileDeletions(/*force=*/false);
#endif
}

// The newest format_version of SSTs that it reads.
inline constexpr unsigned kTableFormatMax = ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 1004  ? 7
                                            : ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 806 ? 6
                                                                                         : 5;

// Whether Resume takes back every DisableFileDeletions, whoever has asked for it.
inline constexpr bool kResumeEnablesFileDeletions =
    ROCKSDB_MAJOR < 8 || (ROCKSDB_MAJOR == 8 && ROCKSDB_MINOR < 7);

}  // namespace gneiss::engine
