// SPDX-License-Identifier: Apache-2.0
#include "engine/repair/cut_manifest.h"

#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <tuple>
#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/files/current_file.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/numbered_files.h"
#include "engine/files/wal_scan.h"
#include "engine/format/format.h"
#include "engine/repair/table_scan.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

// RocksDB hands over whole records: a kill hardly ever leaves one that is cut. A full disk may, and
// the power.
bool EndsWithinRecord(const fs::path& manifest) {
  std::uint64_t end = 0;
  const auto damage = ScanWal(manifest, [](std::string_view) { return Status(); }, &end);
  if (!damage || !damage->empty()) return false;  // RocksDB will refuse it
  std::ifstream file(manifest, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(end));
  for (char byte = 0; file.get(byte);) {
    if (byte != 0) return true;
  }
  return false;
}

// What was merged has all of its batches from files that are named.
bool HasNewBatches(const TableScan& table, const ManifestScan& manifest) {
  return table.batches && std::ranges::none_of(manifest.tables, [&](const auto& named) {
           const auto last = format::DecodeBatchKey(named.second.largest_key);
           return named.second.family == table.family && last && *last >= table.batches->max_offset;
         });
}

// Whether the MANIFEST has told of this file, of which it does not tell. Until it is on disk with
// the file's name
// - a segment keeps its own name;
// - what was flushed is in a log as well, and the next log has been begun before the file.
bool WasNamed(const fs::path& file, const ManifestScan& manifest,
              const std::vector<fs::path>& logs) {
  const std::optional<TableScan> table = DescribeTable(file);
  if (!table) return false;
  std::error_code error;
  if (!table->segment.empty()) return fs::hard_link_count(file, error) == 1;
  const auto is_older = [&](const fs::path& log) { return ByNumber()(log, file); };
  return HasNewBatches(*table, manifest) && std::ranges::count_if(logs, is_older) < 2;
}

// The highest id of a family for which something was logged.
class NewestLogged : public rocksdb::WriteBatch::Handler {
 public:
  std::uint32_t id() const { return id_; }

  rocksdb::Status PutCF(std::uint32_t id, const rocksdb::Slice&, const rocksdb::Slice&) override {
    return Note(id);
  }
  rocksdb::Status DeleteCF(std::uint32_t id, const rocksdb::Slice&) override { return Note(id); }
  rocksdb::Status DeleteRangeCF(std::uint32_t id, const rocksdb::Slice&,
                                const rocksdb::Slice&) override {
    return Note(id);
  }
  void LogData(const rocksdb::Slice&) override {}

 private:
  rocksdb::Status Note(std::uint32_t id) {
    id_ = std::max(id_, id);
    return rocksdb::Status::OK();
  }

  std::uint32_t id_ = 0;
};

// Ids go up, and nothing is written for a family before the MANIFEST that names it is on disk.
Result<bool> HasUnnamedFamily(const fs::path& store, std::uint32_t newest,
                              const std::vector<fs::path>& logs) {
  NewestLogged logged;
  for (const fs::path& log : logs) {
    std::ignore = ScanWal(log, [&](std::string_view record) {
      const rocksdb::WriteBatch batch{std::string(record)};
      return FromRocks(batch.Iterate(&logged), "read the WAL");
    });
  }
  GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(store));
  return logged.id() > newest ||
         std::ranges::any_of(
             segments, [newest](const SegmentFile& segment) { return segment.family_id > newest; });
}

}  // namespace

Result<bool> HasCutManifest(const fs::path& store) {
  const auto current = CurrentManifest(store);  // an interrupted roll leaves a torn one beside it
  GNEISS_ASSIGN_OR_RETURN(const auto manifests,
                          current ? std::vector{store / *current} : ManifestsOf(store));
  if (std::ranges::none_of(manifests, EndsWithinRecord)) return false;
  GNEISS_ASSIGN_OR_RETURN(const ManifestScan manifest, ScanManifests(store));
  GNEISS_ASSIGN_OR_RETURN(const auto logs, ListNumberedFiles(store, ".log"));
  GNEISS_ASSIGN_OR_RETURN(const auto unnamed, UnnamedTables(store, manifest));
  const auto was_named = [&](const fs::path& file) { return WasNamed(file, manifest, logs); };
  if (std::ranges::any_of(unnamed, was_named)) return true;
  return HasUnnamedFamily(store, manifest.newest_family, logs);
}

}  // namespace gneiss::engine
