// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <memory>
#include <string>

namespace gneiss::engine {

// CachedReadFileSystem lets an event loop read from a RocksDB that has no block cache: within a
// CachedReadsOnly, a read fails unless the page cache has its bytes. Threads: any.
class CachedReadFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  // While it lives, the calling thread opens no SST and does not wait for the disk.
  class CachedReadsOnly {
   public:
    // `reads_ahead`: it has the disk read what is missing, which may wait for the disk's queue.
    explicit CachedReadsOnly(bool reads_ahead = false);
    ~CachedReadsOnly();
    CachedReadsOnly(const CachedReadsOnly&) = delete;
    CachedReadsOnly& operator=(const CachedReadsOnly&) = delete;
  };

  CachedReadFileSystem() : rocksdb::FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  const char* Name() const override { return "GneissCachedReads"; }

  // Whether a thread may be waiting for the disk while it opens an SST. RocksDB then holds a lock,
  // for which any reader of that file would wait.
  bool IsOpeningTable() const { return opening_ > 0; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;

 private:
  std::atomic<int> opening_ = 0;
};

}  // namespace gneiss::engine
