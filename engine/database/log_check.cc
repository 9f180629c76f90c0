// SPDX-License-Identifier: Apache-2.0
#include "engine/database/log_check.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <optional>

#include "engine/files/current_file.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/numbered_files.h"
#include "engine/files/small_files.h"
#include "engine/files/wal_scan.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

// There RocksDB skips fsyncs of directories, so a power cut may take a file that was never fsynced.
bool IsOnBtrfs(const fs::path& directory) {
  struct statfs status{};
  return ::statfs(directory.c_str(), &status) == 0 && status.f_type == BTRFS_SUPER_MAGIC;
}

// Returns the file's entry, with the end of the last intact record.
Result<SyncedSizes::Entry> CheckLogFile(const fs::path& file, SyncedSizes::Entry listed,
                                        bool may_be_torn, std::vector<LogCheck::Damage>& found) {
  const bool is_wal = file.extension() == ".log";
  const std::uint64_t synced = std::max<std::uint64_t>(listed.size, is_wal ? 0 : 1);
  std::uint64_t end = 0;
  std::string last_edit;
  const auto visit = [&](std::string_view record) {
    if (!is_wal) last_edit = record;
    return Status();
  };
  GNEISS_ASSIGN_OR_RETURN(const auto stretches, ScanWal(file, visit, &end));
  GNEISS_ASSIGN_OR_RETURN(const auto beginning, BeginningOf(file));
  const bool has_head = end > 0 && std::ranges::count(stretches, 0U, &DamagedBytes::offset) == 0;
  const std::uint32_t head = has_head ? SyncedSizes::HeadOf(beginning.value_or("")) : 0;
  // All MANIFESTs begin alike, but an earlier one knows only of lower file numbers.
  const std::uint64_t next_file = NextFileNumberIn(last_edit);
  if (listed.head != 0 && has_head &&
      (head != listed.head || (next_file != 0 && next_file <= FileNumberOf(file.filename()))))
    found.push_back(
        {.file = file.filename(), .what = "it has another file's records", .is_foreign = true});
  for (const DamagedBytes& damage : stretches) {
    if (damage.at_end && may_be_torn) continue;
    found.push_back({file.filename(), DamageText(damage),
                     damage.offset >= synced && (damage.at_end || MayBeUnwritten(file, damage))});
  }
  if (end < synced) {
    found.push_back({file.filename(), std::to_string(synced) + " bytes were fsynced, but only " +
                                          std::to_string(end) + " are readable"});
  }
  return SyncedSizes::Entry{end, head};
}

// Clears `synced` if it is from before the current MANIFEST.
Status CheckManifestFile(const fs::path& database, SyncedSizes::Sizes& synced, LogCheck& check) {
  const auto listed = synced.lower_bound("MANIFEST-");  // WAL files sort before it
  GNEISS_ASSIGN_OR_RETURN(const auto all, ManifestsOf(database));
  std::optional<std::string> name = CurrentManifest(database);
  if (!name) {
    GNEISS_ASSIGN_OR_RETURN(const bool has_data, HasTablesOrWals(database));
    if (!has_data) {  // it is new, or its creation was interrupted
      synced.clear();
      return {};
    }
  }
  if (!name && all.size() == 1) name = all.front().filename();
  if (name && listed != synced.end() && !synced.contains(*name) && ByNumber()(*name, listed->first))
    name.reset();
  if (!name) {
    check.of_manifest.push_back({listed != synced.end() ? listed->first : "MANIFEST",
                                 "the file is missing, or CURRENT does not name it"});
    return {};
  }
  check.has_synced_sizes = synced.contains(*name);
  if (!check.has_synced_sizes) synced.clear();
  GNEISS_RETURN_IF_ERROR(CheckLogFile(database / *name, synced[*name], false, check.of_manifest));
  return {};
}

}  // namespace

std::vector<fs::path> LogCheck::OwnWals(const fs::path& database) const {
  std::vector<fs::path> wals;
  wals.reserve(wal_sizes.size());
  for (const auto& [name, size] : wal_sizes) wals.push_back(database / name);
  std::ranges::sort(wals, ByNumber());
  for (const Damage& damage : of_wal) {
    if (damage.is_foreign) std::erase(wals, database / damage.file);
  }
  return wals;
}

Status LogCheck::ToStatus(const fs::path& database) const {
  if (of_manifest.empty() && of_wal.empty()) return {};
  const Damage& first = of_manifest.empty() ? of_wal.front() : of_manifest.front();
  return Fail(Errc::kCorrupt, (database / first.file).string() + " is damaged: " + first.what);
}

Result<LogCheck> CheckLogFiles(const fs::path& database) {
  LogCheck check;
  SyncedSizes::Sizes synced = SyncedSizes::Read(database);
  GNEISS_RETURN_IF_ERROR(CheckManifestFile(database, synced, check));
  GNEISS_ASSIGN_OR_RETURN(const auto wals, ListNumberedFiles(database, ".log"));
  for (const fs::path& wal : wals) {
    const bool may_be_torn = synced.contains(wal.filename()) || wal == wals.back();
    GNEISS_ASSIGN_OR_RETURN(check.wal_sizes[wal.filename()],
                            CheckLogFile(wal, synced[wal.filename()], may_be_torn, check.of_wal));
  }
  for (const auto& [name, listed] : synced) {
    if (name.ends_with(".log") && !check.wal_sizes.contains(name) &&
        (listed.size > 0 || !IsOnBtrfs(database)))
      check.of_wal.push_back({name, "the file is missing"});
  }
  if (!check.of_wal.empty()) {
    GNEISS_ASSIGN_OR_RETURN(const ManifestScan manifest, ScanManifests(database));
    std::erase_if(check.of_wal, [oldest = manifest.oldest_wal](const LogCheck::Damage& damage) {
      return FileNumberOf(damage.file) < oldest;
    });
  }
  // 0.4.0 leaves DAMAGED_LOG if its start is interrupted after it has rewritten a damaged WAL file.
  std::error_code ignored;
  if (check.of_wal.empty() && (wals.empty() || fs::exists(database / "DAMAGED_LOG", ignored))) {
    GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(database));
    if (!segments.empty())
      check.of_wal.push_back({"*.log", "the write-ahead log is missing or incomplete"});
  }
  return check;
}

}  // namespace gneiss::engine
