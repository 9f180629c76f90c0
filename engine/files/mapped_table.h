// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "protocol/base/lost_pages.h"

namespace gneiss::engine {

// MappedTable is an SST that RocksDB reads by a mapping of the file, made safe against pages that
// cannot be read. Data blocks are handed out where they lie, and checked against their checksums
// then. The index and what else lies behind them is copied: RocksDB keeps it for long and trusts
// it, so that it would end the process over bytes that are gone since. Threads: any.
class MappedTable : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  // `mapped` as `files` has opened it by this name.
  static std::unique_ptr<rocksdb::FSRandomAccessFile> Wrap(
      std::unique_ptr<rocksdb::FSRandomAccessFile> mapped, std::string name,
      rocksdb::FileSystem& files);

  rocksdb::IOStatus Read(std::uint64_t offset, std::size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override;

 private:
  MappedTable(std::unique_ptr<rocksdb::FSRandomAccessFile>&& mapped, std::string name,
              rocksdb::FileSystem& files, const rocksdb::Slice& whole);
  rocksdb::IOStatus ReadFromDisk(std::uint64_t offset, std::size_t size,
                                 const rocksdb::IOOptions& options, rocksdb::Slice* result,
                                 char* scratch, rocksdb::IODebugContext* debug) const;

  const std::string name_;
  rocksdb::FileSystem& files_;
  const std::uint64_t file_bytes_;
  mutable std::atomic<std::uint64_t> data_end_ = 0;  // until the footer was read: nowhere
  mutable std::atomic<int> data_reads_ = 0;          // saturates
  mutable std::atomic<std::uint64_t> properties_end_at_ = 0;
  mutable std::atomic<bool> reported_ = false;
  const LostPages lost_pages_;  // last: it goes before the mapping
};

}  // namespace gneiss::engine
