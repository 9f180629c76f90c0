// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>
#include <filesystem>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/files/disk_faults.h"
#include "engine/files/synced_sizes.h"
#include "engine/rocks/rocksdb_options_file.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// RocksFileSystem is what a store's RocksDB sees of the disk. Two habits of RocksDB do not go with
// thousands of column families, and one not with a full disk:
// - It rewrites the OPTIONS file whenever a family comes or goes (rocksdb_options_file.h).
// - It opens the database's directory once per family. All of them share one handle here.
// - It fsyncs the MANIFEST for each family that it creates, also of many in one call, and while all
//   writers wait when it takes over a file. Between DeferManifestSyncs and SyncManifest those
//   fsyncs wait for the one of SyncManifest.
// - It ends the process when a mapped SST cannot be read where it touches it (mapped_table.h).
// - After a full disk it tries by itself to go on, every 5 s and not before a whole write buffer is
//   free, and meanwhile refuses to when asked. Where the free space is not known it leaves that to
//   us (Committer, DiskGuard).
// Threads: any.
class RocksFileSystem : public rocksdb::FileSystemWrapper {
 public:
  explicit RocksFileSystem(const std::shared_ptr<rocksdb::FileSystem>& base)
      : RocksFileSystem(std::make_shared<DiskFaults>(base)) {}
  ~RocksFileSystem() override;

  const char* Name() const override { return kFileSystemWithoutOptionsFiles; }

  DiskFaults& faults() const { return *faults_; }
  SyncedSizes& synced_sizes() { return synced_sizes_; }

  // For opening a database: some of its SSTs are opened with it, and all have to be there. One that
  // is not, or cannot be opened, would keep all the others from being served. True when there are
  // such, by what was asked for and by why it did not open; from now on something stands in for
  // them that fails when it is read (unreadable_table.h).
  bool ReplaceUnreadableTables(const rocksdb::Status& failure) EXCLUDES(mutex_);
  void EndOpening() EXCLUDES(mutex_);
  bool HasUnreadableTables() EXCLUDES(mutex_);

  // The next WAL is not made, in a way that RocksDB gets over by itself.
  void FailNextWal() { fail_next_wal_ = true; }

  // Before the database is closed: where a log could not be made RocksDB tries again every second,
  // and before 8.8 it would never end if it was closed meanwhile. Has it give up, and waits for
  // that. Until then files cannot be made any more.
  void EndRecovery();
  void RecoveryHasEnded() { is_recovering_ = false; }

  // REQUIRES: file deletions are disabled until after SyncManifest (what the MANIFEST no longer
  // names may be needed after a power cut), and nothing relies on a new family before. Calls nest,
  // also those of several threads. SyncManifest fails with NoSpace when there was no room for the
  // MANIFEST; the next one will hold all that this one should. After another failure nobody knows
  // what it holds.
  void DeferManifestSyncs() { ++manifest_syncs_deferred_; }
  rocksdb::IOStatus SyncManifest() EXCLUDES(manifest_mutex_);

  // EnableFileDeletions for frequent callers. With it RocksDB searches the whole directory for
  // files that failures have left. Here it searches thousands of files only now and then; those
  // that it knows to be obsolete are deleted either way.
  rocksdb::Status ResumeDeletions(rocksdb::DB& db);

  rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewDirectory(const std::string& name, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* directory,
                                 rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetChildren(const std::string& directory, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names,
                                rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetFileSize(const std::string& name, const rocksdb::IOOptions& options,
                                std::uint64_t* size, rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetFreeSpace(const std::string&, const rocksdb::IOOptions&, std::uint64_t*,
                                 rocksdb::IODebugContext*) override {
    return rocksdb::IOStatus::NotSupported();
  }

 private:
  friend class ManifestFile;
  explicit RocksFileSystem(std::shared_ptr<DiskFaults> faults)
      : rocksdb::FileSystemWrapper(faults), faults_(std::move(faults)) {}

  const std::shared_ptr<DiskFaults> faults_;
  SyncedSizes synced_sizes_{*faults_};
  std::atomic<bool> fail_next_wal_ = false;
  std::atomic<bool> is_recovering_ = false;  // or was told to
  std::atomic<bool> gives_up_ = false;
  std::atomic<int> manifest_syncs_deferred_ = 0;
  std::atomic<std::size_t> files_listed_ = 0;  // by the last search
  std::atomic<std::size_t> searches_skipped_ = 0;
  Mutex mutex_;
  std::map<std::string, std::weak_ptr<rocksdb::FSDirectory>> directories_ GUARDED_BY(mutex_);
  Mutex manifest_mutex_;  // held during an fsync, so that a roll does not close the file meanwhile
  std::weak_ptr<rocksdb::FSWritableFile> manifest_ GUARDED_BY(manifest_mutex_);  // the newest
  bool opening_ GUARDED_BY(mutex_) = true;
  std::set<std::string> tables_asked_for_ GUARDED_BY(mutex_);  // while it is opened
  // With the sizes that the MANIFEST expects.
  std::map<std::string, std::uint64_t> unreadable_tables_ GUARDED_BY(mutex_);
};

// Fails as DB::Open of the releases with kOpenFindsMissingTables does.
rocksdb::Status CheckTablesExist(const std::filesystem::path& database);

// Fsyncs a directory: what was created, linked or renamed in it is there after a power cut.
rocksdb::IOStatus SyncNames(rocksdb::FileSystem& files, const std::string& directory);

}  // namespace gneiss::engine
