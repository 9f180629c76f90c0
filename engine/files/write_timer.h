// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <vector>

namespace gneiss::engine {

// WriteTimer is a file system that knows which writes, fsyncs and changes of names below some
// directories have not returned yet. Threads: any.
class WriteTimer : public rocksdb::FileSystemWrapper {
 public:
  WriteTimer(const std::shared_ptr<rocksdb::FileSystem>& base,
             const std::vector<std::filesystem::path>& directories);

  // NOLINTNEXTLINE(readability-identifier-naming): named by RocksDB, for CheckedCast
  static const char* kClassName() { return "WriteTimer"; }
  const char* Name() const override { return kClassName(); }

  // For each directory, the age of the oldest such call.
  std::vector<std::chrono::nanoseconds> Stalls() const;
  // See RunTimedWrite.
  void Time(const std::string& name, const std::function<void()>& write) const;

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
  class Calls;
  class File;
  class Directory;

  std::shared_ptr<Calls> CallsOf(const std::string& name) const;

  std::vector<std::pair<std::string, std::shared_ptr<Calls>>> by_prefix_;
};

}  // namespace gneiss::engine
