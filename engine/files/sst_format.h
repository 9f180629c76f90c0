// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "engine/format/format.h"

// RocksDB's block-based table, format version 5, as far as it is needed to write one piece by piece
// and to read an unfinished one back: uncompressed blocks with CRC-32C, one restart point per
// entry. Every entry has sequence number 0, as in a file that RocksDB takes over. Pure: bytes only.
//
//   table  := block* index properties meta-index footer
//   block  := entry* restart:fixed32* count:fixed32 trailer
//   entry  := 0x00 0x10 value-length:varint32 key:8 0x01 0x00*7 value
//   trailer:= compression:1 (0) masked-crc:fixed32
namespace gneiss::engine::sst {

inline constexpr std::size_t kTrailerBytes = 5;
inline constexpr std::size_t kFooterBytes = 53;

// Where a block lies; `bytes` without its trailer.
struct BlockHandle {
  std::uint64_t at = 0;
  std::uint64_t bytes = 0;
};

// What stands before a value.
class EntryHead {
 public:
  EntryHead(const format::BatchKey& key, std::size_t value_bytes);
  std::string_view text() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 2 + 5 + 16> bytes_;
  std::size_t size_;
};

// What stands behind the last value of a block: the restart points and the trailer.
class BlockEnd {
 public:
  // REQUIRES: the first entry begins at 0.
  void AddEntry(std::uint32_t at);
  // `crc`: of the entries so far, not masked.
  std::string Finish(std::uint32_t crc);

 private:
  std::string restarts_;
  std::uint32_t entries_ = 0;
};

// One data block for the index.
struct DataBlock {
  BlockHandle handle;
  // All blocks of a table have one, or none: then who comes to a block reads it at once.
  std::optional<format::BatchKey> first_key{};
  format::BatchKey last_key{};
};

struct TableFacts {
  std::uint32_t family_id = 0;
  std::string family_name{};
  std::string database_id{};                       // of the writer, as its session: RocksDB makes
  std::string session_id{};                        // names of files unique by them
  std::uint64_t file_number = 0;                   // unique in the session
  std::uint64_t entries = 0;                       //
  std::uint64_t value_bytes = 0;                   //
  std::uint64_t written_at = 0;                    // in seconds
  std::map<std::string, std::string> collected{};  // by the family's own properties collector
};

// Everything behind the data blocks. `end`: where the last of them ends, with its trailer.
std::string TableEnd(std::span<const DataBlock> blocks, std::uint64_t end, const TableFacts& facts);

// What the last kFooterBytes of a table say. No checksum covers them, and RocksDB believes what
// they say of sizes: nothing when that cannot be true. Whether it is a footer at all RocksDB finds
// out.
struct Footer {
  bool has_checksums = false;  // as all tables of ours
  // As it is behind the two places. Other bytes there are the only sign of damage that has spared
  // them.
  bool rest_is_empty = false;
  bool is_canonical = false;  // byte for byte what we or RocksDB write for these two places
  BlockHandle meta_index;
  BlockHandle index;  // behind the data blocks
};
std::optional<Footer> ReadFooter(std::string_view text, std::uint64_t file_bytes);
// The format version, if `text` is a footer of version 6 or later.
std::optional<std::uint32_t> ExtendedFooterVersion(std::string_view text);

// A properties block ends with one restart point at 0, its count and "not compressed". RocksDB
// parses that before it verifies the checksum, and fails an assertion on some other values.
inline constexpr std::string_view kPropertiesEnd{"\0\0\0\0\1\0\0\0\0", 9};
// Where that is in the table: the properties come last before the metaindex block.
std::optional<std::uint64_t> PropertiesEndAt(const Footer& footer);

// The properties of a table that TableEnd has written, from its bytes from `end_at` on. Nothing if
// they are damaged.
using Properties = std::map<std::string, std::string>;
std::optional<Properties> ReadProperties(std::string_view end, std::uint64_t end_at);

// One data block of an unfinished table, read back.
struct ReadBlock {
  struct Entry {
    format::BatchKey key{};
    std::uint32_t value_at = 0;  // in the block
    std::uint32_t value_bytes = 0;
  };
  std::vector<Entry> entries;
  std::size_t bytes = 0;  // without the trailer
};
enum class Checksum { kVerify, kTrust };
// Nothing when `rest` does not begin with a whole data block: there the table was cut off, or the
// index begins.
std::optional<ReadBlock> ReadDataBlock(std::string_view rest, Checksum checksum);

// Appends a varint of RocksDB's, which has no zigzag.
void PutVarint(std::string& out, std::uint64_t value);

}  // namespace gneiss::engine::sst
