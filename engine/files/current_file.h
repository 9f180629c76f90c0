// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <filesystem>
#include <optional>
#include <string>

// CURRENT holds one line, the name of a RocksDB's MANIFEST. Without it nothing of the database can
// be read, though nothing else is lost. Where there is one MANIFEST only, it can have named no
// other.
namespace gneiss::engine {

// The name in CURRENT. Nothing if that file is missing or damaged, or the MANIFEST is missing.
std::optional<std::string> CurrentManifest(const std::filesystem::path& database);

// Whether a database lies there, with its CURRENT or without.
bool HoldsDatabase(const std::filesystem::path& directory);

// Writes CURRENT anew if it is gone or damaged and there is no doubt what it has to say. After an
// error RocksDB must not open it: it would take it for a new database, and delete its files.
rocksdb::IOStatus RestoreCurrent(const std::filesystem::path& database, rocksdb::FileSystem& files);

}  // namespace gneiss::engine
