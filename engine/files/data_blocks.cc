// SPDX-License-Identifier: Apache-2.0
#include "engine/files/data_blocks.h"

namespace gneiss::engine::sst {

IndexBlock::IndexBlock(std::span<const std::byte> bytes) : bytes_(bytes) {
  const std::size_t words = bytes.size() / kWordBytes;
  const std::size_t count = words == 0 ? 0 : WordAt(bytes.size() - kWordBytes);
  size_ = count < words ? count : 0;
}

std::optional<IndexBlock::Entry> IndexBlock::At(std::size_t i) const {
  if (i >= size_) return std::nullopt;
  const std::size_t at = WordAt(bytes_.size() - (size_ + 1 - i) * kWordBytes);
  if (at + 2 > bytes_.size() || bytes_[at] != std::byte{0}) return std::nullopt;
  const auto key_bytes = std::to_integer<std::size_t>(bytes_[at + 1]);
  const std::span<const std::byte> rest = bytes_.subspan(at + 2);
  if (key_bytes < sizeof(std::int64_t) || key_bytes >= rest.size()) return std::nullopt;
  Entry entry{.last_offset = Offset(LoadBigEndian<std::int64_t>(rest.data()))};
  const std::byte* next = rest.data() + key_bytes;
  for (std::uint64_t* const number : {&entry.block.at, &entry.block.bytes}) {
    next = records::ReadRawVarint(next, rest.data() + rest.size(), records::kVarint64BytesMax,
                                  *number);
    if (next == nullptr) return std::nullopt;
  }
  return entry;
}

std::optional<std::size_t> IndexBlock::Find(Offset offset) const {
  if (size_ == 0) return std::nullopt;
  std::size_t low = 0;
  for (std::size_t high = size_ - 1; low < high;) {
    const std::size_t middle = (low + high) / 2;
    const auto entry = At(middle);
    if (!entry) return std::nullopt;
    if (entry->last_offset < offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

std::size_t IndexBlock::WordAt(std::size_t at) const {
  std::uint32_t word = 0;
  std::memcpy(&word, bytes_.data() + at, sizeof word);
  return word;
}

std::optional<std::span<const std::byte>> DataBlocksFrom(std::span<const std::byte> table,
                                                         const BlockHandle& index, Offset offset) {
  const std::span<const std::byte> data = table.first(index.at);
  const IndexBlock entries(table.subspan(index.at, index.bytes));
  const auto found = entries.Find(offset);
  if (!found) return std::nullopt;
  // If compaction has removed `offset`, only the block before proves that nothing is skipped.
  for (const std::size_t i : {*found, *found - 1}) {
    if (i == 0) return data;
    const auto entry = entries.At(i);
    if (!entry || entry->block.at >= data.size()) break;
    DataBlockReader reader(data.subspan(entry->block.at));
    if (reader.NextBatch() && reader.base_offset() <= offset) return data.subspan(entry->block.at);
  }
  return std::nullopt;
}

}  // namespace gneiss::engine::sst
