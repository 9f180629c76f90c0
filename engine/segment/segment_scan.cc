// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment_scan.h"

#include <algorithm>
#include <optional>
#include <string>
#include <system_error>

#include "engine/base/rocks_status.h"
#include "engine/files/data_blocks.h"
#include "engine/files/list_directory.h"
#include "engine/files/sst_format.h"
#include "engine/format/format.h"
#include "engine/segment/segment.h"
#include "protocol/base/pages.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

// How the first entry of a block begins, and what stands between its key and its value.
constexpr std::string_view kEntryBegin("\0\x10", 2);
constexpr std::string_view kKeyEnd("\x01\0\0\0\0\0\0\0", 8);
constexpr std::size_t kLengthBytesMax = 5;

struct Block {
  std::vector<SegmentBatch> batches;
  std::size_t bytes = 0;  // with the trailer
};

// Nothing where no whole block of batches from `next` on begins.
std::optional<Block> BlockAt(std::string_view rest, Offset next) {
  const auto read = sst::ReadDataBlock(rest, sst::Checksum::kVerify);
  if (!read) return std::nullopt;
  Block block;
  block.bytes = read->bytes + sst::kTrailerBytes;
  for (const auto& entry : read->entries) {
    const std::string_view bytes = rest.substr(entry.value_at, entry.value_bytes);
    const auto header = records::BatchHeader::Parse(AsBytes(bytes));
    const auto last = format::DecodeBatchKey({entry.key.data(), entry.key.size()});
    if (!header || !last || header->last_offset() != *last || header->base_offset < next) {
      return std::nullopt;
    }
    next = *last + 1;
    block.batches.push_back({header->base_offset, *last, bytes});
  }
  return block;
}

bool BeginsWithEntry(std::string_view text) {
  for (std::size_t length_bytes = 1; length_bytes <= kLengthBytesMax; ++length_bytes) {
    const std::size_t key_end = kEntryBegin.size() + length_bytes + sizeof(format::BatchKey);
    if (text.size() > key_end && text.substr(key_end).starts_with(kKeyEnd)) return true;
  }
  return false;
}

std::optional<std::size_t> FindBlock(std::string_view file, std::size_t from, Offset next) {
  for (std::size_t at = file.find(kEntryBegin, from); at != file.npos;
       at = file.find(kEntryBegin, at + 1)) {
    if (BeginsWithEntry(file.substr(at)) && BlockAt(file.substr(at), next)) return at;
  }
  return std::nullopt;
}

// The size of the intact blocks at the start of `text` whose offsets follow on from `next`.
std::size_t ConsecutiveBytes(std::string_view text, Offset next) {
  std::size_t bytes = 0;
  while (const std::optional<Block> block = BlockAt(text.substr(bytes), next)) {
    if (block->batches.front().base_offset != next) break;
    next = block->batches.back().last_offset + 1;
    bytes += block->bytes;
  }
  return bytes;
}

}  // namespace

Result<SegmentScan> ScanSegment(const std::filesystem::path& path, const SegmentFile& file,
                                const std::function<Status(SegmentBlock)>& take) {
  GNEISS_ASSIGN_OR_RETURN(const auto mapping, FileMapping::OpenWhole(path));
  return ScanMapped(*mapping, file, take);
}

Result<SegmentScan> ScanMapped(const FileMapping& mapping, const SegmentFile& file,
                               const std::function<Status(SegmentBlock)>& take) {
  // What the disk cannot read is zeros here.
  const std::string_view all = AsText(mapping.Slice(0, mapping.size()));
  SegmentScan scan{.damage = {}, .end = file.begin};
  for (std::size_t at = 0; at < all.size();) {
    const std::optional<Block> block = BlockAt(all.substr(at), scan.end);
    if (!block) {
      const auto next = FindBlock(all, at + 1, scan.end);
      // A crash does not leave an intact block with the wrong offsets.
      if (!next && (mapping.lost() || sst::ReadDataBlock(all.substr(at), sst::Checksum::kVerify))) {
        scan.damage.push_back({.offset = at, .bytes = all.size() - at});
      }
      if (!next) break;
      scan.damage.push_back({.offset = at, .bytes = *next - at});
      at = *next;
      continue;
    }
    // A segment has no gaps but those that damage leaves, so these blocks belong elsewhere.
    const Offset base_offset = block->batches.front().base_offset;
    const bool follows_damage =
        !scan.damage.empty() && scan.damage.back().offset + scan.damage.back().bytes == at;
    if (base_offset != scan.end && !follows_damage && file != SegmentFile()) {
      scan.damage.push_back({.offset = at, .bytes = ConsecutiveBytes(all.substr(at), base_offset)});
      at += scan.damage.back().bytes;
      continue;
    }
    GNEISS_RETURN_IF_ERROR(take(block->batches));
    scan.end = block->batches.back().last_offset + 1;
    at += block->bytes;
  }
  return scan;
}

Result<Offset> ScanJournaledTail(std::string_view blocks, Offset end,
                                 const std::function<Status(SegmentBlock)>& take) {
  while (const std::optional<Block> block = BlockAt(blocks, Offset(0))) {
    blocks.remove_prefix(block->bytes);
    if (block->batches.front().base_offset != end) continue;
    GNEISS_RETURN_IF_ERROR(take(block->batches));
    end = block->batches.back().last_offset + 1;
  }
  return end;
}

bool IsCompleteSegment(const std::filesystem::path& path, const SegmentFile& file) {
  const auto mapping = FileMapping::OpenWhole(path);
  if (!mapping) return false;
  std::span<const std::byte> blocks = (*mapping)->Slice(0, (*mapping)->size());
  if (file.sealed) {
    if (blocks.size() < sst::kFooterBytes) return false;
    const auto footer = sst::ReadFooter(AsText(blocks.last(sst::kFooterBytes)), blocks.size());
    if (!footer) return false;
    blocks = blocks.first(footer->index.at);
  }
  blocks = blocks.subspan(
      std::min<std::size_t>(blocks.size(), Segment::IndexedBytes(path, **mapping, file.begin)));
  ReadExactly(blocks);
  for (sst::DataBlockReader reader(blocks); reader.left() > 0;) {
    while (reader.NextBatch()) {
    }
    if (!reader.FinishBlock()) return false;
  }
  return true;
}

bool HasBlock(std::string_view text, Offset next) {
  return !text.empty() && FindBlock(text, 0, next).has_value();
}

Result<std::vector<SegmentFile>> ListSegments(const std::filesystem::path& store) {
  // Most stores have no such directory.
  GNEISS_ASSIGN_OR_RETURN(const auto paths,
                          EmptyIfMissing(ListDirectory(store / format::kSegmentsDirectory)));
  std::vector<SegmentFile> files;
  for (const std::filesystem::path& path : paths) {
    if (const auto file = SegmentFile::Parse(path.filename().string())) files.push_back(*file);
  }
  std::ranges::sort(files);
  return files;
}

}  // namespace gneiss::engine
