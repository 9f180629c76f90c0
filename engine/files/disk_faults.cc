// SPDX-License-Identifier: Apache-2.0
#include "engine/files/disk_faults.h"

#include <string_view>
#include <utility>

#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

std::string_view NameOf(std::string_view path) { return path.substr(path.rfind('/') + 1); }
bool IsManifest(std::string_view path) { return NameOf(path).starts_with("MANIFEST-"); }
bool IsNextCurrent(std::string_view path) {
  return path.ends_with(".dbtmp") && !NameOf(path).starts_with("OPTIONS-");
}
bool IsLog(std::string_view path) { return path.ends_with(".log"); }

}  // namespace

// A write-ahead log, a MANIFEST, or the file that becomes CURRENT.
class WatchedFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  WatchedFile(std::unique_ptr<rocksdb::FSWritableFile>&& file, std::string name, DiskFaults& faults)
      : rocksdb::FSWritableFileOwnerWrapper(std::move(file)),
        name_(std::move(name)),
        faults_(faults) {}

  using rocksdb::FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    return faults_.Note(name_, target()->Append(data, options, debug));
  }
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override {
    return faults_.Note(name_, target()->Sync(options, debug));
  }
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return faults_.Note(name_, target()->Fsync(options, debug));
  }

 private:
  const std::string name_;
  DiskFaults& faults_;
};

rocksdb::IOStatus DiskFaults::manifest_failure() const {
  MutexLock lock(mutex_);
  return manifest_failure_;
}

void DiskFaults::KeepFilesUntilResumed(rocksdb::DB& db) {
  if (db.DisableFileDeletions().ok()) ++kept_files_;
}

void DiskFaults::HasResumed(rocksdb::DB& db) {
  is_resuming_ = false;
  int kept = kept_files_.exchange(0);
  if (kResumeEnablesFileDeletions) return;
  for (; kept > 0; --kept) EnableFileDeletions(db).PermitUncheckedError();
}

bool DiskFaults::IsDamaged(const std::string& log_name) const {
  MutexLock lock(mutex_);
  return damaged_log_ == log_name;
}

rocksdb::IOStatus DiskFaults::Note(const std::string& name, rocksdb::IOStatus status) {
  if (status.ok()) return status;
  MutexLock lock(mutex_);
  if (IsLog(name)) {
    damaged_log_ = NameOf(name);
  } else if (manifest_failure_.ok()) {
    manifest_failure_ = status;
  }
  return status;
}

rocksdb::IOStatus DiskFaults::NewWritableFile(const std::string& name,
                                              const rocksdb::FileOptions& options,
                                              std::unique_ptr<rocksdb::FSWritableFile>* file,
                                              rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus opened = target()->NewWritableFile(name, options, file, debug);
  if (!IsLog(name) && !IsManifest(name) && !IsNextCurrent(name)) return opened;
  if (opened.ok()) {
    *file = std::make_unique<WatchedFile>(std::move(*file), name, *this);
  } else if (!IsLog(name)) {
    return Note(name, std::move(opened));
  }
  return opened;
}

rocksdb::IOStatus DiskFaults::RenameFile(const std::string& from, const std::string& to,
                                         const rocksdb::IOOptions& options,
                                         rocksdb::IODebugContext* debug) {
  const rocksdb::IOStatus renamed = target()->RenameFile(from, to, options, debug);
  if (renamed.ok() && NameOf(to) == "CURRENT") {  // it names a whole MANIFEST
    MutexLock lock(mutex_);
    manifest_failure_ = rocksdb::IOStatus::OK();
  }
  return NameOf(to) == "CURRENT" ? Note(to, renamed) : renamed;
}

// For want of space nothing was written of the last record, or a part that is not read back. After
// any other failure it may be there as a whole, and with it the names of SSTs.
rocksdb::IOStatus DiskFaults::DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                                         rocksdb::IODebugContext* debug) {
  {
    const bool is_table = name.ends_with(".sst");
    MutexLock lock(mutex_);
    const bool failed = !manifest_failure_.ok();
    if (failed && (IsManifest(name) || (is_table && !manifest_failure_.IsNoSpace()))) {
      return rocksdb::IOStatus::Busy("kept until there is a new MANIFEST");
    }
  }
  return target()->DeleteFile(name, options, debug);
}

}  // namespace gneiss::engine
