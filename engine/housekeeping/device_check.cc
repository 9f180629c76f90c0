// SPDX-License-Identifier: Apache-2.0
#include "engine/housekeeping/device_check.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "engine/files/data_blocks.h"
#include "engine/files/numbered_files.h"
#include "engine/files/unreadable_table.h"
#include "engine/housekeeping/file_check.h"

namespace gneiss::engine {
namespace {

// Also while they overlap.
std::shared_ptr<const TableList::Tables> AllTablesOf(const Family& family) {
  if (auto cached = family.tables().Current(family.db(), family.handle())) return cached;
  rocksdb::ColumnFamilyMetaData listing;
  family.db().GetColumnFamilyMetaData(family.handle(), &listing);
  auto tables = std::make_shared<TableList::Tables>();
  for (const rocksdb::LevelMetaData& level : listing.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const Result<Offset> first = format::DecodeBatchKey(file.smallestkey);
      const Result<Offset> last = format::DecodeBatchKey(file.largestkey);
      if (first && last) tables->push_back({*first, *last, file.file_number, file.size});
    }
  }
  return tables;
}

bool HasSegment(const Family& family, const Segment& segment) {
  const auto all = family.segments().segments();
  return all != nullptr &&
         std::ranges::any_of(*all, [&](const auto& one) { return one.get() == &segment; });
}

bool HasValidTrailer(std::span<const std::byte> block) {
  std::uint32_t checksum = 0;
  const auto covered = block.first(block.size() - sizeof checksum);
  std::memcpy(&checksum, covered.data() + covered.size(), sizeof checksum);
  return MaskedCrc(Crc32c(covered)) == checksum;
}

// Moves `next` past the intact blocks at the start of a part of a segment.
void SkipIntactBlocks(std::span<const std::byte> blocks, Offset& next) {
  sst::DataBlockReader reader(blocks);
  while (reader.NextBatch() && reader.base_offset() <= next) {
    Offset last = reader.last_offset();
    while (reader.NextBatch()) last = reader.last_offset();
    if (!reader.FinishBlock() || last < next) return;
    next = last + 1;
  }
}

// False at the first block that is damaged or has another format; `reached` is then in or before
// it. The cached index locates the blocks, and is itself verified with the last of them.
Result<bool> HasIntactBlocks(const DeviceCheck& check, const std::string& path, Offset& reached) {
  DeviceFile file(path);
  if (!file.opened() && file.opened().error().code == Errc::kWouldBlock)
    return std::unexpected(file.opened().error());
  const auto mapping = FileMapping::OpenWhole(path);
  const auto footer = FooterOf(path);
  if (!mapping || !footer || footer->index.at + footer->index.bytes > (*mapping)->size())
    return false;
  const sst::IndexBlock index((*mapping)->Slice(footer->index.at, footer->index.bytes));
  const auto first = index.Find(check.from), last = index.Find(check.to - 1);
  const auto last_entry = last ? index.At(*last) : std::nullopt;
  if (!first || !last_entry) return false;
  const std::uint64_t end = std::min(
      footer->index.at, last_entry->block.at + last_entry->block.bytes + sst::kTrailerBytes);
  std::span<const std::byte> unchecked;  // blocks follow each other without padding
  for (std::size_t i = *first; i <= *last; ++i) {
    const auto entry = index.At(i);
    if (!entry || std::max(entry->block.at, entry->block.bytes) > end) return false;
    reached = entry->last_offset;
    const std::size_t bytes = entry->block.bytes + sst::kTrailerBytes;
    if (unchecked.size() < bytes) {
      const auto read =
          file.Read(entry->block.at,
                    std::max(bytes, std::min(DeviceFile::kReadBytes, end - entry->block.at)));
      if (!read) return false;
      unchecked = *read;
      GNEISS_RETURN_IF_ERROR(check.pace(unchecked.size()));
    }
    if (!HasValidTrailer(unchecked.first(bytes))) return false;
    unchecked = unchecked.subspan(bytes);
  }
  return index.At(*last + 1) || (file.CompareWithCache(end) && IsReadableTable(path));
}

}  // namespace

// Segments first: one that RocksDB ingests meanwhile is then among the SSTs.
Status DeviceCheck::Run() const {
  if (from >= to) return {};
  std::vector<std::weak_ptr<Segment>> segments;  // a slow check must not keep deleted files
  if (const auto all = family.segments().segments()) segments.assign(all->begin(), all->end());
  for (const auto& one : segments) {
    const auto segment = one.lock();
    if (segment == nullptr) continue;
    if (idle_min.count() == 0) GNEISS_RETURN_IF_ERROR(segment->WriteTail());
    GNEISS_RETURN_IF_ERROR(RunOn(*segment));
  }
  const auto tables = AllTablesOf(family);
  for (const TableList::Table& table : *tables) {
    if (table.last_key >= from && table.first_key < to) GNEISS_RETURN_IF_ERROR(RunOn(table));
  }
  return {};
}

Status DeviceCheck::RunOn(const Segment& segment) const {
  const auto directory = std::filesystem::path(family.db().GetName()) / format::kSegmentsDirectory;
  const Offset end = std::min(to, segment.end());
  std::size_t bytes_max = DeviceFile::kReadBytes;
  for (Offset next = std::max(from, segment.begin()); next < end;) {
    if (idle_min.count() > 0 && segment.IsActiveSince(Clock::System().Now() - idle_min)) return {};
    const std::string name = segment.file().Name();
    DeviceFile file(directory / name);
    if (name != segment.file().Name()) continue;  // it was sealed
    const auto batch = segment.Find(next);
    if (!file.opened() || !batch) return {};   // Store::FindDamage reports a missing one
    if ((*batch)->tail != nullptr) return {};  // the device does not have it yet
    const Offset begin = next;
    std::size_t bytes = (*batch)->bytes;
    if (const auto blocks = segment.BlocksFrom(next, bytes_max)) {
      bytes = blocks->bytes.size();
      const auto at = blocks->bytes.data() - blocks->mapping->Slice(0, 0).data();
      const auto read = file.Read(static_cast<std::uint64_t>(at), bytes);
      if (!read && read.error().code == Errc::kWouldBlock) return std::unexpected(read.error());
      if (!read && std::exchange(bytes_max, 0) != 0)
        continue;  // finds the block with the bad sector
      if (read) SkipIntactBlocks(*read, next);
    } else if (segment.Load(**batch)) {  // its mapping has lost pages before
      const auto read = file.Read((*batch)->at, bytes);
      if (read && AsText(*read) == AsText((*batch)->contents())) next = (*batch)->last_offset + 1;
    }
    if (!HasSegment(family, segment)) return {};
    if (next == begin) {
      GNEISS_RETURN_IF_ERROR(
          on_damage(next, {Errc::kCorrupt, "the segment " + name + " is damaged on the device"}));
      next = (*batch)->last_offset + 1;
    }
    GNEISS_RETURN_IF_ERROR(pace(bytes));
  }
  return {};
}

Status DeviceCheck::RunOn(const TableList::Table& table) const {
  const std::string path = TablePath(family.db().GetName(), table.number);
  Offset reached = table.first_key;
  GNEISS_ASSIGN_OR_RETURN(const bool is_intact, HasIntactBlocks(*this, path, reached));
  std::error_code error;
  const bool has_other_size = std::filesystem::file_size(path, error) != table.bytes && !error;
  // RocksDB decides, because `ldb compact` may have written the file with other options.
  const LogFile file{.name = std::filesystem::path(path).filename(),
                     .min_offset = table.first_key,
                     .max_offset = table.last_key};
  if (!has_other_size && (is_intact || FindDamaged(family, {&file, 1}, FileCheck::kWhole).empty()))
    return {};
  return on_damage(std::clamp(reached, std::max(from, table.first_key), table.last_key),
                   {Errc::kCorrupt, path + " is damaged on the device"});
}

}  // namespace gneiss::engine
