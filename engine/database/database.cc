// SPDX-License-Identifier: Apache-2.0
#include "engine/database/database.h"

#include <glog/logging.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/database/during_compaction.h"
#include "engine/database/flush_gate.h"
#include "engine/database/left_files.h"
#include "engine/database/log_check.h"
#include "engine/database/merge_failures.h"
#include "engine/database/reduce_levels.h"
#include "engine/files/current_file.h"
#include "engine/files/failed_sync.h"
#include "engine/files/foreign_changes.h"
#include "engine/files/list_directory.h"
#include "engine/files/unreadable_table.h"
#include "engine/rocks/rocks_logger.h"
#include "engine/rocks/rocks_options.h"
#include "engine/rocks/rocksdb_releases.h"
#include "protocol/base/private_directory.h"

namespace gneiss::engine {
namespace {

// The names of the families on disk; none when there is no database yet.
Result<std::vector<std::string>> ListFamilies(const rocksdb::DBOptions& options,
                                              const std::filesystem::path& path) {
  std::vector<std::string> names;
  if (!options.env->FileExists(path / "CURRENT").ok()) return names;
  GNEISS_RETURN_IF_ERROR(FromRocks(rocksdb::DB::ListColumnFamilies(options, path, &names),
                                   "list the column families of " + path.string()));
  return names;
}

// What lies in the directory of a database.
struct DatabaseContents {
  std::string manifest;  // that CURRENT names
  std::set<std::filesystem::path> files;
};

std::optional<DatabaseContents> ContentsOf(const std::filesystem::path& path) {
  const std::optional<std::string> manifest = CurrentManifest(path);
  if (!manifest) return std::nullopt;
  const auto files = ListDirectory(path);
  if (!files) return std::nullopt;
  return DatabaseContents{.manifest = *manifest, .files = {files->begin(), files->end()}};
}

// RocksDB cleans up only when it has opened. Until then what each attempt has made would take the
// room that comes, and an empty log would have the torn end of the one before it look like damage.
// It opens with a new MANIFEST, so while CURRENT names the old one no new file is needed.
void RemoveFilesOfFailedOpen(const std::filesystem::path& path, const DatabaseContents& before,
                             rocksdb::FileSystem& files) {
  const std::optional<DatabaseContents> after = ContentsOf(path);
  if (!after || after->manifest != before.manifest) return;
  for (const std::filesystem::path& file : after->files) {
    if (before.files.contains(file)) continue;
    files.DeleteFile(file, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
  }
}

// Tells when RocksDB does not try any more to go on after a failure.
class RecoveryListener final : public rocksdb::EventListener {
 public:
  explicit RecoveryListener(std::shared_ptr<RocksFileSystem> file_system)
      : file_system_(std::move(file_system)) {}

  void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo&) override {
    file_system_->RecoveryHasEnded();
  }

 private:
  const std::shared_ptr<RocksFileSystem> file_system_;
};

}  // namespace

Result<std::shared_ptr<Database>> Database::Open(
    const std::filesystem::path& path, rocksdb::DBOptions options,
    const rocksdb::ColumnFamilyOptions& family_options,
    std::vector<rocksdb::ColumnFamilyDescriptor> special,
    const std::shared_ptr<rocksdb::FileSystem>& base) {
  std::shared_ptr<Database> database(new Database);
  database->file_system_ = std::make_shared<RocksFileSystem>(base);
  database->env_ = std::make_shared<FlushGate>(rocksdb::NewCompositeEnv(database->file_system_));
  options.env = database->env_.get();
  options.info_log = std::make_shared<RocksLogger>(path.filename().string());
  options.listeners.push_back(std::make_shared<MergeFailures>());
  options.listeners.push_back(NewCompactionStepListener());
  options.listeners.push_back(std::make_shared<RecoveryListener>(database->file_system_));
  options.listeners.push_back(database->env_->NewListener());

  // The data directory may be a volume that is open to all.
  const std::error_code error = CreatePrivateDirectory(path, 0750);
  if (error) return FromSystem(error, "create " + path.string());
  GNEISS_RETURN_IF_ERROR(UndoRepairDb(path));
  GNEISS_ASSIGN_OR_RETURN(LogCheck logs, CheckLogFiles(path));
  // Another program leaves a MANIFEST of which we have no size.
  if (!logs.has_synced_sizes) GNEISS_RETURN_IF_ERROR(CheckTableFormats(path));
  GNEISS_RETURN_IF_ERROR(logs.ToStatus(path));
  GNEISS_RETURN_IF_ERROR(
      FromRocks(RestoreCurrent(path, *base), "write CURRENT of " + path.string()));
  GNEISS_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListFamilies(options, path));
  for (const std::string& name : names) {
    const bool known = std::ranges::any_of(
        special, [&](const auto& descriptor) { return descriptor.name == name; });
    if (!known) special.emplace_back(name, family_options);
  }
  GNEISS_RETURN_IF_ERROR(PrepareLeftFiles(path, base));
  const std::optional<DatabaseContents> before = ContentsOf(path);
  // A start replays the MANIFEST, which by default grows to 1 GB. If the live files alone filled
  // it, RocksDB would rewrite it at each edit.
  constexpr std::uint64_t kManifestBytes = std::uint64_t{16} << 20, kBytesPerFile = 256;
  options.max_manifest_file_size =
      std::min(options.max_manifest_file_size,
               kManifestBytes + kBytesPerFile * (before ? before->files.size() : 0));
  rocksdb::Status status = database->OpenPastDamage(path, options, special);
  if (HasTooManyLevels(status)) {
    GNEISS_RETURN_IF_ERROR(ReduceLevels(path, options, special, base));
    GNEISS_ASSIGN_OR_RETURN(logs, CheckLogFiles(path));
    status = database->OpenPastDamage(path, options, special);
  }
  database->file_system_->EndOpening();
  // A build with a newer RocksDB may have run since that other program.
  if (!status.ok()) GNEISS_RETURN_IF_ERROR(CheckTableFormats(path));
  const Status opened = FromRocks(status, "open " + path.string());
  if (!opened && before && IsFullDisk(opened.error()))
    RemoveFilesOfFailedOpen(path, *before, *base);
  GNEISS_RETURN_IF_ERROR(opened);
  if (HasFailedSync(path)) logs.wal_sizes.clear();
  database->file_system_->synced_sizes().Start(path, logs.wal_sizes);
  return database;
}

rocksdb::Status Database::OpenPastDamage(
    const std::filesystem::path& path, rocksdb::DBOptions options,
    const std::vector<rocksdb::ColumnFamilyDescriptor>& families) {
  rocksdb::Status opened;
  if (!kOpenFindsMissingTables && !file_system_->HasUnreadableTables()) {
    opened = CheckTablesExist(path);
  }
  for (bool is_first = opened.ok(); is_first || file_system_->ReplaceUnreadableTables(opened);
       is_first = false) {
    // What stands in for a file is not the one that the MANIFEST knows.
    if (file_system_->HasUnreadableTables()) options.verify_sst_unique_id_in_manifest = false;
    opened = rocksdb::DB::Open(options, path, families, &opened_, OutDb(db_));
    if (opened.ok()) break;
  }
  if (db_ != nullptr) env_->Attach(*db_);
  // It got no stand-in, because the MANIFEST does not name some other SST.
  if (TellsOfTable(opened) && opened.ToString().contains("No such file or directory"))
    return rocksdb::Status::Corruption("Missing sst file", opened.ToString());
  return opened;
}

bool Database::HasDamagedWal() const {
  file_system_->synced_sizes().Flush();
  Result<LogCheck> logs = CheckLogFiles(db_->GetName());
  if (!logs) logs = CheckLogFiles(db_->GetName());  // a flush may just have deleted a file
  if (logs && logs->of_wal.empty()) return false;
  LOG(ERROR) << "flushing all memtables: "
             << (logs ? logs->ToStatus(db_->GetName()).error() : logs.error()).detail;
  return true;
}

Database::~Database() {
  if (db_ == nullptr) return;
  for (rocksdb::ColumnFamilyHandle* handle : opened_) {
    db_->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
  }
  env_->OpenForClose();
  file_system_->EndRecovery();
  if (const rocksdb::Status status = db_->Close(); !status.ok()) {
    LOG(ERROR) << "close of a database failed error=" << status.ToString();
  }
  db_.reset();
  file_system_->synced_sizes().Flush();
  ForgetIndexes();
}

std::vector<std::shared_ptr<Family>> Database::TakeFamilies(
    const std::shared_ptr<Database>& database) {
  std::vector<std::shared_ptr<Family>> families;
  for (rocksdb::ColumnFamilyHandle* handle : std::exchange(database->opened_, {})) {
    families.push_back(std::make_shared<Family>(database, handle));
  }
  return families;
}

Status VerifyColumnFamily(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;  // or files that do not open are skipped (batch_cursor.cc)
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> it(db.NewIterator(options, family));
  it->SeekToFirst();
  while (it->Valid()) it->Next();
  Status read = FromRocks(it->status(),
                          "read the " + family->GetName() + " column family of " + db.GetName());
  if (TellsOfTable(it->status())) read.error().code = Errc::kCorrupt;
  return read;
}

Family::~Family() {
  const rocksdb::Status status = db().DestroyColumnFamilyHandle(handle_);
  if (!status.ok()) LOG(ERROR) << "cannot release a column family error=" << status.ToString();
}

}  // namespace gneiss::engine
