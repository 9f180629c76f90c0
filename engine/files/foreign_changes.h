// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "protocol/base/result.h"

// What RocksDB's tools and bindings do to a database that they open for writing with their own
// options (docs/inspecting-data.md). REQUIRES, for all: the database is not open.
namespace gneiss::engine {

// Fails with kUnsupportedVersion if an SST is too new for our RocksDB. It would count as damaged,
// and a repair would drop it. Reads the footers of all.
Status CheckTableFormats(const std::filesystem::path& database);

// `ldb repair` drops the column families that have no SST, and their records in the WAL. It keeps
// the MANIFEST and the WAL in lost/, from where this puts them back. Does nothing to a database
// that has been opened for writing since, and can be repeated after a crash.
Status UndoRepairDb(const std::filesystem::path& database);
// For those who only read it: they would miss records.
Status CheckNoRepairDbToUndo(const std::filesystem::path& database);

}  // namespace gneiss::engine
