// SPDX-License-Identifier: Apache-2.0
#include "engine/files/data_blocks.h"

namespace gneiss::engine::sst {
namespace {

// An index block in which each entry is a restart point:
//   entry := 0x00 key-length:1 key block-position:varint64 ...
class IndexBlock {
 public:
  struct Entry {
    Offset last_offset;
    std::uint64_t block_at = 0;
  };

  explicit IndexBlock(std::span<const std::byte> bytes) : bytes_(bytes) {
    const std::size_t words = bytes.size() / kWordBytes;
    const std::size_t count = words == 0 ? 0 : WordAt(bytes.size() - kWordBytes);
    size_ = count < words ? count : 0;
  }

  std::size_t size() const { return size_; }

  // REQUIRES: i < size().
  std::optional<Entry> At(std::size_t i) const {
    const std::size_t at = WordAt(bytes_.size() - (size_ + 1 - i) * kWordBytes);
    if (at + 2 > bytes_.size() || bytes_[at] != std::byte{0}) return std::nullopt;
    const auto key_bytes = std::to_integer<std::size_t>(bytes_[at + 1]);
    const std::span<const std::byte> rest = bytes_.subspan(at + 2);
    if (key_bytes < sizeof(std::int64_t) || key_bytes >= rest.size()) return std::nullopt;
    Entry entry{.last_offset = Offset(LoadBigEndian<std::int64_t>(rest.data()))};
    const std::byte* const end =
        records::ReadRawVarint(rest.data() + key_bytes, rest.data() + rest.size(),
                               records::kVarint64BytesMax, entry.block_at);
    return end == nullptr ? std::nullopt : std::optional(entry);
  }

 private:
  static constexpr std::size_t kWordBytes = sizeof(std::uint32_t);

  std::size_t WordAt(std::size_t at) const {
    std::uint32_t word = 0;
    std::memcpy(&word, bytes_.data() + at, sizeof word);
    return word;
  }

  const std::span<const std::byte> bytes_;
  std::size_t size_ = 0;
};

}  // namespace

std::optional<std::span<const std::byte>> DataBlocksFrom(std::span<const std::byte> table,
                                                         const BlockHandle& index, Offset offset) {
  const std::span<const std::byte> data = table.first(index.at);
  const IndexBlock entries(table.subspan(index.at, index.bytes));
  if (entries.size() == 0) return std::nullopt;
  std::size_t low = 0;
  for (std::size_t high = entries.size() - 1; low < high;) {
    const std::size_t middle = (low + high) / 2;
    const auto entry = entries.At(middle);
    if (!entry) return std::nullopt;
    if (entry->last_offset < offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  // If compaction has removed `offset`, only the block before proves that nothing is skipped.
  for (const std::size_t i : {low, low - 1}) {
    if (i == 0) return data;
    const auto entry = entries.At(i);
    if (!entry || entry->block_at >= data.size()) break;
    DataBlockReader reader(data.subspan(entry->block_at));
    if (reader.NextBatch() && reader.base_offset() <= offset) return data.subspan(entry->block_at);
  }
  return std::nullopt;
}

}  // namespace gneiss::engine::sst
