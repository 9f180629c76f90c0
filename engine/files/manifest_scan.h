// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::engine {

// What a store's MANIFESTs tell, as far as they can be read. What a readable record says is true
// whatever else is damaged: numbers of files and families are never given twice.
struct ManifestScan {
  struct Table {
    std::string family;  // whose it is; empty: it belongs to none any more
    std::string smallest_key, largest_key;
    std::uint64_t bytes = 0;
  };
  std::map<std::string, Table> tables;            // SSTs by file name
  std::map<std::uint32_t, std::string> families;  // those that were not dropped, by id
  std::uint32_t newest_family = 0;                // the highest id there was, dropped or not
  std::uint64_t oldest_wal = 0;                   // WAL files with a lower number are obsolete
};
// Errors: kStorage, if the directory cannot be listed. A missing one has no MANIFEST.
Result<ManifestScan> ScanManifests(const std::filesystem::path& store);
// One alone. That which CURRENT names has what RocksDB will believe.
ManifestScan ScanManifest(const std::filesystem::path& manifest);

// What one record says of it; 0 if nothing.
std::uint64_t NextFileNumberIn(std::string_view record);
// The files themselves, oldest first. Errors: as above.
Result<std::vector<std::filesystem::path>> ManifestsOf(const std::filesystem::path& store);

// SSTs of which `manifest`, the scan of this store, does not tell. A killed process leaves some
// that it was writing; else the MANIFEST is older than they are. Errors: kStorage.
Result<std::vector<std::filesystem::path>> UnnamedTables(const std::filesystem::path& store,
                                                         const ManifestScan& manifest);

}  // namespace gneiss::engine
