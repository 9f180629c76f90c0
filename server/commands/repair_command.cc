// SPDX-License-Identifier: Apache-2.0
#include "server/commands/repair_command.h"

#include <filesystem>
#include <memory>
#include <ostream>
#include <system_error>
#include <vector>

#include "engine/api/membership.h"
#include "engine/files/store_directories.h"
#include "engine/format/format.h"
#include "engine/repair/repair.h"
#include "engine/snapshot/directory_copy.h"
#include "engine/stores/data_directory.h"
#include "server/broker/data_at_start.h"
#include "server/cluster/member/clean_stop.h"
#include "server/commands/data_owner.h"

namespace gneiss::server {
namespace {

void Print(const std::string& store, const engine::RepairReport& report, bool dry_run,
           std::ostream& out) {
  const std::string name = "store=" + store;
  for (const std::filesystem::path& file : report.intact_in_cache) {
    out << name << " damaged file=" << file.string()
        << " family= damage=\"the device differs from the page cache\"\n";
  }
  const char* const outcome = dry_run ? " would be repaired" : " repaired";
  if (!report.damaged) {
    out << name
        << (report.intact_in_cache.empty() ? " whole\n"
                                           : outcome + std::string(" records_lost_max=0\n"));
    return;
  }
  for (const engine::DamagedFile& file : report.files) {
    out << name << " damaged file=" << file.name << " family=" << file.partition << " damage=\""
        << file.damage << "\"\n";
  }
  std::int64_t records = 0;
  for (const engine::LostRange& range : report.lost) {
    records += range.to - range.from;
    out << name << " lost family=" << range.partition << " from_offset=" << range.from.value()
        << " to_offset=" << range.to.value() - 1 << " records_max=" << range.to - range.from
        << '\n';
  }
  for (const std::string& family : report.unowned) {
    out << name << " offline family=" << family << " because=\"its owner is not known\"\n";
  }
  out << name << outcome << " batches_kept=" << report.batches_kept
      << " records_lost_max=" << records;
  if (!dry_run) out << " damaged_kept_at=" << report.damaged_kept_at.string();
  out << '\n';
}

bool IsProblem(const engine::RepairReport& report, bool dry_run) {
  return !report.lost.empty() || !report.unowned.empty() ||
         (dry_run && (report.damaged || !report.intact_in_cache.empty()));
}

// Returns IsProblem. Prints nothing for an intact one. A broker of a cluster fetches its metadata
// again by itself.
Result<bool> RepairMetadataIn(const std::filesystem::path& directory, bool dry_run,
                              std::ostream& out) {
  const std::filesystem::path path = directory / engine::format::kMetadataDirectory;
  std::error_code error;
  if (!std::filesystem::exists(path, error) || engine::HasOwner(directory)) return false;
  GNEISS_ASSIGN_OR_RETURN(const auto claim, engine::DataDirectory::Claim(directory));
  GNEISS_ASSIGN_OR_RETURN(const auto report,
                          engine::RepairStore({.store = path, .dry_run = dry_run}));
  if (report.damaged || !report.intact_in_cache.empty()) Print(path.string(), report, dry_run, out);
  return IsProblem(report, dry_run);
}

}  // namespace

Result<int> RepairStores(const BrokerConfig& config, const std::string& store, bool dry_run,
                         std::ostream& out) {
  bool found = false, has_problem = false;
  for (const auto& directory : engine::WithSnapshotDataDirs(config.log_dirs)) {
    std::error_code error;  // before it is claimed: that would make it
    if (!std::filesystem::exists(directory / engine::format::kFormatFile, error)) {
      return Fail(Errc::kNotFound, directory.string() +
                                       " is not a data directory: it has no file " +
                                       engine::format::kFormatFile + ".");
    }
    if (!dry_run) GNEISS_RETURN_IF_ERROR(BecomeOwnerOf(directory));
    GNEISS_ASSIGN_OR_RETURN(const auto claim, engine::DataDirectory::Claim(directory));
    GNEISS_ASSIGN_OR_RETURN(const auto stores, engine::ListStores(directory));
    for (const auto& path : stores) {
      if (!store.empty() && path.filename() != store) continue;
      found = true;
      const auto report = engine::RepairStore({.store = path, .dry_run = dry_run});
      // A member of a cluster must not be elected as one that has lost nothing.
      if (!dry_run && (!report || report->damaged)) TakeCleanStop({&directory, 1});
      if (!report) return std::unexpected(report.error());
      Print(path.string(), *report, dry_run, out);
      has_problem |= IsProblem(*report, dry_run);
      if (!report->lost.empty() && report->has_journal) {
        out << "store=" << path.string()
            << " note=\"the journal may have these records: start the broker once\"\n";
      }
    }
  }
  if (!found) {
    return Fail(Errc::kNotFound, store.empty()
                                     ? "There are no stores in the data directories."
                                     : "There is no store " + store + " in the data directories.");
  }
  for (const auto& directory : AllDataDirectories(config)) {
    if (!store.empty() || config.quorum) break;
    GNEISS_ASSIGN_OR_RETURN(const bool is_problem, RepairMetadataIn(directory, dry_run, out));
    has_problem |= is_problem;
  }
  return has_problem ? 2 : 0;
}

}  // namespace gneiss::server
