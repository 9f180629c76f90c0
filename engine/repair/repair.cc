// SPDX-License-Identifier: Apache-2.0
#include "engine/repair/repair.h"

#include <fcntl.h>
#include <stdio.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <string_view>
#include <system_error>

#include "engine/base/rocks_status.h"
#include "engine/base/sync_directory.h"
#include "engine/files/device_file.h"
#include "engine/files/foreign_changes.h"
#include "engine/repair/metadata_salvage.h"
#include "engine/repair/store_salvage.h"
#include "engine/segment/journal_replay.h"
#include "engine/segment/segment_journal.h"
#include "protocol/base/private_directory.h"

namespace gneiss::engine {
namespace {

// Stands in the new store while it is being built: without it the directory is the old one.
constexpr char kUnfinished[] = "UNFINISHED";

std::filesystem::path Beside(const std::filesystem::path& store, const std::string& suffix) {
  return store.parent_path() / (store.filename().string() + suffix);
}

// Where a store is built anew.
std::filesystem::path WorkplaceOf(const std::filesystem::path& store) {
  return Beside(store, ".repair");
}

// A name that is free.
std::filesystem::path AsideName(const std::filesystem::path& store) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now).count();
  std::filesystem::path name;
  do {
    name = Beside(store, ".damaged-" + std::to_string(seconds++));
  } while (std::filesystem::exists(name));
  return name;
}

Status Move(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  if (error) return FromSystem(error, "rename " + from.string());
  return {};
}

// What an interrupted repair has left: its unfinished work is thrown away; a store that was already
// exchanged is kept.
Status ClearWorkplace(const std::filesystem::path& store, const std::filesystem::path& work) {
  std::error_code error;
  if (!std::filesystem::exists(work, error)) return {};
  if (!std::filesystem::exists(work / kUnfinished, error)) return Move(work, AsideName(store));
  std::filesystem::remove_all(work, error);
  if (error) return FromSystem(error, "remove " + work.string());
  return {};
}

Status BeginWork(const std::filesystem::path& work) {
  std::error_code error = CreatePrivateDirectory(work, 0750);  // it becomes the store
  if (!error && !std::ofstream(work / kUnfinished)) error.assign(errno, std::generic_category());
  if (error) return FromSystem(error, "cannot write to " + work.string());
  return {};
}

// In one step where the file system can do that.
Status Exchange(const std::filesystem::path& store, const std::filesystem::path& work,
                const std::filesystem::path& aside) {
  std::error_code error;
  std::filesystem::remove(work / kUnfinished, error);
  if (error) return FromSystem(error, "finish " + work.string());
  GNEISS_RETURN_IF_ERROR(SyncDirectory(work));
  if (::renameat2(AT_FDCWD, work.c_str(), AT_FDCWD, store.c_str(), RENAME_EXCHANGE) != 0) {
    error.assign(errno, std::generic_category());
    std::ofstream(work / kUnfinished).flush();  // so that it is not taken for the damaged one
    return FromSystem(error, "exchange " + store.string());
  }
  GNEISS_RETURN_IF_ERROR(Move(work, aside));
  return SyncDirectory(store.parent_path());
}

template <class Salvage>
Status Repair(const RepairOptions& options, const std::filesystem::path& work,
              RepairReport& report) {
  Salvage salvage(options.store, work);
  GNEISS_ASSIGN_OR_RETURN(report.damaged, salvage.Check());
  if (!report.damaged) return {};
  if (options.is_automatic && salvage.IsUnreadable()) {
    return Fail(Errc::kStorage, "none of its files can be read");
  }
  GNEISS_RETURN_IF_ERROR(BeginWork(work));
  GNEISS_RETURN_IF_ERROR(salvage.Build(report, !options.is_automatic));
  if (options.dry_run) return {};
  const std::filesystem::path aside = AsideName(options.store);
  GNEISS_RETURN_IF_ERROR(Exchange(options.store, work, aside));
  report.damaged_kept_at = aside;
  return {};
}

std::vector<std::filesystem::path> FindDifferingFromCache(const std::filesystem::path& store) {
  std::vector<std::filesystem::path> files;
  for (const std::filesystem::path& directory : {store, store / format::kSegmentsDirectory}) {
    std::error_code error, ignored;  // the salvage reports what cannot be opened
    for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
         it.increment(error)) {
      if (!it->is_regular_file(ignored)) continue;
      DeviceFile file(it->path());
      if (file.opened() && IsCorrupt(file.CompareWithCache()))
        files.push_back(it->path().lexically_relative(store));
    }
  }
  return files;
}

Result<RepairReport> RepairThroughCache(const RepairOptions& options) {
  std::error_code error;
  if (!std::filesystem::is_directory(options.store, error)) {
    return Fail(Errc::kNotFound, "There is no store " + options.store.string() + ".");
  }
  const std::filesystem::path work = WorkplaceOf(options.store);
  GNEISS_RETURN_IF_ERROR(ClearWorkplace(options.store, work));
  // First, because the remedy for a newer table format would make RocksDB's repair final.
  GNEISS_RETURN_IF_ERROR(options.dry_run ? CheckNoRepairDbToUndo(options.store)
                                         : UndoRepairDb(options.store));
  GNEISS_RETURN_IF_ERROR(CheckTableFormats(options.store));
  if (!options.dry_run) GNEISS_RETURN_IF_ERROR(SegmentJournal::Replay(options.store));
  RepairReport report;
  const Status repaired = options.store.filename() == format::kMetadataDirectory
                              ? Repair<MetadataSalvage>(options, work, report)
                              : Repair<StoreSalvage>(options, work, report);
  GNEISS_RETURN_IF_ERROR(ClearWorkplace(options.store, work));
  GNEISS_RETURN_IF_ERROR(repaired);
  return report;
}

}  // namespace

// The page cache may have the only intact copy, so it is verified and written back, not evicted.
Result<RepairReport> RepairStore(const RepairOptions& options) {
  std::vector<std::filesystem::path> differing = FindDifferingFromCache(options.store);
  std::vector<std::shared_ptr<const void>> pins;  // or reading a large store would evict them
  pins.reserve(differing.size());
  for (const std::filesystem::path& name : differing)
    pins.push_back(DeviceFile(options.store / name).PinDifferingPages());
  GNEISS_ASSIGN_OR_RETURN(RepairReport report, RepairThroughCache(options));
  if (!options.dry_run && !differing.empty()) {
    for (const std::filesystem::path& name : differing) {
      DeviceFile file(options.store / name);
      if (file.opened()) GNEISS_RETURN_IF_ERROR(file.RestoreFromCache());
    }
    if (!report.damaged) {  // the kernel may have evicted the pages first
      GNEISS_ASSIGN_OR_RETURN(report, RepairThroughCache(options));
    }
  }
  report.intact_in_cache = std::move(differing);
  // For a note only, which must not fail a finished repair.
  report.has_journal = HasJournal(options.store).value_or(true);
  return report;
}

Result<std::filesystem::path> SetStoreAside(const std::filesystem::path& store) {
  std::filesystem::path aside = AsideName(store);
  GNEISS_RETURN_IF_ERROR(Move(store, aside));
  GNEISS_RETURN_IF_ERROR(SyncDirectory(store.parent_path()));
  return aside;
}

Status ClearInterruptedRepair(const std::filesystem::path& store) {
  return ClearWorkplace(store, WorkplaceOf(store));
}

}  // namespace gneiss::engine
