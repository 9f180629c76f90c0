// SPDX-License-Identifier: Apache-2.0
#include "engine/files/foreign_changes.h"

#include <glog/logging.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/version.h>
#include <cstdint>
#include <vector>

#include <algorithm>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "engine/base/rocks_status.h"
#include "engine/base/sync_directory.h"
#include "engine/files/current_file.h"
#include "engine/files/list_directory.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/numbered_files.h"
#include "engine/files/synced_sizes.h"
#include "engine/files/unreadable_table.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

// The WAL files and MANIFESTs that RepairDB has moved to lost/.
struct ArchivedLogs {
  std::vector<fs::path> wals, manifests;
  bool may_be_older = false;  // than our last open
};

// None after any open for writing, since that leaves a WAL file which is not in lost/. What an
// earlier repair has left there is older than the files in SYNCED.
Result<ArchivedLogs> ArchivedByRepairDb(const fs::path& database) {
  const fs::path lost = database / "lost";
  const auto is_archived = [&](const fs::path& wal) {
    std::error_code missing;
    return fs::equivalent(wal, lost / wal.filename(), missing);
  };
  GNEISS_ASSIGN_OR_RETURN(const auto present, EmptyIfMissing(ListNumberedFiles(database, ".log")));
  ArchivedLogs logs;
  if (!std::ranges::all_of(present, is_archived)) return logs;
  GNEISS_ASSIGN_OR_RETURN(logs.wals, EmptyIfMissing(ListNumberedFiles(lost, ".log")));
  if (logs.wals.empty()) return logs;
  GNEISS_ASSIGN_OR_RETURN(logs.manifests, ManifestsOf(lost));
  std::uint64_t oldest_wal = UINT64_MAX, manifest = 0;
  for (const auto& [name, entry] : SyncedSizes::Read(database)) {
    if (name.ends_with(".log")) oldest_wal = std::min(oldest_wal, FileNumberOf(name));
    if (name.starts_with("MANIFEST-")) manifest = FileNumberOf(name);
  }
  logs.may_be_older = oldest_wal == UINT64_MAX;
  if (logs.may_be_older) return logs;
  const auto number = [](const fs::path& file) { return FileNumberOf(file.filename()); };
  std::erase_if(logs.wals, [&](const fs::path& one) { return number(one) < oldest_wal; });
  std::erase_if(logs.manifests, [&](const fs::path& one) { return number(one) < manifest; });
  return logs;
}

// Looks at the bytes of the SST's properties, since our RocksDB may be too old to open it. They are
// behind the records, and the name of the property has lost a prefix.
Result<bool> IsWrittenByRepairDb(const fs::path& table) {
  constexpr std::streamoff kTailBytes = 4096;
  constexpr std::string_view kProperty = "db.identity";
  std::ifstream file(table, std::ios::binary | std::ios::ate);
  const std::streamoff bytes = std::clamp<std::streamoff>(file.tellg(), 0, kTailBytes);
  std::string tail(static_cast<std::size_t>(bytes), '\0');
  file.seekg(-bytes, std::ios::end).read(tail.data(), bytes);
  if (!file) {
    return Fail(Errc::kStorage,
                "cannot read " + table.string() + ", which RocksDB's repair may have written");
  }
  const std::size_t at = tail.rfind(kProperty);
  return at != std::string::npos && tail.substr(at + kProperty.size()).starts_with("DB Repairer");
}

// The SSTs that RepairDB has made of the WAL. They also have records that the log cleaner has
// removed since, so a salvage must not take them for the newest state.
Result<std::vector<fs::path>> ConvertedWals(const fs::path& database, const ArchivedLogs& logs) {
  GNEISS_ASSIGN_OR_RETURN(const auto tables, ListNumberedFiles(database, ".sst"));
  const std::uint64_t last_wal = FileNumberOf(logs.wals.back().filename());
  std::vector<fs::path> converted;
  for (const fs::path& table : tables) {
    if (FileNumberOf(table.filename()) < last_wal) continue;
    GNEISS_ASSIGN_OR_RETURN(const bool is_converted, IsWrittenByRepairDb(table));
    if (is_converted) converted.push_back(table);
  }
  return converted;
}

Status RemoveAll(const std::vector<fs::path>& paths) {
  for (const fs::path& path : paths) {
    std::error_code error;
    fs::remove_all(path, error);
    if (error) return FromSystem(error, "remove " + path.string());
  }
  return {};
}

Status LinkInto(const fs::path& directory, const std::vector<fs::path>& files) {
  for (const fs::path& file : files) {
    std::error_code error;
    fs::create_hard_link(file, directory / file.filename(), error);
    if (error && error != std::errc::file_exists) return FromSystem(error, "link " + file.string());
  }
  return {};
}

Status RestoreArchived(const fs::path& database) {
  const fs::path lost = database / "lost";
  GNEISS_ASSIGN_OR_RETURN(const ArchivedLogs logs, ArchivedByRepairDb(database));
  if (logs.wals.empty()) return {};
  if (logs.may_be_older) {
    return Fail(Errc::kStorage,
                "RocksDB's repair has moved records to " + lost.string() +
                    ". If no broker has run since, delete CURRENT and MANIFEST-* beside it, and "
                    "move its files back; otherwise move the directory away");
  }
  LOG(WARNING) << "undoing RocksDB's repair, which drops records; use gneiss repair path="
               << database.string();
  // The WAL first, so that the directory never looks empty.
  GNEISS_RETURN_IF_ERROR(LinkInto(database, logs.wals));
  GNEISS_ASSIGN_OR_RETURN(const auto manifests, ManifestsOf(database));
  GNEISS_RETURN_IF_ERROR(RemoveAll(manifests));
  GNEISS_RETURN_IF_ERROR(RemoveAll({database / "CURRENT"}));
  if (logs.manifests.size() == 1) GNEISS_RETURN_IF_ERROR(LinkInto(database, logs.manifests));
  GNEISS_ASSIGN_OR_RETURN(const auto archived_tables, ListNumberedFiles(lost, ".sst"));
  GNEISS_RETURN_IF_ERROR(LinkInto(database, archived_tables));
  GNEISS_ASSIGN_OR_RETURN(const std::vector<fs::path> converted, ConvertedWals(database, logs));
  GNEISS_RETURN_IF_ERROR(RemoveAll(converted));
  GNEISS_RETURN_IF_ERROR(SyncDirectory(database));
  // Our open may yet fail and send the operator to another program, which needs CURRENT.
  GNEISS_RETURN_IF_ERROR(FromRocks(RestoreCurrent(database, *rocksdb::FileSystem::Default()),
                                   "write CURRENT of " + database.string()));
  // The rest only frees space. Once a WAL file is gone from lost/, nothing is restored again.
  std::error_code not_empty;
  if (RemoveAll(logs.wals) && SyncDirectory(lost) && RemoveAll(logs.manifests))
    fs::remove(lost, not_empty);
  return {};
}

}  // namespace

Status CheckTableFormats(const fs::path& database) {
  GNEISS_ASSIGN_OR_RETURN(const auto tables, ListNumberedFiles(database, ".sst"));
  for (const fs::path& table : tables) {
    const std::optional<std::uint32_t> version = UnsupportedFormatVersionOf(table);
    if (!version) continue;
    const char* const remedy =
        CurrentManifest(database)
            ? "Nothing is lost: stop the broker, and as docs/inspecting-data.md describes, "
              "rewrite the SSTs of "
            : "The MANIFEST is missing too: stop the broker, and as docs/inspecting-data.md "
              "describes, let a build with a newer RocksDB repair ";
    return Fail(Errc::kUnsupportedVersion, "a newer RocksDB has written " + table.string() +
                                               " with format_version " + std::to_string(*version) +
                                               ", which RocksDB " +
                                               rocksdb::GetRocksVersionAsString() +
                                               " cannot read. " + remedy + database.string());
  }
  return {};
}

Status CheckNoRepairDbToUndo(const fs::path& database) {
  GNEISS_ASSIGN_OR_RETURN(const ArchivedLogs logs, ArchivedByRepairDb(database));
  if (logs.wals.empty()) return {};
  return Fail(Errc::kStorage, "RocksDB's repair has moved records of " + database.string() +
                                  " to lost/: start the broker once, which undoes that");
}

// Without exactly one old MANIFEST the database is left with none, and so is salvaged.
Status UndoRepairDb(const fs::path& database) {
  GNEISS_ASSIGN_OR_RETURN(const ArchivedLogs logs, ArchivedByRepairDb(database));
  if (logs.wals.empty()) return {};
  rocksdb::Env& env = *rocksdb::Env::Default();
  rocksdb::FileLock* lock = nullptr;  // the repair may still be running
  GNEISS_RETURN_IF_ERROR(
      FromRocks(env.LockFile(database / "LOCK", &lock), "lock " + database.string()));
  Status undone = RestoreArchived(database);
  env.UnlockFile(lock).PermitUncheckedError();
  return undone;
}

}  // namespace gneiss::engine
