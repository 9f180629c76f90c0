// SPDX-License-Identifier: Apache-2.0
#include "engine/files/cached_reads.h"

#include <optional>
#include <utility>

#include "engine/files/file_mapping.h"
#include "protocol/base/pages.h"

namespace gneiss::engine {
namespace {

thread_local bool reads_only_cached = false, reads_missing_ahead = false;

rocksdb::IOStatus NotCached() { return rocksdb::IOStatus::Busy("not in the page cache"); }

class CountedWhileAlive {
 public:
  explicit CountedWhileAlive(std::atomic<int>& count) : count_(count) { ++count_; }
  ~CountedWhileAlive() { --count_; }
  CountedWhileAlive(const CountedWhileAlive&) = delete;
  CountedWhileAlive& operator=(const CountedWhileAlive&) = delete;

 private:
  std::atomic<int>& count_;
};

// The mapping is never touched: it only tells which pages are cached.
class CachedReadFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  CachedReadFile(std::unique_ptr<rocksdb::FSRandomAccessFile>&& file,
                 std::shared_ptr<const FileMapping> mapping, std::atomic<int>& opening)
      : rocksdb::FSRandomAccessFileOwnerWrapper(std::move(file)),
        mapping_(std::move(mapping)),
        opening_(opening) {}

  rocksdb::IOStatus Read(std::uint64_t offset, std::size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override {
    if (reads_only_cached && !IsCached(offset, size)) return NotCached();
    std::optional<CountedWhileAlive> opening;
    if (reads_ < kReadsOfOpenMax && ++reads_ <= kReadsOfOpenMax) opening.emplace(opening_);
    return target()->Read(offset, size, options, result, scratch, debug);
  }

  rocksdb::IOStatus Prefetch(std::uint64_t offset, std::size_t size,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    std::optional<CountedWhileAlive> opening;
    if (reads_ < kReadsOfOpenMax) opening.emplace(opening_);
    return target()->Prefetch(offset, size, options, debug);
  }

 private:
  static constexpr int kReadsOfOpenMax = 8;  // footer, meta blocks, index and filter

  bool IsCached(std::uint64_t offset, std::size_t size) const {
    if (mapping_ == nullptr || offset + size > mapping_->size()) return false;
    if (IsResident(mapping_->Slice(offset, size))) return true;
    if (reads_missing_ahead) ReadExactly(mapping_->Slice(offset, size));
    return false;
  }

  const std::shared_ptr<const FileMapping> mapping_;  // null: nothing counts as cached
  std::atomic<int>& opening_;
  mutable std::atomic<int> reads_ = 0;  // saturates
};

}  // namespace

CachedReadFileSystem::CachedReadsOnly::CachedReadsOnly(bool reads_ahead) {
  reads_only_cached = true;
  reads_missing_ahead = reads_ahead;
}
CachedReadFileSystem::CachedReadsOnly::~CachedReadsOnly() { reads_only_cached = false; }

rocksdb::IOStatus CachedReadFileSystem::NewRandomAccessFile(
    const std::string& name, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* file, rocksdb::IODebugContext* debug) {
  if (reads_only_cached) return NotCached();
  const CountedWhileAlive opening(opening_);
  rocksdb::IOStatus opened = target()->NewRandomAccessFile(name, options, file, debug);
  if (opened.ok()) {
    *file = std::make_unique<CachedReadFile>(
        std::move(*file), FileMapping::OpenWhole(name).value_or(nullptr), opening_);
  }
  return opened;
}

}  // namespace gneiss::engine
