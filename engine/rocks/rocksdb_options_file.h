// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/rocks/rocksdb_releases.h"

// RocksDB rewrites and reads back the OPTIONS file, 4 KB per column family, whenever a family comes
// or goes, while all writers wait: 3.9 s with 10 000 families. We write our own (options_text.h).
namespace gneiss::engine {

// The databases that have a FileSystem of this name write no OPTIONS file.
inline constexpr char kFileSystemWithoutOptionsFiles[] = "GneissFileSystem";

// Whether that FileSystem has to refuse the file, which RocksDB takes with a warning. Later
// releases would fail, so rocksdb_options_file.cc keeps them from trying.
inline constexpr bool kRefuseOptionsFiles = !GNEISS_ROCKSDB_NEEDS_OPTIONS_FILE;

}  // namespace gneiss::engine
