// SPDX-License-Identifier: Apache-2.0
#include "engine/testing/fault_file_system.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string_view>
#include <utility>

#include "engine/format/format.h"
#include "engine/segment/journal_file.h"

namespace gneiss::engine::testing {
namespace {

rocksdb::IOStatus NoPower() { return rocksdb::IOStatus::IOError("the power is cut"); }

constexpr std::size_t kSectorBytes = 512;

using On = FaultFileSystem::On;

On KindOf(const std::filesystem::path& path) {
  if (path.extension() == kJournalExtension) return On::kJournal;
  if (path.parent_path().filename() == format::kSegmentsDirectory) return On::kSegments;
  const std::string name = path.filename();
  if (name.ends_with(".log")) return On::kWal;
  return name.starts_with("MANIFEST") ? On::kManifest : On::kOthers;
}

template <class Faults>
auto& FaultOn(Faults& faults, On files) {
  return faults[static_cast<std::size_t>(files)];
}

}  // namespace

class FaultFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  FaultFile(std::unique_ptr<rocksdb::FSWritableFile>&& file, std::string name,
            std::shared_ptr<FaultFileSystem::File> state, std::uint64_t size, FaultFileSystem* fs)
      : rocksdb::FSWritableFileOwnerWrapper(std::move(file)),
        name_(std::move(name)),
        state_(std::move(state)),
        fs_(fs),
        size_(size) {}

  using rocksdb::FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus allowed = fs_->CheckWrite(name_);
    const On kind = KindOf(name_);
    if (allowed.IsNoSpace() && (kind == On::kSegments || kind == On::kManifest)) {
      const rocksdb::Slice half(data.data(), data.size() / 2);
      const rocksdb::IOStatus torn = target()->Append(half, options, debug);
      if (torn.ok()) size_ += half.size();
    }
    if (!allowed.ok()) return allowed;
    rocksdb::IOStatus status = target()->Append(data, options, debug);
    if (status.ok()) size_ += data.size();
    fs_->Ends(name_);
    return status;
  }

  using rocksdb::FSWritableFileOwnerWrapper::PositionedAppend;
  rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data, std::uint64_t at,
                                     const rocksdb::IOOptions& options,
                                     rocksdb::IODebugContext* debug) override {
    if (rocksdb::IOStatus allowed = fs_->CheckWrite(name_); !allowed.ok()) return allowed;
    fs_->Overwrite(*state_, name_, at, data.size());
    rocksdb::IOStatus status = target()->PositionedAppend(data, at, options, debug);
    if (status.ok()) size_ = std::max<std::uint64_t>(size_, at + data.size());
    fs_->Ends(name_);
    return status;
  }

  rocksdb::IOStatus Truncate(std::uint64_t size, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = fs_->CheckWrite("");
    if (status.ok()) status = target()->Truncate(size, options, debug);
    if (!status.ok()) return status;
    size_ = size;
    fs_->CutTo(*state_, size);
    return status;
  }

  rocksdb::IOStatus RangeSync(std::uint64_t at, std::uint64_t bytes,
                              const rocksdb::IOOptions& options,
                              rocksdb::IODebugContext* debug) override {
    if (KindOf(name_) == On::kSegments) fs_->segment_writeback_bytes_ += bytes;
    return target()->RangeSync(at, bytes, options, debug);
  }

  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override {
    return SyncWith([&] { return target()->Sync(options, debug); });
  }

  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return SyncWith([&] { return target()->Fsync(options, debug); });
  }

 private:
  // The size counts from before the fsync: what is appended meanwhile is not covered.
  template <class Sync>
  rocksdb::IOStatus SyncWith(Sync sync) {
    rocksdb::IOStatus allowed = fs_->CheckSync(name_);
    if (!allowed.ok()) {
      fs_->SyncFailed(*state_);
      return allowed;
    }
    const std::uint64_t size = size_;
    rocksdb::IOStatus status = sync();
    fs_->Ends(name_);
    return status.ok() ? fs_->Synced(*state_, size) : status;
  }

  const std::string name_;
  const std::shared_ptr<FaultFileSystem::File> state_;
  FaultFileSystem* const fs_;
  std::atomic<std::uint64_t> size_;
};

class FaultDirectory : public rocksdb::FSDirectoryWrapper {
 public:
  FaultDirectory(std::unique_ptr<rocksdb::FSDirectory>&& directory, std::string name,
                 FaultFileSystem* fs)
      : rocksdb::FSDirectoryWrapper(std::move(directory)), name_(std::move(name)), fs_(fs) {}

  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return Synced(rocksdb::FSDirectoryWrapper::Fsync(options, debug));
  }
  rocksdb::IOStatus FsyncWithDirOptions(const rocksdb::IOOptions& options,
                                        rocksdb::IODebugContext* debug,
                                        const rocksdb::DirFsyncOptions& how) override {
    return Synced(rocksdb::FSDirectoryWrapper::FsyncWithDirOptions(options, debug, how));
  }

 private:
  rocksdb::IOStatus Synced(rocksdb::IOStatus status) {
    return status.ok() ? fs_->DirectorySynced(name_) : status;
  }

  const std::string name_;
  FaultFileSystem* const fs_;
};

void FaultFileSystem::FailWrites(On files, rocksdb::IOStatus status) {
  MutexLock lock(mutex_);
  FaultOn(write_, files) = std::move(status);
}

void FaultFileSystem::FailSyncs(On files, rocksdb::IOStatus status) {
  MutexLock lock(mutex_);
  FaultOn(sync_, files) = std::move(status);
}

void FaultFileSystem::BeforeSync(On files, std::function<void()> hook) {
  const MutexLock lock(mutex_);
  FaultOn(before_sync_, files) = std::move(hook);
}

void FaultFileSystem::BeforeEachEnds(FileHook hook) {
  const MutexLock lock(mutex_);
  before_end_ = std::move(hook);
}

void FaultFileSystem::Ends(const std::string& name) {
  FileHook hook;
  {
    const MutexLock lock(mutex_);
    hook = before_end_;
  }
  if (hook && KindOf(name) != On::kManifest && KindOf(name) != On::kOthers) hook(name);
}

void FaultFileSystem::CutPower() {
  MutexLock lock(mutex_);
  power_cut_ = true;
}

void FaultFileSystem::CutPowerAfter(int operations) {
  MutexLock lock(mutex_);
  operations_left_ = operations;
}

// Asked before everything that changes the disk.
bool FaultFileSystem::HasPower() {
  if (operations_left_ >= 0 && operations_left_-- == 0) power_cut_ = true;
  return !power_cut_;
}

void FaultFileSystem::DropUnsynced() {
  MutexLock lock(mutex_);
  for (const auto& [name, file] : files_) {
    for (const auto& [at, sector] : file->overwritten) {
      if (at >= file->synced || random_() % 2 == 0) continue;
      std::fstream(name, std::ios::in | std::ios::out | std::ios::binary)
              .seekp(static_cast<std::streamoff>(at))
          << sector;
    }
    if (std::filesystem::exists(name) && std::filesystem::file_size(name) > file->synced) {
      std::filesystem::resize_file(name, file->synced);
    }
  }
  for (auto name = new_names_.rbegin(); name != new_names_.rend(); ++name) {
    if (!name->before.empty() && std::filesystem::exists(name->name)) {
      std::filesystem::rename(name->name, name->before);
    }
    if (name->replaced) {
      std::ofstream(name->name, std::ios::binary) << *name->replaced;
    } else {
      std::filesystem::remove(name->name);
    }
  }
  new_names_.clear();
  files_.clear();
  power_cut_ = false;
  operations_left_ = -1;
}

rocksdb::IOStatus FaultFileSystem::DirectorySynced(const std::string& directory) {
  MutexLock lock(mutex_);
  if (power_cut_) return NoPower();
  const std::filesystem::path path = std::filesystem::path(directory + "/").parent_path();
  std::erase_if(new_names_, [&](const NewName& made) {
    return std::filesystem::path(made.name).parent_path() == path;
  });
  return rocksdb::IOStatus::OK();
}

rocksdb::IOStatus FaultFileSystem::NewDirectory(const std::string& name,
                                                const rocksdb::IOOptions& options,
                                                std::unique_ptr<rocksdb::FSDirectory>* directory,
                                                rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus opened = target()->NewDirectory(name, options, directory, debug);
  if (opened.ok()) *directory = std::make_unique<FaultDirectory>(std::move(*directory), name, this);
  return opened;
}

rocksdb::IOStatus FaultFileSystem::CheckWrite(const std::string& name) {
  MutexLock lock(mutex_);
  if (!HasPower()) return NoPower();
  rocksdb::IOStatus status = FaultOn(write_, KindOf(name));
  if (!status.ok()) ++writes_refused_;
  return status;
}

rocksdb::IOStatus FaultFileSystem::CheckSync(const std::string& name) {
  std::function<void()> hook;
  {
    MutexLock lock(mutex_);
    if (!HasPower()) return NoPower();
    const On kind = KindOf(name);
    if (!FaultOn(sync_, kind).ok()) return FaultOn(sync_, kind);
    hook = FaultOn(before_sync_, kind);
  }
  if (hook) hook();
  return rocksdb::IOStatus::OK();
}

rocksdb::IOStatus FaultFileSystem::Synced(File& file, std::uint64_t size) {
  MutexLock lock(mutex_);
  if (power_cut_) return NoPower();
  file.synced = std::min(size, file.safe_max);
  file.overwritten.clear();
  return rocksdb::IOStatus::OK();
}

void FaultFileSystem::Overwrite(File& file, const std::string& name, std::uint64_t at,
                                std::size_t bytes) {
  const MutexLock lock(mutex_);
  std::ifstream in(name, std::ios::binary);
  in.seekg(static_cast<std::streamoff>(at));
  std::string sector(kSectorBytes, '\0');
  for (const std::uint64_t end = at + bytes; at < end && in.read(sector.data(), kSectorBytes);
       at += kSectorBytes) {
    file.overwritten.try_emplace(at, sector);
  }
}

void FaultFileSystem::SyncFailed(File& file) {
  MutexLock lock(mutex_);
  file.safe_max = std::min(file.safe_max, file.synced);
}

// What is written there next is not safe.
void FaultFileSystem::CutTo(File& file, std::uint64_t size) {
  MutexLock lock(mutex_);
  file.synced = std::min(file.synced, size);
}

rocksdb::IOStatus FaultFileSystem::Wrap(rocksdb::IOStatus opened, const std::string& name,
                                        std::unique_ptr<rocksdb::FSWritableFile>* file) {
  if (!opened.ok()) return opened;
  const std::uint64_t size = std::filesystem::file_size(name);
  MutexLock lock(mutex_);
  std::shared_ptr<File>& known = files_[name];
  if (known == nullptr) known = std::make_shared<File>(File{.synced = size});
  *file = std::make_unique<FaultFile>(std::move(*file), name, known, size, this);
  return opened;
}

rocksdb::IOStatus FaultFileSystem::NewWritableFile(const std::string& name,
                                                   const rocksdb::FileOptions& options,
                                                   std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                   rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus allowed = CheckWrite("");
  if (!allowed.ok()) return allowed;
  {
    MutexLock lock(mutex_);
    files_.erase(name);  // it is emptied
    if (!std::filesystem::exists(name)) new_names_.push_back({.name = name});
  }
  return Wrap(target()->NewWritableFile(name, options, file, debug), name, file);
}

// What was there before this file system counts as safe.
rocksdb::IOStatus FaultFileSystem::ReopenWritableFile(
    const std::string& name, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSWritableFile>* file, rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus allowed = CheckWrite("");
  if (!allowed.ok()) return allowed;
  return Wrap(target()->ReopenWritableFile(name, options, file, debug), name, file);
}

rocksdb::IOStatus FaultFileSystem::ReuseWritableFile(const std::string& name,
                                                     const std::string& old_name,
                                                     const rocksdb::FileOptions& options,
                                                     std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                     rocksdb::IODebugContext* debug) {
  if (rocksdb::IOStatus renamed = RenameFile(old_name, name, {}, debug); !renamed.ok())
    return renamed;
  ++journal_files_reused_;
  return Wrap(target()->ReuseWritableFile(name, name, options, file, debug), name, file);
}

rocksdb::IOStatus FaultFileSystem::DeleteFile(const std::string& name,
                                              const rocksdb::IOOptions& options,
                                              rocksdb::IODebugContext* debug) {
  {
    MutexLock lock(mutex_);
    if (!HasPower()) return NoPower();
    files_.erase(name);
    std::erase_if(new_names_, [&](const NewName& made) { return made.name == name; });
  }
  return target()->DeleteFile(name, options, debug);
}

rocksdb::IOStatus FaultFileSystem::RenameFile(const std::string& from, const std::string& to,
                                              const rocksdb::IOOptions& options,
                                              rocksdb::IODebugContext* debug) {
  {
    MutexLock lock(mutex_);
    if (!HasPower()) return NoPower();
    if (const auto known = files_.extract(from)) files_[to] = known.mapped();
    NewName renamed{.name = to};
    const auto made =
        std::ranges::find(new_names_, from, [](const NewName& name) { return name.name; });
    if (made == new_names_.end()) {
      renamed.before = from;
    } else {
      renamed.before = made->before;
      new_names_.erase(made);
    }
    if (std::ifstream old(to, std::ios::binary); old) {
      renamed.replaced.emplace(std::istreambuf_iterator<char>(old),
                               std::istreambuf_iterator<char>());
    }
    new_names_.push_back(std::move(renamed));
  }
  return target()->RenameFile(from, to, options, debug);
}

rocksdb::IOStatus FaultFileSystem::LinkFile(const std::string& from, const std::string& to,
                                            const rocksdb::IOOptions& options,
                                            rocksdb::IODebugContext* debug) {
  {
    MutexLock lock(mutex_);
    if (!HasPower()) return NoPower();
    if (const auto known = files_.find(from); known != files_.end()) files_[to] = known->second;
    new_names_.push_back({.name = to});
  }
  return target()->LinkFile(from, to, options, debug);
}

}  // namespace gneiss::engine::testing
