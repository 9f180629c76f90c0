// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table_properties.h>

#include <memory>
#include <optional>
#include <string>

#include "engine/files/sst_format.h"

namespace gneiss::engine {

// RocksDB opens a few SSTs together with the database, and none of its families when one of those
// files has a damaged end, or when any file is missing. So that only who reads such a file hears of
// it, something stands for it that can be opened: a table that seems to have one block for all keys
// there are, which fails.

// The footer of a file; nothing when that cannot be one.
std::optional<sst::Footer> FooterOf(const std::string& name);
// The format_version of an SST that has the footer of version 6 and later. We write none.
std::optional<std::uint32_t> ExtendedFooterVersionOf(const std::string& name);
// The same, but only if it is too new for the RocksDB of this build.
std::optional<std::uint32_t> UnsupportedFormatVersionOf(const std::string& name);

// Opens a file by itself. RocksDB would believe a damaged footer, and ask for more memory than
// there is, or read without looking at checksums. The latter is better than nothing for a repair.
enum class Checksums { kDemand, kDoWithout };
rocksdb::Status OpenTable(const std::string& name, rocksdb::SstFileReader& reader,
                          Checksums checksums = Checksums::kDemand);
bool IsReadableTable(const std::string& name);

// A failure to open a file, so that one can tell it from a failure to write (TellsOfTable).
rocksdb::IOStatus CannotOpenTable(const rocksdb::IOStatus& failure);
bool TellsOfTable(const rocksdb::Status& failure);

std::unique_ptr<rocksdb::FSRandomAccessFile> StandInFor(const std::string& name);
// By its properties, which tell nothing else.
bool IsStandIn(const rocksdb::TableProperties& table);

}  // namespace gneiss::engine
