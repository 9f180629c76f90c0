// SPDX-License-Identifier: Apache-2.0
#include "engine/files/sst_format.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>
#include <vector>

#include "engine/rocks/rocksdb_crc32c.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine::sst {
namespace {

constexpr std::size_t kInternalKeyBytes = 16;
// Behind the user's key: sequence number 0 and the type of a value, as one little-endian number.
constexpr char kValueSuffix[] = "\x01\0\0\0\0\0\0\0";
constexpr std::size_t kSuffixBytes = 8;
constexpr std::size_t kFooterHandlesBytes = 40;
constexpr std::uint32_t kFormatVersion = 5;
constexpr std::uint64_t kMagic = 0x88e241b785f4cff7ull;
constexpr char kCrc32cChecksum = 1;
constexpr char kXxh3Checksum = 4;
constexpr std::uint32_t kIndexOfLastKeys = 0;
constexpr std::uint32_t kIndexWithFirstKey = 3;

// x86 and ARM are little-endian, as the format is.
template <class T>
void PutFixed(std::string& out, T value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

std::uint32_t ReadFixed32(std::string_view at) {
  std::uint32_t value = 0;
  std::memcpy(&value, at.data(), sizeof value);
  return value;
}

// Takes it off `rest`.
std::optional<std::uint64_t> TakeVarint64(std::string_view& rest) {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 63 && !rest.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(rest.front());
    rest.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

std::optional<std::uint32_t> TakeVarint32(std::string_view& rest) {
  const auto value = TakeVarint64(rest);
  if (!value || *value > std::numeric_limits<std::uint32_t>::max()) return std::nullopt;
  return static_cast<std::uint32_t>(*value);
}

void PutHandle(std::string& out, const BlockHandle& handle) {
  PutVarint(out, handle.at);
  PutVarint(out, handle.bytes);
}

std::string_view TextOf(const format::BatchKey& key) { return {key.data(), key.size()}; }

// Appends blocks behind the data.
class TableEndWriter {
 public:
  explicit TableEndWriter(std::uint64_t at) : at_(at) {}

  BlockHandle AddBlock(std::string_view contents) {
    const BlockHandle handle{at_ + text_.size(), contents.size()};
    const std::size_t begin = text_.size();
    text_.append(contents);
    text_.push_back('\0');  // not compressed
    PutFixed(text_, MaskedCrc(Crc32c(AsBytes(std::string_view(text_).substr(begin)))));
    return handle;
  }

  std::string Finish(const BlockHandle& meta_index, const BlockHandle& index) {
    std::string handles;
    PutHandle(handles, meta_index);
    PutHandle(handles, index);
    handles.resize(kFooterHandlesBytes, '\0');
    text_.push_back(kCrc32cChecksum);
    text_ += handles;
    PutFixed(text_, kFormatVersion);
    PutFixed(text_, kMagic);
    return std::move(text_);
  }

 private:
  const std::uint64_t at_;
  std::string text_;
};

// The last key of each block -> where it lies, and its first key.
std::string IndexOf(std::span<const DataBlock> blocks) {
  std::string index, restarts;
  for (const DataBlock& block : blocks) {
    PutFixed(restarts, static_cast<std::uint32_t>(index.size()));
    PutVarint(index, 0);
    PutVarint(index, block.last_key.size());
    index.append(TextOf(block.last_key));
    PutHandle(index, block.handle);
    if (!block.first_key) continue;
    PutVarint(index, kInternalKeyBytes);
    index.append(TextOf(*block.first_key));
    index.append(kValueSuffix, kSuffixBytes);
  }
  index += restarts;
  PutFixed(index, static_cast<std::uint32_t>(blocks.size()));
  return index;
}

enum class Restarts { kFirstOnly, kEach };

// Sorted pairs; each key is shortened by what it shares with the one before, except at a restart.
std::string PairsBlock(const std::map<std::string, std::string>& pairs, Restarts restarts) {
  std::string block, points;
  std::string_view last;
  std::uint32_t count = 0;
  for (const auto& [key, value] : pairs) {
    std::size_t shared = 0;
    if (count == 0 || restarts == Restarts::kEach) {
      PutFixed(points, static_cast<std::uint32_t>(block.size()));
      ++count;
    } else {
      shared = static_cast<std::size_t>(std::ranges::mismatch(last, key).in1 - last.begin());
    }
    PutVarint(block, shared);
    PutVarint(block, key.size() - shared);
    PutVarint(block, value.size());
    block.append(key, shared);
    block += value;
    last = key;
  }
  block += points;
  PutFixed(block, count);
  return block;
}

// The reverse, for a block within the bytes of a table from `end_at` on.
std::optional<Properties> ReadPairs(std::string_view end, std::uint64_t end_at, BlockHandle block) {
  constexpr std::size_t kWord = sizeof(std::uint32_t);
  if (block.at < end_at || block.at - end_at > end.size()) return std::nullopt;
  std::string_view rest = end.substr(block.at - end_at);
  if (block.bytes < kWord || block.bytes + kTrailerBytes > rest.size()) return std::nullopt;
  const std::uint32_t crc = MaskedCrc(Crc32c(AsBytes(rest.substr(0, block.bytes + 1))));
  const std::uint64_t restarts = ReadFixed32(rest.substr(block.bytes - kWord));
  if (crc != ReadFixed32(rest.substr(block.bytes + 1)) || restarts >= block.bytes / kWord)
    return std::nullopt;
  rest = rest.substr(0, block.bytes - (restarts + 1) * kWord);
  constexpr std::size_t kPairsMax = 1000, kKeyBytesMax = 1000;
  Properties pairs;
  for (std::string key; !rest.empty() && pairs.size() < kPairsMax;) {
    const auto shared = TakeVarint64(rest), own = TakeVarint64(rest), value = TakeVarint64(rest);
    if (!shared || !own || !value || *shared > key.size() || *shared + *own > kKeyBytesMax ||
        *own + *value > rest.size()) {
      return std::nullopt;
    }
    key.resize(*shared);
    key += rest.substr(0, *own);
    pairs[key] = rest.substr(*own, *value);
    rest.remove_prefix(*own + *value);
  }
  return pairs;
}

template <class T>
std::string Fixed(T value) {
  std::string text;
  PutFixed(text, value);
  return text;
}

std::string Varint(std::uint64_t value) {
  std::string text;
  PutVarint(text, value);
  return text;
}

std::map<std::string, std::string> PropertiesOf(std::span<const DataBlock> blocks,
                                                std::size_t index_bytes, const TableFacts& facts) {
  const std::uint64_t data_bytes =
      blocks.empty() ? 0 : blocks.back().handle.at + blocks.back().handle.bytes + kTrailerBytes;
  const bool has_first_keys = blocks.empty() || blocks.front().first_key;
  std::map<std::string, std::string> properties = facts.collected;
  properties.insert({
      {"rocksdb.block.based.table.index.type",
       Fixed(has_first_keys ? kIndexWithFirstKey : kIndexOfLastKeys)},
      {"rocksdb.block.based.table.prefix.filtering", "0"},
      {"rocksdb.block.based.table.whole.key.filtering", "1"},
      {"rocksdb.column.family.id", Varint(facts.family_id)},
      {"rocksdb.column.family.name", facts.family_name},
      {"rocksdb.comparator", "leveldb.BytewiseComparator"},
      {"rocksdb.compression", "NoCompression"},
      {"rocksdb.creating.db.identity", facts.database_id},
      {"rocksdb.creating.session.identity", facts.session_id},
      {"rocksdb.creation.time", Varint(facts.written_at)},
      {"rocksdb.data.size", Varint(data_bytes)},
      {"rocksdb.deleted.keys", Varint(0)},
      {"rocksdb.external_sst_file.global_seqno", Fixed(std::uint64_t{0})},
      {"rocksdb.external_sst_file.version", Fixed(std::uint32_t{2})},
      {"rocksdb.file.creation.time", Varint(facts.written_at)},
      {"rocksdb.filter.size", Varint(0)},
      {"rocksdb.fixed.key.length", Varint(0)},
      {"rocksdb.format.version", Varint(0)},
      {"rocksdb.index.key.is.user.key", Varint(1)},
      {"rocksdb.index.size", Varint(index_bytes + kTrailerBytes)},
      {"rocksdb.index.value.is.delta.encoded", Varint(1)},
      {"rocksdb.merge.operands", Varint(0)},
      {"rocksdb.merge.operator", "nullptr"},
      {"rocksdb.num.data.blocks", Varint(blocks.size())},
      {"rocksdb.num.entries", Varint(facts.entries)},
      {"rocksdb.num.filter_entries", Varint(0)},
      {"rocksdb.num.range-deletions", Varint(0)},
      {"rocksdb.oldest.key.time", Varint(0)},
      {"rocksdb.original.file.number", Varint(facts.file_number)},
      {"rocksdb.prefix.extractor.name", "nullptr"},
      {"rocksdb.raw.key.size", Varint(facts.entries * kInternalKeyBytes)},
      {"rocksdb.raw.value.size", Varint(facts.value_bytes)},
  });
  return properties;
}

}  // namespace

void PutVarint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

EntryHead::EntryHead(const format::BatchKey& key, std::size_t value_bytes) {
  char* at = bytes_.data();
  *at++ = 0;  // shares nothing with the key before
  *at++ = static_cast<char>(kInternalKeyBytes);
  for (; value_bytes >= 0x80; value_bytes >>= 7) *at++ = static_cast<char>(value_bytes | 0x80);
  *at++ = static_cast<char>(value_bytes);
  at = std::ranges::copy(key, at).out;
  at = std::copy_n(kValueSuffix, kSuffixBytes, at);
  size_ = static_cast<std::size_t>(at - bytes_.data());
}

void BlockEnd::AddEntry(std::uint32_t at) {
  PutFixed(restarts_, at);
  ++entries_;
}

std::string BlockEnd::Finish(std::uint32_t crc) {
  PutFixed(restarts_, entries_);
  restarts_.push_back('\0');  // not compressed
  PutFixed(restarts_, MaskedCrc(Crc32c(AsBytes(restarts_), crc)));
  entries_ = 0;
  return std::exchange(restarts_, {});
}

std::string TableEnd(std::span<const DataBlock> blocks, std::uint64_t end,
                     const TableFacts& facts) {
  TableEndWriter writer(end);
  const std::string index_text = IndexOf(blocks);
  const BlockHandle index = writer.AddBlock(index_text);
  const auto properties = PropertiesOf(blocks, index_text.size(), facts);
  std::string handle;
  PutHandle(handle, writer.AddBlock(PairsBlock(properties, Restarts::kFirstOnly)));
  const BlockHandle meta_index =
      writer.AddBlock(PairsBlock({{"rocksdb.properties", handle}}, Restarts::kEach));
  return writer.Finish(meta_index, index);
}

std::optional<Properties> ReadProperties(std::string_view end, std::uint64_t end_at) {
  if (end.size() < kFooterBytes) return std::nullopt;
  const auto footer = ReadFooter(end.substr(end.size() - kFooterBytes), end_at + end.size());
  auto meta_index = footer ? ReadPairs(end, end_at, footer->meta_index) : std::nullopt;
  if (!meta_index) return std::nullopt;
  std::string_view handle = (*meta_index)["rocksdb.properties"];
  const auto at = TakeVarint64(handle), bytes = TakeVarint64(handle);
  return at && bytes ? ReadPairs(end, end_at, {*at, *bytes}) : std::nullopt;
}

std::optional<Footer> ReadFooter(std::string_view text, std::uint64_t file_bytes) {
  if (text.size() != kFooterBytes) return std::nullopt;
  const bool has_checksums = text.front() == kCrc32cChecksum || text.front() == kXxh3Checksum;
  text.remove_prefix(1);
  const std::string_view stored = text;
  const auto take_handle = [&]() -> std::optional<BlockHandle> {
    const auto at = TakeVarint64(text), bytes = TakeVarint64(text);
    if (!at || !bytes || *at > file_bytes || *bytes > file_bytes - *at) return std::nullopt;
    return BlockHandle{.at = *at, .bytes = *bytes};
  };
  const auto meta_index = take_handle();
  const auto index = take_handle();
  if (!meta_index || !index) return std::nullopt;
  const std::string_view rest = text.substr(0, text.size() - sizeof kFormatVersion - sizeof kMagic);
  return Footer{.has_checksums = has_checksums,
                .rest_is_empty = std::ranges::all_of(rest, [](char byte) { return byte == 0; }),
                .is_canonical = TableEndWriter(0).Finish(*meta_index, *index).ends_with(stored),
                .meta_index = *meta_index,
                .index = *index};
}

// Damage to the version alone does not make one: it also has a second magic number.
std::optional<std::uint32_t> ExtendedFooterVersion(std::string_view text) {
  constexpr std::string_view kExtendedMagic("\x3e\x00\x7a\x00", 4);
  if (text.size() != kFooterBytes || !text.substr(1).starts_with(kExtendedMagic)) return {};
  std::uint32_t version = 0;
  std::uint64_t magic = 0;
  std::memcpy(&magic, &text[kFooterBytes - sizeof magic], sizeof magic);
  std::memcpy(&version, &text[kFooterBytes - sizeof magic - sizeof version], sizeof version);
  return magic == kMagic && version > kFormatVersion ? std::optional(version) : std::nullopt;
}

std::optional<std::uint64_t> PropertiesEndAt(const Footer& footer) {
  constexpr std::size_t kDistance = kPropertiesEnd.size() + sizeof(std::uint32_t);
  // The footer of format version 6 has an empty handle in this place.
  if (footer.meta_index.bytes == 0 || footer.meta_index.at < kDistance) return std::nullopt;
  return footer.meta_index.at - kDistance;
}

std::optional<ReadBlock> ReadDataBlock(std::string_view rest, Checksum checksum) {
  ReadBlock block;
  std::string_view at = rest;
  const auto position = [&] { return static_cast<std::uint32_t>(rest.size() - at.size()); };
  std::string restarts;
  // The restart points begin with a zero of four bytes, an entry with 0x00 0x10.
  while (at.size() >= 2 && at[0] == 0 && at[1] == static_cast<char>(kInternalKeyBytes)) {
    PutFixed(restarts, position());
    at.remove_prefix(2);
    const auto value_bytes = TakeVarint32(at);
    if (!value_bytes || at.size() < kInternalKeyBytes + std::size_t{*value_bytes}) return {};
    ReadBlock::Entry& entry = block.entries.emplace_back();
    std::ranges::copy(at.substr(0, entry.key.size()), entry.key.begin());
    at.remove_prefix(kInternalKeyBytes);
    entry.value_at = position();
    entry.value_bytes = *value_bytes;
    at.remove_prefix(*value_bytes);
  }
  if (block.entries.empty()) return {};
  PutFixed(restarts, static_cast<std::uint32_t>(block.entries.size()));
  if (at.size() < restarts.size() + kTrailerBytes || !at.starts_with(restarts)) return {};
  at.remove_prefix(restarts.size());
  block.bytes = position();
  if (at.front() != 0) return {};
  if (checksum == Checksum::kVerify &&
      MaskedCrc(Crc32c(AsBytes(rest.substr(0, block.bytes + 1)))) != ReadFixed32(at.substr(1))) {
    return {};
  }
  return block;
}

}  // namespace gneiss::engine::sst
