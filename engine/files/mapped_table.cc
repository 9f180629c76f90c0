// SPDX-License-Identifier: Apache-2.0
#include "engine/files/mapped_table.h"

#include <glog/logging.h>

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/files/sst_format.h"
#include "protocol/base/page_tables.h"
#include "protocol/base/pages.h"

namespace gneiss::engine {

std::unique_ptr<rocksdb::FSRandomAccessFile> MappedTable::Wrap(
    std::unique_ptr<rocksdb::FSRandomAccessFile> mapped, std::string name,
    rocksdb::FileSystem& files) {
  const rocksdb::IOOptions options;
  rocksdb::Slice whole;
  // Nothing of nothing: only a mapping has a place for it.
  const rocksdb::IOStatus asked = mapped->Read(0, 0, options, &whole, nullptr, nullptr);
  if (!asked.ok() || whole.data() == nullptr) return mapped;
  const std::size_t all = std::numeric_limits<std::size_t>::max();
  if (!mapped->Read(0, all, options, &whole, nullptr, nullptr).ok()) return mapped;
  return std::unique_ptr<rocksdb::FSRandomAccessFile>(
      new MappedTable(std::move(mapped), std::move(name), files, whole));
}

MappedTable::MappedTable(std::unique_ptr<rocksdb::FSRandomAccessFile>&& mapped, std::string name,
                         rocksdb::FileSystem& files, const rocksdb::Slice& whole)
    : rocksdb::FSRandomAccessFileOwnerWrapper(std::move(mapped)),
      name_(std::move(name)),
      files_(files),
      file_bytes_(whole.size()),
      lost_pages_(ToBytes(whole)) {}

rocksdb::IOStatus MappedTable::Read(std::uint64_t offset, std::size_t size,
                                    const rocksdb::IOOptions& options, rocksdb::Slice* result,
                                    char* scratch, rocksdb::IODebugContext* debug) const {
  if (offset > file_bytes_) return rocksdb::IOStatus::Corruption(name_ + " is truncated");
  if (lost_pages_.any()) return ReadFromDisk(offset, size, options, result, scratch, debug);
  rocksdb::IOStatus read = target()->Read(offset, size, options, result, scratch, debug);
  if (!read.ok()) return read;
  // A start or an ingestion reads the metadata and a block at each end. Each may cost a page table.
  constexpr int kProbesMax = 4;
  constexpr std::size_t kProbeCost = std::size_t{512} << 10;
  const bool is_data = offset + size <= data_end_;
  const bool is_probe = !is_data || (data_reads_ < kProbesMax && ++data_reads_ > 0);
  if (is_probe) ReadExactly(ToBytes(*result));
  NoteMappedRead(is_probe ? kProbeCost : size);
  if (is_data) return read;
  std::copy_n(result->data(), result->size(), scratch);
  if (lost_pages_.any()) return ReadFromDisk(offset, size, options, result, scratch, debug);
  *result = rocksdb::Slice(scratch, result->size());
  if (const std::uint64_t at = properties_end_at_;
      offset < at && at + sst::kPropertiesEnd.size() <= offset + result->size() &&
      !ToText(*result).substr(at - offset).starts_with(sst::kPropertiesEnd)) {
    return rocksdb::IOStatus::Corruption("damaged properties in " + name_);
  }
  if (data_end_ != 0 || offset + size != file_bytes_) return read;
  // The first thing that is read of an SST.
  const auto footer = sst::ReadFooter({result->data(), result->size()}, file_bytes_);
  if (!footer || !footer->has_checksums) {
    return rocksdb::IOStatus::Corruption("damaged footer in " + name_);
  }
  data_end_ = footer->index.at;
  properties_end_at_ = sst::PropertiesEndAt(*footer).value_or(0);
  return read;
}

// The mapping keeps its zeros also when the disk is well again, and nobody could tell what is wrong
// by them. A bad sector is damage as any other, and to RocksDB, too.
rocksdb::IOStatus MappedTable::ReadFromDisk(std::uint64_t offset, std::size_t size,
                                            const rocksdb::IOOptions& options,
                                            rocksdb::Slice* result, char* scratch,
                                            rocksdb::IODebugContext* debug) const {
  LOG_IF(ERROR, !reported_.exchange(true)) << "a part of a file cannot be read path=" << name_;
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  rocksdb::IOStatus opened =
      files_.NewRandomAccessFile(name_, rocksdb::FileOptions(), &file, debug);
  if (!opened.ok()) return opened;
  rocksdb::IOStatus read = file->Read(offset, size, options, result, scratch, debug);
  return read.ok() ? read : rocksdb::IOStatus::Corruption(read.ToString());
}

}  // namespace gneiss::engine
