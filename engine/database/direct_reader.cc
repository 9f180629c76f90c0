// SPDX-License-Identifier: Apache-2.0
#include "engine/database/direct_reader.h"

#include <algorithm>
#include <utility>

#include "engine/database/batch_cursor.h"
#include "engine/files/compressed_blocks.h"
#include "engine/files/data_blocks.h"
#include "engine/files/table_mappings.h"
#include "protocol/base/disk_wait.h"
#include "protocol/base/page_tables.h"
#include "protocol/base/pages.h"

namespace gneiss::engine {
namespace {

// One read. A log is its SSTs, then its memtables, then its segments; each step continues where the
// one before has ended, and returns false to give the read up.
class DirectRead {
 public:
  DirectRead(const std::shared_ptr<const Family>& family, Offset from, const ReadLimits& limits,
             bool uses_index)
      : family_(family), limits_(limits), uses_index_(uses_index), next_(from) {}

  // After Run has given up: a table's blocks could not be walked in place.
  bool may_be_compressed() const { return may_be_compressed_; }

  std::optional<ReadView> Run() {
    // Listed first: a segment that RocksDB ingests meanwhile is in both places, never in none.
    const auto segments = family_->segments().segments();
    const Offset rocks_end = segments != nullptr ? segments->front()->begin() : limits_.upper_bound;
    if (limits_.tier == ReadTier::kAll && WantsBelow(rocks_end) && !ReadTables()) return {};
    if (WantsBelow(rocks_end) && !ReadMemtables(rocks_end)) return {};
    if (segments != nullptr) {
      for (const auto& segment : *segments) {
        if (!ReadSegment(*segment)) return {};
      }
    }
    NoteMappedRead(view_.bytes);
    return std::move(view_);
  }

 private:
  bool WantsBelow(Offset end) const { return !is_done_ && next_ < end; }

  bool MustTakeBatch() const { return limits_.at_least_one_batch && view_.batches.empty(); }
  bool Fits(std::size_t bytes) const {
    return view_.bytes + bytes <= limits_.bytes_max || MustTakeBatch();
  }

  [[gnu::always_inline]] void Offer(Offset base_offset, Offset last_offset,
                                    std::span<const std::byte> batch) {
    if (is_done_ || last_offset < next_) return;
    is_done_ = base_offset >= limits_.upper_bound || !Fits(batch.size());
    if (is_done_) return;
    view_.batches.Add(batch);
    view_.bytes += batch.size();
    next_ = last_offset + 1;
    is_done_ = next_ >= limits_.upper_bound || view_.bytes >= limits_.bytes_max;
  }

  // `end`: the offset behind the last batch of `blocks`. An offset that is missing from
  // `contiguous_from` on means that a block of another file is in its place.
  bool ReadBlocks(const std::shared_ptr<const FileMapping>& file, std::span<const std::byte> blocks,
                  Offset contiguous_from, Offset end) {
    view_.batches.BeginRun(file, BatchList::Storage::kMapped);
    return WalkBlocks(blocks, contiguous_from, end) && !file->lost();
  }

  bool WalkBlocks(std::span<const std::byte> blocks, Offset contiguous_from, Offset end) {
    const std::size_t batches_max = limits_.memory_max / sizeof(Fragment::Slice);
    sst::DataBlockReader reader(blocks);
    while (WantsBelow(end)) {
      if (!reader.NextBatch()) return false;
      if (reader.base_offset() > std::max(next_, contiguous_from)) return false;
      // A block of which nothing is returned need not be read, and may be large.
      is_done_ = reader.last_offset() >= next_ &&
                 (!Fits(reader.batch().size()) || view_.batches.size() > batches_max);
      if (is_done_) break;
      if (view_.batches.empty()) {
        view_.batches.reserve(std::min(
            batches_max, std::min(limits_.bytes_max, blocks.size()) / reader.batch().size()));
      }
      do {
        Offer(reader.base_offset(), reader.last_offset(), reader.batch());
      } while (reader.NextBatch());
      if (!reader.FinishBlock()) return false;
      progress_.Update(view_.bytes);
    }
    return true;
  }

  // Only the index tells where a compressed block ends. It is not verified, so the first block must
  // begin the file or not be after next_, and the others must follow it without a gap.
  bool ReadByIndex(const TableMappings::Table& table, Offset end) {
    const sst::IndexBlock index(table.mapping->Slice(table.index.at, table.index.bytes));
    const auto found = index.Find(next_);
    if (!found) return false;
    std::optional<std::uint64_t> position;
    for (std::size_t i = *found; WantsBelow(end);) {
      is_done_ =
          !MustTakeBatch() && (!sst::HasMemoryForBlocks() || view_.bytes > limits_.memory_max);
      if (is_done_) break;
      const auto entry = index.At(i);
      if (!entry || (position && entry->block.at != *position)) return false;
      const auto block = sst::LoadBlock(table.mapping, entry->block);
      if (!block) return false;
      sst::DataBlockReader reader(block->view());
      if (!reader.NextBatch()) return false;
      if (!position && entry->block.at != 0 && reader.base_offset() > next_) {
        --i;  // compaction may have removed next_
        continue;
      }
      view_.batches.BeginRun(
          block->owner(),
          block->owner() == table.mapping ? BatchList::Storage::kMapped : BatchList::Storage::kHeap,
          block->size());
      do {
        Offer(reader.base_offset(), reader.last_offset(), reader.batch());
      } while (!is_done_ && reader.NextBatch());
      if (!is_done_ && !reader.is_at_restarts()) return false;
      position = entry->block.at + entry->block.bytes + sst::kTrailerBytes;
      ++i;
      progress_.Update(view_.bytes);
    }
    return !table.mapping->lost();
  }

  bool ReadTables() {
    const auto tables = family_->tables().Current(family_->db(), family_->handle());
    if (tables == nullptr) return false;
    auto listed = std::ranges::lower_bound(*tables, next_, {}, &TableList::Table::last_key);
    for (; listed != tables->end() && !is_done_; ++listed) {
      const auto table = TableMappings::OfProcess().Get(
          family_->file_system(), family_->db().GetName(), listed->number, *listed->hint);
      if (!table || table->mapping->size() != listed->bytes) return false;
      if (uses_index_) {
        if (!ReadByIndex(*table, listed->last_key + 1)) return false;
        continue;
      }
      const auto bytes = table->mapping->Slice(0, table->mapping->size());
      const auto blocks = next_ <= listed->first_key
                              ? bytes.first(table->index.at)
                              : sst::DataBlocksFrom(bytes, table->index, next_);
      may_be_compressed_ =
          !blocks || !ReadBlocks(table->mapping, *blocks, listed->last_key, listed->last_key + 1);
      if (may_be_compressed_) return false;
    }
    return true;
  }

  // Memtables hold the newest of RocksDB's batches: if they have the next one, they have the rest.
  bool ReadMemtables(Offset end) {
    const auto cursor = BatchCursor::Open(family_, ReadTier::kMemory, Pinning::kKeep);
    const auto is_in_memtable = [&] { return cursor->valid() && !cursor->is_in_segment(); };
    if (!cursor->Seek(next_) || !is_in_memtable() || cursor->base_offset() > next_) return false;
    view_.batches.BeginRun(cursor, BatchList::Storage::kMemtable);
    do {
      Offer(cursor->base_offset(), cursor->last_offset(), cursor->bytes());
      is_done_ = is_done_ || view_.bytes > limits_.memory_max;
      if (!WantsBelow(end)) break;
      if (!cursor->Next()) return false;
    } while (is_in_memtable());
    return true;
  }

  bool ReadSegment(const Segment& segment) {
    while (!is_done_ && next_ < segment.end()) {
      const auto blocks = segment.BlocksFrom(next_, limits_.bytes_max - view_.bytes);
      if (!blocks) return false;
      if (limits_.tier == ReadTier::kMemory && !blocks->are_fresh && !IsResident(blocks->bytes))
        return false;
      if (blocks->tail == nullptr) {
        if (!ReadBlocks(blocks->mapping, blocks->bytes, segment.begin(), blocks->end)) return false;
        continue;
      }
      view_.batches.BeginRun(blocks->tail, BatchList::Storage::kHeap);
      if (!WalkBlocks(blocks->bytes, segment.begin(), blocks->end)) return false;
    }
    return true;
  }

  const std::shared_ptr<const Family>& family_;
  const ReadLimits limits_;
  const bool uses_index_;
  ReadView view_;
  ReadProgress progress_;
  Offset next_;
  bool is_done_ = false;
  bool may_be_compressed_ = false;
};

}  // namespace

std::optional<ReadView> ReadDirectly(const std::shared_ptr<const Family>& family, Offset from,
                                     const ReadLimits& limits) {
  DirectRead in_place(family, from, limits, /*uses_index=*/false);
  if (auto view = in_place.Run(); !in_place.may_be_compressed()) return view;
  return DirectRead(family, from, limits, /*uses_index=*/true).Run();
}

}  // namespace gneiss::engine
