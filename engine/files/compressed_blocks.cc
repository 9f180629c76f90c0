// SPDX-License-Identifier: Apache-2.0
#include "engine/files/compressed_blocks.h"

#include <rocksdb/compression_type.h>
#include <zstd.h>
#include <algorithm>
#include <atomic>
#include <cstring>
#include <deque>

#include "engine/rocks/rocksdb_crc32c.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/mutex.h"
#include "protocol/base/process_memory.h"
#include "protocol/records/varint.h"

namespace gneiss::engine::sst {
namespace {

std::atomic<std::size_t> decompressed_bytes = 0;

std::size_t DecompressedBytesMax() {
  return std::min(std::size_t{256} << 20, ProcessMemory::Own().limit() / 16);
}

// RocksDB stores the size as a varint, and then one frame.
std::optional<SharedBytes> DecompressBlock(std::span<const std::byte> stored) {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(),
                                                                                  ZSTD_freeDCtx);
  const std::byte* const end = stored.data() + stored.size();
  std::uint64_t size = 0;
  const std::byte* const frame =
      records::ReadRawVarint(stored.data(), end, records::kVarint32BytesMax, size);
  if (frame == nullptr || context == nullptr || size > DecompressedBytesMax()) return std::nullopt;
  auto* const buffer = new std::byte[size];
  decompressed_bytes += size;
  std::shared_ptr<const void> owner(buffer, [size](const std::byte* own) {
    delete[] own;
    decompressed_bytes -= size;
  });
  if (ZSTD_decompressDCtx(context.get(), buffer, size, frame,
                          static_cast<std::size_t>(end - frame)) != size)
    return std::nullopt;
  return SharedBytes(std::move(owner), {buffer, size});
}

class RecentBlocks {
 public:
  std::optional<SharedBytes> Find(const std::byte* stored) {
    const MutexLock lock(mutex_);
    for (const Entry& entry : entries_) {
      if (entry.stored == stored && !entry.table.expired()) return entry.contents;
    }
    return std::nullopt;
  }

  void Add(const std::shared_ptr<const FileMapping>& table, const std::byte* stored,
           const SharedBytes& contents) {
    constexpr std::size_t kEntriesMax = 128;
    const MutexLock lock(mutex_);
    entries_.push_front({table, stored, contents});
    bytes_ += contents.size();
    for (; entries_.size() > kEntriesMax || bytes_ > DecompressedBytesMax() / 16;
         entries_.pop_back())
      bytes_ -= entries_.back().contents.size();
  }

 private:
  struct Entry {
    std::weak_ptr<const FileMapping> table;  // another file may get its addresses
    const std::byte* stored;
    SharedBytes contents;
  };

  Mutex mutex_;
  std::deque<Entry> entries_ GUARDED_BY(mutex_);
  std::size_t bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace

// Cached blocks are verified too, so that checks and repairs find the damage on the disk.
std::optional<SharedBytes> LoadBlock(const std::shared_ptr<const FileMapping>& table,
                                     const BlockHandle& block) {
  if (std::max(block.at, block.bytes) > table->size() ||
      block.at + block.bytes + kTrailerBytes > table->size())
    return std::nullopt;
  const auto covered = table->Slice(block.at, block.bytes + 1);
  std::uint32_t checksum = 0;
  std::memcpy(&checksum, covered.data() + covered.size(), sizeof checksum);
  if (MaskedCrc(Crc32cOfUncached(covered)) != checksum) return std::nullopt;
  const auto stored = covered.first(block.bytes);
  if (covered.back() == std::byte{rocksdb::kNoCompression}) return SharedBytes(table, stored);
  if (covered.back() != std::byte{rocksdb::kZSTD}) return std::nullopt;
  static auto& recent = *new RecentBlocks;
  if (auto known = recent.Find(stored.data())) return known;
  auto contents = DecompressBlock(stored);
  if (!contents || table->lost()) return std::nullopt;
  recent.Add(table, stored.data(), *contents);
  return contents;
}

std::optional<BlockHandle> CompressedBlockAt(const FileMapping& table, std::uint64_t at) {
  const auto rest = table.Slice(at, table.size() - at);
  std::uint64_t size = 0;
  const std::byte* const frame = records::ReadRawVarint(rest.data(), rest.data() + rest.size(),
                                                        records::kVarint32BytesMax, size);
  if (frame == nullptr) return std::nullopt;
  const auto prefix = static_cast<std::size_t>(frame - rest.data());
  const std::size_t bytes = ZSTD_findFrameCompressedSize(frame, rest.size() - prefix);
  if (ZSTD_isError(bytes) != 0) return std::nullopt;
  return BlockHandle{.at = at, .bytes = prefix + bytes};
}

bool HasMemoryForBlocks() { return decompressed_bytes < DecompressedBytesMax(); }

}  // namespace gneiss::engine::sst
