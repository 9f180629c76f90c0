// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "engine/files/sst_format.h"
#include "engine/rocks/rocksdb_crc32c.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/ids.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/varint.h"

namespace gneiss::engine::sst {

// DataBlockReader walks consecutive data blocks of a partition's SST or segment (sst_format.h)
// without the index and without allocating. Keys may be prefix-compressed, as RocksDB writes them.
// It is inline because it runs for every batch that is fetched.
//
//   while (reader.NextBatch()) ...;   // not to be trusted yet
//   if (!reader.FinishBlock()) ...;   // damage, a tombstone, or a format that we do not write
//
// Any bytes are safe to give it, even if they change meanwhile. Threads: one at a time.
class DataBlockReader {
 public:
  explicit DataBlockReader(std::span<const std::byte> blocks)
      : block_(blocks.data()), at_(block_), end_(block_ + blocks.size()) {}

  // False at the end of the block's entries, and at an entry that is no batch under its own key.
  [[gnu::always_inline]] bool NextBatch() {
    if (left() < kEntryBytesMin) return false;
    const auto shared = std::to_integer<std::size_t>(at_[0]);
    const auto unshared = std::to_integer<std::size_t>(at_[1]);
    if (shared + unshared != kKeyBytes || shared >= kUserKeyBytes) return false;
    if (shared != 0 && restarts_ == 0) return false;
    std::uint64_t size = 0;
    const std::byte* key = records::ReadRawVarint(at_ + 2, end_, records::kVarint32BytesMax, size);
    if (key == nullptr) return false;
    key -= shared;  // to where it would begin, which is at most in the entry before
    const std::byte* const value = key + kKeyBytes;
    if (size < records::kHeaderBytes || size > static_cast<std::size_t>(end_ - value)) return false;
    const std::uint64_t stored = ~std::uint64_t{0} >> (8 * shared);
    last_ = (last_ & ~stored) | (LoadBigEndian<std::uint64_t>(key) & stored);
    base_ = LoadBigEndian<std::uint64_t>(value);
    if (key[kUserKeyBytes] != kTypeValue || last_ >= kOffsetsEnd ||
        last_ - base_ != LoadBigEndian<std::uint32_t>(value + kLastOffsetDeltaAt) ||
        size - records::kBatchOverheadBytes != LoadBigEndian<std::uint32_t>(value + kLengthAt)) {
      return false;
    }
    restarts_ += shared == 0 ? 1 : 0;
    batch_ = {value, size};
    at_ = value + size;
    if (size < kPrefetchDistance) PrefetchAhead(size);
    return true;
  }

  // REQUIRES: NextBatch has returned true.
  Offset base_offset() const { return Offset(static_cast<std::int64_t>(base_)); }
  Offset last_offset() const { return Offset(static_cast<std::int64_t>(last_)); }
  std::span<const std::byte> batch() const { return batch_; }

  // Verifies the block's checksum and moves to the next block. REQUIRES: NextBatch returned false.
  bool FinishBlock() {
    const std::size_t restart_bytes = (restarts_ + 1) * sizeof(std::uint32_t);
    if (restarts_ == 0 || left() < restart_bytes + kTrailerBytes) return false;
    const std::byte* const trailer = at_ + restart_bytes;
    std::uint32_t checksum = 0;
    std::memcpy(&checksum, trailer + 1, sizeof checksum);
    const std::span<const std::byte> covered(block_, trailer + 1);
    const std::uint32_t crc =
        batch_.size() < kPrefetchDistance ? Crc32c(covered) : Crc32cOfUncached(covered);
    if (*trailer != kNoCompression || MaskedCrc(crc) != checksum) return false;
    block_ = at_ = trailer + kTrailerBytes;
    restarts_ = 0;
    return true;
  }

  // For one block without its trailer: whether all of its entries were read.
  bool is_at_restarts() const {
    return restarts_ > 0 && left() == (restarts_ + 1) * sizeof(std::uint32_t);
  }

  std::size_t left() const { return static_cast<std::size_t>(end_ - at_); }

 private:
  // The CPU's own prefetcher stops at each page, and cannot follow the jumps between entries.
  void PrefetchAhead(std::size_t bytes) const {
    if (left() < kPrefetchDistance + bytes) return;
    for (std::size_t i = 0; i < bytes; i += kCacheLineBytes) {
      __builtin_prefetch(at_ + kPrefetchDistance + i);
    }
  }

  static constexpr std::size_t kPrefetchDistance = 4096;
  static constexpr std::size_t kCacheLineBytes = 64;
  static constexpr std::size_t kUserKeyBytes = 8;
  static constexpr std::size_t kKeyBytes = 16;  // with type and sequence number
  static constexpr std::size_t kEntryBytesMin = 3 + 9 + records::kHeaderBytes;
  static constexpr std::size_t kLengthAt = 8;
  static constexpr std::size_t kLastOffsetDeltaAt = 23;
  static constexpr std::uint64_t kOffsetsEnd = INT64_MAX;
  static constexpr std::byte kTypeValue{1};
  static constexpr std::byte kNoCompression{0};

  const std::byte* block_;
  const std::byte* at_;
  const std::byte* const end_;
  std::size_t restarts_ = 0;  // entries of this block whose key is stored in full
  std::uint64_t base_ = 0;
  std::uint64_t last_ = 0;
  std::span<const std::byte> batch_;
};

// IndexBlock searches a table's index in place. It is not verified. Each entry is a restart point:
//   entry := 0x00 key-length:1 key block-position:varint64 block-size:varint64 ...
class IndexBlock {
 public:
  struct Entry {
    Offset last_offset;
    BlockHandle block{};
  };

  explicit IndexBlock(std::span<const std::byte> bytes);

  std::optional<Entry> At(std::size_t i) const;
  // The first block that ends at or after `offset`, or else the last.
  std::optional<std::size_t> Find(Offset offset) const;

 private:
  static constexpr std::size_t kWordBytes = sizeof(std::uint32_t);

  std::size_t WordAt(std::size_t at) const;

  const std::span<const std::byte> bytes_;
  std::size_t size_ = 0;
};

// The data blocks of `table` from one that begins at or before `offset`, or from the first. Nothing
// if the index is damaged or has another format.
//
// The index is searched in place, without verifying it: with small batches it has megabytes. What
// it says is compared with the data block, whose checksum the caller then verifies.
std::optional<std::span<const std::byte>> DataBlocksFrom(std::span<const std::byte> table,
                                                         const BlockHandle& index, Offset offset);

}  // namespace gneiss::engine::sst
