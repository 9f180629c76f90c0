// SPDX-License-Identifier: Apache-2.0
#include "engine/testing/killing_file_system.h"

#include <filesystem>
#include <string_view>
#include <utility>

#include "engine/format/format.h"
#include "engine/segment/journal_file.h"
#include "engine/testing/fault_points.h"

namespace gneiss::engine::testing {
namespace {

std::string KindOf(const std::filesystem::path& path) {
  if (path.parent_path().filename() == format::kSegmentsDirectory) return "segment";
  if (path.parent_path().filename() == kJournalDirectory) return "journal";
  const std::string name = path.filename();
  if (name.ends_with(".log")) return "wal";
  if (name.ends_with(".sst")) return "sst";
  if (name.starts_with("MANIFEST")) return "manifest";
  if (name == "CURRENT") return "current";
  return "other";
}

void PassDisk(const std::string& kind, std::string_view doing) {
  PassPoint("disk." + kind + "." + std::string(doing));
}

}  // namespace

class KillingFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  KillingFile(std::unique_ptr<rocksdb::FSWritableFile>&& file, std::string kind,
              KillingFileSystem* fs)
      : rocksdb::FSWritableFileOwnerWrapper(std::move(file)), kind_(std::move(kind)), fs_(fs) {}

  using rocksdb::FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    if (fs_->full_ && (kind_ == "wal" || kind_ == "segment")) {
      return rocksdb::IOStatus::NoSpace("played");
    }
    PassDisk(kind_, "append");
    const std::size_t half = data.size() / 2;
    rocksdb::IOStatus status = target()->Append(rocksdb::Slice(data.data(), half), options, debug);
    if (!status.ok()) return status;
    PassDisk(kind_, "torn");
    return target()->Append(rocksdb::Slice(data.data() + half, data.size() - half), options, debug);
  }

  using rocksdb::FSWritableFileOwnerWrapper::PositionedAppend;
  rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data, std::uint64_t at,
                                     const rocksdb::IOOptions& options,
                                     rocksdb::IODebugContext* debug) override {
    if (fs_->full_) return rocksdb::IOStatus::NoSpace("played");
    PassDisk(kind_, "append");
    const std::size_t half =
        data.size() / 2 / GetRequiredBufferAlignment() * GetRequiredBufferAlignment();
    rocksdb::IOStatus status = target()->PositionedAppend({data.data(), half}, at, options, debug);
    if (!status.ok()) return status;
    PassDisk(kind_, "torn");
    return target()->PositionedAppend(data, at, options, debug);
  }

  // Not passed on: what the kernel has outlives a kill, and a busy disk would take its time.
  rocksdb::IOStatus Sync(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    PassDisk(kind_, "sync");
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    PassDisk(kind_, "sync");
    return rocksdb::IOStatus::OK();
  }

  rocksdb::IOStatus Truncate(std::uint64_t size, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    PassDisk(kind_, "cut");
    return target()->Truncate(size, options, debug);
  }

 private:
  const std::string kind_;
  KillingFileSystem* const fs_;
};

rocksdb::IOStatus KillingFileSystem::NewWritableFile(const std::string& name,
                                                     const rocksdb::FileOptions& options,
                                                     std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                     rocksdb::IODebugContext* debug) {
  std::string kind = KindOf(name);
  PassDisk(kind, "create");
  rocksdb::IOStatus status = target()->NewWritableFile(name, options, file, debug);
  if (status.ok()) *file = std::make_unique<KillingFile>(std::move(*file), std::move(kind), this);
  return status;
}

rocksdb::IOStatus KillingFileSystem::ReopenWritableFile(
    const std::string& name, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSWritableFile>* file, rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = target()->ReopenWritableFile(name, options, file, debug);
  if (status.ok()) *file = std::make_unique<KillingFile>(std::move(*file), KindOf(name), this);
  return status;
}

rocksdb::IOStatus KillingFileSystem::DeleteFile(const std::string& name,
                                                const rocksdb::IOOptions& options,
                                                rocksdb::IODebugContext* debug) {
  PassDisk(KindOf(name), "delete");
  return target()->DeleteFile(name, options, debug);
}

rocksdb::IOStatus KillingFileSystem::RenameFile(const std::string& from, const std::string& to,
                                                const rocksdb::IOOptions& options,
                                                rocksdb::IODebugContext* debug) {
  PassDisk(KindOf(to), "rename");
  rocksdb::IOStatus status = target()->RenameFile(from, to, options, debug);
  PassDisk(KindOf(to), "renamed");
  return status;
}

rocksdb::IOStatus KillingFileSystem::LinkFile(const std::string& from, const std::string& to,
                                              const rocksdb::IOOptions& options,
                                              rocksdb::IODebugContext* debug) {
  PassDisk(KindOf(to), "link");
  rocksdb::IOStatus status = target()->LinkFile(from, to, options, debug);
  PassDisk(KindOf(to), "linked");
  return status;
}

}  // namespace gneiss::engine::testing
