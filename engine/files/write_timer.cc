// SPDX-License-Identifier: Apache-2.0
#include "engine/files/write_timer.h"
#include <algorithm>
#include "engine/files/timed_write.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

class WriteTimer::Calls {
 public:
  template <class Call>
  rocksdb::IOStatus Time(Call call) EXCLUDES(mutex_) {
    const TimePoint began = Clock::System().Now();
    {
      const MutexLock lock(mutex_);
      began_.push_back(began);
    }
    rocksdb::IOStatus status = call();
    const MutexLock lock(mutex_);
    began_.erase(std::ranges::find(began_, began));
    return status;
  }

  std::chrono::nanoseconds OldestAge() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return began_.empty() ? std::chrono::nanoseconds(0) : Clock::System().Now() - began_.front();
  }

 private:
  Mutex mutex_;
  std::vector<TimePoint> began_ GUARDED_BY(mutex_);  // at most one for each thread
};

class WriteTimer::File : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  File(std::unique_ptr<rocksdb::FSWritableFile> file, std::shared_ptr<Calls> calls)
      : FSWritableFileOwnerWrapper(std::move(file)), calls_(std::move(calls)) {}

  using FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->Append(data, options, debug); });
  }
  using FSWritableFileOwnerWrapper::PositionedAppend;
  rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data, std::uint64_t at,
                                     const rocksdb::IOOptions& options,
                                     rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->PositionedAppend(data, at, options, debug); });
  }
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->Sync(options, debug); });
  }
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->Fsync(options, debug); });
  }
  rocksdb::IOStatus Close(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->Close(options, debug); });
  }
  rocksdb::IOStatus RangeSync(std::uint64_t at, std::uint64_t bytes,
                              const rocksdb::IOOptions& options,
                              rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->RangeSync(at, bytes, options, debug); });
  }
  rocksdb::IOStatus Allocate(std::uint64_t at, std::uint64_t bytes,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->Allocate(at, bytes, options, debug); });
  }
  rocksdb::IOStatus Truncate(std::uint64_t bytes, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return target()->Truncate(bytes, options, debug); });
  }

 private:
  const std::shared_ptr<Calls> calls_;
};

class WriteTimer::Directory : public rocksdb::FSDirectoryWrapper {
 public:
  Directory(std::unique_ptr<rocksdb::FSDirectory> directory, std::shared_ptr<Calls> calls)
      : FSDirectoryWrapper(std::move(directory)), calls_(std::move(calls)) {}

  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return calls_->Time([&] { return FSDirectoryWrapper::Fsync(options, debug); });
  }
  rocksdb::IOStatus FsyncWithDirOptions(const rocksdb::IOOptions& options,
                                        rocksdb::IODebugContext* debug,
                                        const rocksdb::DirFsyncOptions& how) override {
    return calls_->Time(
        [&] { return FSDirectoryWrapper::FsyncWithDirOptions(options, debug, how); });
  }

 private:
  const std::shared_ptr<Calls> calls_;
};

WriteTimer::WriteTimer(const std::shared_ptr<rocksdb::FileSystem>& base,
                       const std::vector<std::filesystem::path>& directories)
    : FileSystemWrapper(base) {
  for (const auto& directory : directories)
    by_prefix_.emplace_back(directory / "", std::make_shared<Calls>());
}

std::vector<std::chrono::nanoseconds> WriteTimer::Stalls() const {
  std::vector<std::chrono::nanoseconds> stalls;
  for (const auto& [prefix, calls] : by_prefix_) stalls.push_back(calls->OldestAge());
  return stalls;
}

std::shared_ptr<WriteTimer::Calls> WriteTimer::CallsOf(const std::string& name) const {
  for (const auto& [prefix, calls] : by_prefix_) {
    if (name.starts_with(prefix)) return calls;
  }
  return std::make_shared<Calls>();
}

rocksdb::IOStatus WriteTimer::NewWritableFile(const std::string& name,
                                              const rocksdb::FileOptions& options,
                                              std::unique_ptr<rocksdb::FSWritableFile>* file,
                                              rocksdb::IODebugContext* debug) {
  const std::shared_ptr<Calls> calls = CallsOf(name);
  rocksdb::IOStatus opened =
      calls->Time([&] { return target()->NewWritableFile(name, options, file, debug); });
  if (opened.ok()) *file = std::make_unique<File>(std::move(*file), calls);
  return opened;
}

rocksdb::IOStatus WriteTimer::ReopenWritableFile(const std::string& name,
                                                 const rocksdb::FileOptions& options,
                                                 std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                 rocksdb::IODebugContext* debug) {
  const std::shared_ptr<Calls> calls = CallsOf(name);
  rocksdb::IOStatus opened =
      calls->Time([&] { return target()->ReopenWritableFile(name, options, file, debug); });
  if (opened.ok()) *file = std::make_unique<File>(std::move(*file), calls);
  return opened;
}

rocksdb::IOStatus WriteTimer::ReuseWritableFile(const std::string& name,
                                                const std::string& old_name,
                                                const rocksdb::FileOptions& options,
                                                std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                rocksdb::IODebugContext* debug) {
  const std::shared_ptr<Calls> calls = CallsOf(name);
  rocksdb::IOStatus opened = calls->Time(
      [&] { return target()->ReuseWritableFile(name, old_name, options, file, debug); });
  if (opened.ok()) *file = std::make_unique<File>(std::move(*file), calls);
  return opened;
}

rocksdb::IOStatus WriteTimer::NewDirectory(const std::string& name,
                                           const rocksdb::IOOptions& options,
                                           std::unique_ptr<rocksdb::FSDirectory>* directory,
                                           rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus opened = target()->NewDirectory(name, options, directory, debug);
  if (opened.ok()) *directory = std::make_unique<Directory>(std::move(*directory), CallsOf(name));
  return opened;
}

rocksdb::IOStatus WriteTimer::DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                                         rocksdb::IODebugContext* debug) {
  return CallsOf(name)->Time([&] { return target()->DeleteFile(name, options, debug); });
}

rocksdb::IOStatus WriteTimer::RenameFile(const std::string& from, const std::string& to,
                                         const rocksdb::IOOptions& options,
                                         rocksdb::IODebugContext* debug) {
  return CallsOf(to)->Time([&] { return target()->RenameFile(from, to, options, debug); });
}

rocksdb::IOStatus WriteTimer::LinkFile(const std::string& from, const std::string& to,
                                       const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* debug) {
  return CallsOf(to)->Time([&] { return target()->LinkFile(from, to, options, debug); });
}

void WriteTimer::Time(const std::string& name, const std::function<void()>& write) const {
  const auto call = [&write] {
    write();
    return rocksdb::IOStatus::OK();
  };
  CallsOf(name)->Time(call).PermitUncheckedError();
}

void RunTimedWrite(const rocksdb::FileSystem& files, const std::filesystem::path& file,
                   const std::function<void()>& write) {
  const auto* const timer = files.CheckedCast<WriteTimer>();
  timer != nullptr ? timer->Time(file, write) : write();
}

}  // namespace gneiss::engine
