// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"

namespace gneiss::engine::testing {

// FaultFileSystem is a disk that fails on demand and that can lose power: whatever was not fsynced
// by then is gone, and so is the name of a file that was made or renamed since its directory was
// fsynced. It lies below RocksDB and the segments in place of the real file system. Threads: any.
class FaultFileSystem : public rocksdb::FileSystemWrapper {
 public:
  FaultFileSystem() : rocksdb::FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  const char* Name() const override { return "FaultFileSystem"; }

  // From now on writes to, or fsyncs of, such files fail like this; OK ends it. With NoSpace the
  // first half of what is written to a segment or the MANIFEST arrives. What an fsync that failed
  // was to make safe never will be, though later ones say OK: so Linux has it.
  enum class On { kWal, kSegments, kJournal, kManifest, kOthers };
  void FailWrites(On files, rocksdb::IOStatus status) EXCLUDES(mutex_);
  void FailSyncs(On files, rocksdb::IOStatus status) EXCLUDES(mutex_);
  void FailWalWrites(rocksdb::IOStatus status) { FailWrites(On::kWal, std::move(status)); }
  void FailWalSyncs(rocksdb::IOStatus status) { FailSyncs(On::kWal, std::move(status)); }
  // Runs before each fsync of such a file; may block.
  void BeforeSync(On files, std::function<void()> hook) EXCLUDES(mutex_);
  void BeforeWalSync(std::function<void()> hook) { BeforeSync(On::kWal, std::move(hook)); }
  // Runs before each write or fsync of a WAL, a segment or the journal ends; may block.
  using FileHook = std::function<void(const std::string& name)>;
  void BeforeEachEnds(FileHook hook) EXCLUDES(mutex_);
  int journal_files_reused() const { return journal_files_reused_; }
  int writes_refused() const { return writes_refused_; }
  std::uint64_t segment_writeback_bytes() const { return segment_writeback_bytes_; }

  // From now on nothing can be written, renamed or deleted.
  void CutPower() EXCLUDES(mutex_);
  // The same, after so many more of these.
  void CutPowerAfter(int operations) EXCLUDES(mutex_);
  bool power_is_cut() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return power_cut_;
  }
  // Cuts every file to what was fsynced before the power went, takes back names and about half of
  // the sectors that were overwritten since, and lets writes work again.
  // REQUIRES: no database is open on it.
  void DropUnsynced() EXCLUDES(mutex_);

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus ReopenWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* file,
                                       rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus ReuseWritableFile(const std::string& name, const std::string& old_name,
                                      const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* file,
                                      rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewDirectory(const std::string& name, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* directory,
                                 rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override;

 private:
  friend class FaultFile;
  friend class FaultDirectory;

  // A file, whatever its names are. Guarded by mutex_.
  struct File {
    std::uint64_t synced = 0;  // so many bytes are safe
    std::uint64_t safe_max = std::numeric_limits<std::uint64_t>::max();
    std::map<std::uint64_t, std::string> overwritten{};  // sectors as they are on the disk
  };
  // A name that its directory does not hold for good yet.
  struct NewName {
    std::string name;
    std::optional<std::string> replaced = {};  // what the file of that name held before
    std::string before = {};                   // the file's name that the directory holds, if any
  };
  rocksdb::IOStatus DirectorySynced(const std::string& directory) EXCLUDES(mutex_);

  // What a file has to say before it writes, and after it was fsynced.
  rocksdb::IOStatus CheckWrite(const std::string& name) EXCLUDES(mutex_);
  rocksdb::IOStatus CheckSync(const std::string& name) EXCLUDES(mutex_);
  void Ends(const std::string& name) EXCLUDES(mutex_);
  rocksdb::IOStatus Synced(File& file, std::uint64_t size) EXCLUDES(mutex_);
  void Overwrite(File& file, const std::string& name, std::uint64_t at, std::size_t bytes)
      EXCLUDES(mutex_);
  void SyncFailed(File& file) EXCLUDES(mutex_);
  void CutTo(File& file, std::uint64_t size) EXCLUDES(mutex_);
  rocksdb::IOStatus Wrap(rocksdb::IOStatus opened, const std::string& name,
                         std::unique_ptr<rocksdb::FSWritableFile>* file) EXCLUDES(mutex_);

  std::atomic<int> writes_refused_ = 0, journal_files_reused_ = 0;
  std::atomic<std::uint64_t> segment_writeback_bytes_ = 0;
  Mutex mutex_;
  bool HasPower() REQUIRES(mutex_);
  bool power_cut_ GUARDED_BY(mutex_) = false;
  int operations_left_ GUARDED_BY(mutex_) = -1;                // negative: the power stays
  std::array<rocksdb::IOStatus, 5> write_ GUARDED_BY(mutex_);  // by On
  std::array<rocksdb::IOStatus, 5> sync_ GUARDED_BY(mutex_);
  std::array<std::function<void()>, 5> before_sync_ GUARDED_BY(mutex_);
  FileHook before_end_ GUARDED_BY(mutex_);
  std::minstd_rand random_ GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<File>> files_ GUARDED_BY(mutex_);  // by their names
  std::vector<NewName> new_names_ GUARDED_BY(mutex_);                      // oldest first
};

}  // namespace gneiss::engine::testing
