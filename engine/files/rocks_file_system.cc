// SPDX-License-Identifier: Apache-2.0
#include "engine/files/rocks_file_system.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/files/current_file.h"
#include "engine/files/failed_sync.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/mapped_table.h"
#include "engine/files/numbered_files.h"
#include "engine/files/table_mappings.h"
#include "engine/files/unreadable_table.h"
#include "engine/rocks/rocksdb_memtable_switch.h"
#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

// RocksDB looks once in a second whether it is to give up.
constexpr std::chrono::milliseconds kGiveUpPause{10};
constexpr int kGiveUpPausesMax = 500;

thread_local bool skips_listing = false;

bool NameStartsWith(std::string_view path, std::string_view prefix) {
  const std::size_t slash = path.rfind('/');
  return (slash == path.npos ? path : path.substr(slash + 1)).starts_with(prefix);
}

bool Exists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

constexpr std::string_view kBeforeName = "Missing sst file ", kBeforeDirectory = " in ";

// Of which files RocksDB misses it tells in words only, a line for each.
std::set<std::string> MissingTables(const rocksdb::Status& failure) {
  std::set<std::string> tables;
  const std::string text = failure.ToString();
  std::size_t at = text.find(kBeforeName);
  while (at != text.npos) {
    at += kBeforeName.size();
    const std::string line = text.substr(at, text.find('\n', at) - at);
    const std::size_t name_end = line.find(kBeforeDirectory);
    if (name_end != line.npos) {
      tables.insert(line.substr(name_end + kBeforeDirectory.size()) + "/" +
                    line.substr(0, name_end));
    }
    at = text.find(kBeforeName, at);
  }
  return tables;
}

// One of several users of a directory handle. The handle is closed when the last one goes: a
// family's Close must not close it for the others.
class SharedDirectory : public rocksdb::FSDirectoryWrapper {
 public:
  SharedDirectory(std::shared_ptr<rocksdb::FSDirectory> shared, SyncedSizes& sizes)
      : rocksdb::FSDirectoryWrapper(shared.get()), shared_(std::move(shared)), sizes_(sizes) {}

  rocksdb::IOStatus FsyncWithDirOptions(const rocksdb::IOOptions& options,
                                        rocksdb::IODebugContext* debug,
                                        const rocksdb::DirFsyncOptions& reason) override {
    const std::uint64_t created = sizes_.created();
    rocksdb::IOStatus synced = shared_->FsyncWithDirOptions(options, debug, reason);
    if (synced.ok()) sizes_.OnDirectorySynced(created);
    return synced;
  }

  rocksdb::IOStatus Close(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    return rocksdb::IOStatus::OK();
  }

 private:
  std::shared_ptr<rocksdb::FSDirectory> shared_;
  SyncedSizes& sizes_;
};

// A WAL file or a MANIFEST. The next start has to know how much of it was fsynced, and whether an
// fsync of a WAL file has failed.
class TrackedLogFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  TrackedLogFile(std::unique_ptr<rocksdb::FSWritableFile>&& file, std::filesystem::path path,
                 SyncedSizes& sizes)
      : rocksdb::FSWritableFileOwnerWrapper(std::move(file)),
        path_(std::move(path)),
        sizes_(sizes) {
    sizes_.OnCreated(path_);
  }

  using rocksdb::FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus appended = target()->Append(data, options, debug);
    has_failed_ = has_failed_ || !appended.ok();
    if (size_ == 0 && !has_failed_) sizes_.OnFirstWrite(path_, ToText(data));
    size_ = has_failed_ ? 0 : size_ + data.size();  // a failure may leave half a record
    return appended;
  }
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override {
    const std::uint64_t size = size_;
    return Noted(target()->Sync(options, debug), size);
  }
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    const std::uint64_t size = size_;
    return Noted(target()->Fsync(options, debug), size);
  }

 private:
  rocksdb::IOStatus Noted(rocksdb::IOStatus synced, std::uint64_t size) {
    if (!synced.ok()) has_failed_sync_ = true;
    if (!synced.ok() && path_.extension() == ".log") NoteFailedSync(path_.parent_path());
    if (!has_failed_sync_) sizes_.OnSynced(path_, size);
    return synced;
  }

  const std::filesystem::path path_;
  SyncedSizes& sizes_;
  bool has_failed_ = false;  // of the one thread that appends
  std::atomic<bool> has_failed_sync_ = false;
  std::atomic<std::uint64_t> size_ = 0;
};

}  // namespace

// A MANIFEST, whose fsyncs may be put off. RocksDB hands every record to the kernel before it
// fsyncs, so one fsync later does for all.
class ManifestFile : public rocksdb::FSWritableFileWrapper {
 public:
  ManifestFile(std::shared_ptr<rocksdb::FSWritableFile> shared, const RocksFileSystem& owner)
      : rocksdb::FSWritableFileWrapper(shared.get()), shared_(std::move(shared)), owner_(owner) {}

  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override {
    if (DefersSync()) return rocksdb::IOStatus::OK();
    return shared_->Sync(options, debug);
  }
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    if (DefersSync()) return rocksdb::IOStatus::OK();
    return shared_->Fsync(options, debug);
  }

 private:
  // After the first fsync CURRENT is switched to this file.
  bool DefersSync() {
    return std::exchange(was_synced_, true) && owner_.manifest_syncs_deferred_ > 0;
  }

  const std::shared_ptr<rocksdb::FSWritableFile> shared_;
  const RocksFileSystem& owner_;
  bool was_synced_ = false;
};

RocksFileSystem::~RocksFileSystem() { TableMappings::OfProcess().ForgetAll(*this); }

rocksdb::IOStatus RocksFileSystem::SyncManifest() {
  --manifest_syncs_deferred_;
  const MutexLock lock(manifest_mutex_);
  const std::shared_ptr<rocksdb::FSWritableFile> manifest = manifest_.lock();
  if (manifest == nullptr) {  // RocksDB lets go of one that it could not write to
    rocksdb::IOStatus failure = faults_->manifest_failure();
    return failure.ok() ? rocksdb::IOStatus::IOError("there is no MANIFEST to sync") : failure;
  }
  // RocksDB does not hear of this failure and would go on behind a gap: it is for good.
  rocksdb::IOStatus synced = manifest->Sync(rocksdb::IOOptions(), nullptr);
  return synced.ok() ? synced : rocksdb::IOStatus::IOError(synced.ToString());
}

rocksdb::Status RocksFileSystem::ResumeDeletions(rocksdb::DB& db) {
  constexpr std::size_t kFilesListedPerCall = 1000;  // on average
  skips_listing = searches_skipped_++ < files_listed_ / kFilesListedPerCall;
  if (!skips_listing) searches_skipped_ = 0;
  rocksdb::Status enabled = EnableFileDeletions(db);
  skips_listing = false;
  return enabled;
}

void RocksFileSystem::EndRecovery() {
  if (!is_recovering_) return;
  gives_up_ = true;
  for (int pauses = 0; is_recovering_ && pauses < kGiveUpPausesMax; ++pauses) {
    std::this_thread::sleep_for(kGiveUpPause);
  }
}

bool RocksFileSystem::ReplaceUnreadableTables(const rocksdb::Status& failure) {
  std::set<std::string> tables = MissingTables(failure);
  MutexLock lock(mutex_);
  tables.merge(std::exchange(tables_asked_for_, {}));
  std::erase_if(tables, IsReadableTable);
  const auto is_too_new = [](const std::string& table) {
    return UnsupportedFormatVersionOf(table).has_value();
  };
  if (tables.empty() || std::ranges::any_of(tables, is_too_new)) return false;
  const std::filesystem::path store = std::filesystem::path(*tables.begin()).parent_path();
  Result<ManifestScan> manifest = ScanManifests(store);
  if (!manifest) return false;
  // RocksDB deletes files that the MANIFEST does not name. If that is older than they are, they are
  // all that there is. What a killed process was writing has no end yet, and nothing of its own.
  if (!std::ranges::all_of(tables, Exists)) {
    const auto unnamed = UnnamedTables(store, *manifest);
    if (!unnamed || std::ranges::any_of(*unnamed, IsReadableTable)) return false;
  }
  bool is_any_new = false;
  for (const std::string& table : tables) {
    const std::uint64_t bytes = manifest->tables[std::filesystem::path(table).filename()].bytes;
    if (!unreadable_tables_.emplace(table, bytes).second) continue;
    LOG(ERROR) << (Exists(table) ? "an SST is damaged at its end" : "an SST is missing")
               << ", reads of it will fail path=" << table;
    is_any_new = true;
  }
  return is_any_new;
}

bool RocksFileSystem::HasUnreadableTables() {
  MutexLock lock(mutex_);
  return !unreadable_tables_.empty();
}

void RocksFileSystem::EndOpening() {
  MutexLock lock(mutex_);
  opening_ = false;
  tables_asked_for_.clear();
}

rocksdb::IOStatus RocksFileSystem::NewRandomAccessFile(
    const std::string& name, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* file, rocksdb::IODebugContext* debug) {
  {
    MutexLock lock(mutex_);
    if (unreadable_tables_.contains(name)) {
      *file = StandInFor(name);
      return rocksdb::IOStatus::OK();
    }
    if (opening_ && name.ends_with(".sst")) tables_asked_for_.insert(name);
  }
  rocksdb::IOStatus opened = target()->NewRandomAccessFile(name, options, file, debug);
  if (!opened.ok() && !MayPass(opened) && name.ends_with(".sst")) return CannotOpenTable(opened);
  if (opened.ok() && options.use_mmap_reads) {
    *file = MappedTable::Wrap(std::move(*file), name, *target());
  }
  return opened;
}

rocksdb::IOStatus RocksFileSystem::NewWritableFile(const std::string& name,
                                                   const rocksdb::FileOptions& options,
                                                   std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                   rocksdb::IODebugContext* debug) {
  if (kRefuseOptionsFiles && NameStartsWith(name, "OPTIONS-")) {
    return rocksdb::IOStatus::NotSupported("written at clean shutdown only");
  }
  const auto fail = [&](rocksdb::IOStatus status) {
    const MutexLock lock(mutex_);
    memtable_switch_fails = !opening_ && name.ends_with(".log");
    return status;
  };
  if (gives_up_) return fail(rocksdb::IOStatus::IOError("the database is closing"));
  if (name.ends_with(".log") && fail_next_wal_.exchange(false)) {
    rocksdb::IOStatus played = rocksdb::IOStatus::IOError("played, to be recovered from");
    played.SetRetryable(true);
    is_recovering_ = true;
    return fail(played);
  }
  rocksdb::IOStatus opened = target()->NewWritableFile(name, options, file, debug);
  if (!opened.ok() && name.ends_with(".log") && opened.GetRetryable()) is_recovering_ = true;
  if (!opened.ok()) return fail(opened);
  memtable_switch_fails = false;
  if (name.ends_with(".log") || NameStartsWith(name, "MANIFEST-"))
    *file = std::make_unique<TrackedLogFile>(std::move(*file), name, synced_sizes_);
  if (!NameStartsWith(name, "MANIFEST-")) return opened;
  std::shared_ptr<rocksdb::FSWritableFile> manifest = std::move(*file);
  const MutexLock lock(manifest_mutex_);
  // CURRENT names the previous one for a while yet, and SyncManifest can no longer reach it.
  if (const auto previous = std::exchange(manifest_, manifest).lock()) {
    const rocksdb::IOStatus synced = previous->Sync(rocksdb::IOOptions(), nullptr);
    if (!synced.ok()) return rocksdb::IOStatus::IOError(synced.ToString());
  }
  *file = std::make_unique<ManifestFile>(std::move(manifest), *this);
  return opened;
}

rocksdb::IOStatus RocksFileSystem::DeleteFile(const std::string& name,
                                              const rocksdb::IOOptions& options,
                                              rocksdb::IODebugContext* debug) {
  synced_sizes_.OnDeleted(name);
  const rocksdb::IOStatus deleted = target()->DeleteFile(name, options, debug);
  if (name.ends_with(".sst")) {
    const std::string number = std::filesystem::path(name).stem();
    TableMappings::OfProcess().Forget(*this, std::strtoull(number.c_str(), nullptr, 10));
  }
  return deleted;
}

rocksdb::IOStatus RocksFileSystem::NewDirectory(const std::string& name,
                                                const rocksdb::IOOptions& options,
                                                std::unique_ptr<rocksdb::FSDirectory>* directory,
                                                rocksdb::IODebugContext* debug) {
  MutexLock lock(mutex_);
  std::shared_ptr<rocksdb::FSDirectory> shared = directories_[name].lock();
  if (shared == nullptr) {
    std::unique_ptr<rocksdb::FSDirectory> opened;
    rocksdb::IOStatus status = target()->NewDirectory(name, options, &opened, debug);
    if (!status.ok()) return status;
    shared = std::move(opened);
    directories_[name] = shared;
  }
  *directory = std::make_unique<SharedDirectory>(std::move(shared), synced_sizes_);
  return rocksdb::IOStatus::OK();
}

// A database that is opened looks for all of its SSTs in the directory.
rocksdb::IOStatus RocksFileSystem::GetChildren(const std::string& directory,
                                               const rocksdb::IOOptions& options,
                                               std::vector<std::string>* names,
                                               rocksdb::IODebugContext* debug) {
  if (std::exchange(skips_listing, false)) return rocksdb::IOStatus::OK();
  const rocksdb::IOStatus listed = target()->GetChildren(directory, options, names, debug);
  if (std::ranges::find(*names, "CURRENT") != names->end()) files_listed_ = names->size();
  const std::filesystem::path path(directory);
  MutexLock lock(mutex_);
  if (!listed.ok() || !opening_) return listed;
  for (const auto& [table, bytes] : unreadable_tables_) {
    const std::filesystem::path file(table);
    const bool is_here = file.parent_path() / "" == path / "";
    if (is_here && std::ranges::find(*names, file.filename().string()) == names->end()) {
      names->push_back(file.filename());
    }
  }
  return listed;
}

// RocksDB compares it with the MANIFEST before it reads a table.
rocksdb::IOStatus RocksFileSystem::GetFileSize(const std::string& name,
                                               const rocksdb::IOOptions& options,
                                               std::uint64_t* size,
                                               rocksdb::IODebugContext* debug) {
  {
    const MutexLock lock(mutex_);
    if (const auto table = unreadable_tables_.find(name); table != unreadable_tables_.end()) {
      *size = table->second;
      return rocksdb::IOStatus::OK();
    }
  }
  return target()->GetFileSize(name, options, size, debug);
}

rocksdb::Status CheckTablesExist(const std::filesystem::path& database) {
  const std::optional<std::string> manifest = CurrentManifest(database);
  if (!manifest) return rocksdb::Status::OK();
  const auto tables = ListNumberedFiles(database, ".sst");
  if (!tables) return ToRocks(tables.error());
  std::set<std::string> present;
  for (const std::filesystem::path& file : *tables) present.insert(file.filename());
  std::string lines;
  for (const auto& [name, table] : ScanManifest(database / *manifest).tables) {
    if (table.family.empty() || present.contains(name) || Exists(database / name)) continue;
    lines.append(kBeforeName).append(name).append(kBeforeDirectory);
    lines.append(database.string()).append("\n");
  }
  return lines.empty() ? rocksdb::Status::OK() : rocksdb::Status::Corruption(lines);
}

rocksdb::IOStatus SyncNames(rocksdb::FileSystem& files, const std::string& directory) {
  std::unique_ptr<rocksdb::FSDirectory> names;
  const rocksdb::IOStatus opened =
      files.NewDirectory(directory, rocksdb::IOOptions(), &names, nullptr);
  return opened.ok() ? names->Fsync(rocksdb::IOOptions(), nullptr) : opened;
}

}  // namespace gneiss::engine
