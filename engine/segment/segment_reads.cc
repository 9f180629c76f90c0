// SPDX-License-Identifier: Apache-2.0
// The methods of Segment that read what is published.
#include <algorithm>
#include <bit>

#include "engine/files/sst_format.h"
#include "engine/segment/segment.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {
namespace {

// A mapping reaches beyond the file, to be renewed seldom. That costs address space only, but the
// kernel's tables for it take the less the nearer small ones lie to each other.
constexpr std::size_t kMappedMin = std::size_t{64} << 10;
constexpr std::size_t kMappedMax = std::size_t{256} << 20;

std::size_t MappedBytes(std::size_t end) {
  return std::max(std::clamp(std::bit_ceil(4 * end), kMappedMin, kMappedMax), std::bit_ceil(end));
}

// An unreadable page after the block is no error of the block.
Status LoadAhead(const FileMapping& file, std::size_t at, std::size_t bytes, std::size_t end,
                 std::size_t& loaded_until) {
  constexpr std::size_t kAheadBytes = std::size_t{64} << 10;
  if (at + bytes <= loaded_until) return {};
  const std::size_t ahead = loaded_until > 0 ? std::min(kAheadBytes, end - at) : 0;
  if (ahead > bytes && file.Load(at, ahead)) {
    loaded_until = at + ahead;
    return {};
  }
  GNEISS_RETURN_IF_ERROR(file.Load(at, bytes));
  loaded_until = at + bytes;
  return {};
}

}  // namespace

SegmentFile Segment::file() const {
  const MutexLock renamed(name_mutex_);
  MutexLock lock(mutex_);
  return file_;
}

Offset Segment::EndLocked() const {
  return contents_.entries.empty() ? begin_ : contents_.entries.back().last_offset + 1;
}

Offset Segment::end() const {
  MutexLock lock(mutex_);
  return EndLocked();
}

std::uint64_t Segment::file_bytes() const {
  MutexLock lock(mutex_);
  return contents_.end;
}

bool Segment::IsFileTruncated() const {
  const SegmentFile named = file();
  std::uint64_t written = 0;
  {
    const MutexLock lock(mutex_);
    written = in_file_;
  }
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(directory_->PathOf(named), error);
  if (!error) return size < written;
  return error == std::errc::no_such_file_or_directory && file().sealed == named.sealed;
}

Status Segment::CheckCanBeIngested() const {
  bool is_intact = !IsFileTruncated();
  for (const std::size_t index : {std::size_t{0}, batches() - 1}) {
    if (!is_intact) break;
    GNEISS_ASSIGN_OR_RETURN(const auto batch, At(index));
    is_intact = !batch || Load(*batch);
  }
  was_refused_ = !is_intact;
  if (is_intact) return {};
  return Fail(Errc::kCorrupt, directory_->PathOf(file()).string() + " is damaged");
}

bool Segment::IsUnusable() const {
  return was_refused_ ? !CheckCanBeIngested() : IsFileTruncated();
}

std::size_t Segment::batches() const {
  MutexLock lock(mutex_);
  return contents_.entries.size();
}

BatchProperties Segment::properties() const {
  MutexLock lock(mutex_);
  return contents_.properties.properties();
}

std::vector<format::TimeMark> Segment::time_marks() const {
  MutexLock lock(mutex_);
  return contents_.properties.marks();
}

Result<std::optional<Segment::StoredBatch>> Segment::Find(Offset offset) const {
  MutexLock lock(mutex_);
  const auto at = std::ranges::lower_bound(contents_.entries, offset, {}, &Entry::last_offset);
  if (at == contents_.entries.end()) return std::nullopt;
  return BatchAt(static_cast<std::size_t>(at - contents_.entries.begin()));
}

Result<std::optional<Segment::StoredBatch>> Segment::At(std::size_t index) const {
  MutexLock lock(mutex_);
  if (index >= contents_.entries.size()) return std::nullopt;
  return BatchAt(index);
}

Status Segment::Map() const {
  has_lost_pages_ |= mapping_ != nullptr && mapping_->lost();
  if (mapping_ != nullptr && mapping_->size() >= contents_.end && !mapping_->lost()) return {};
  GNEISS_ASSIGN_OR_RETURN(mapping_,
                          FileMapping::Open(directory_->PathOf(file_), MappedBytes(contents_.end)));
  return {};
}

Result<Segment::StoredBatch> Segment::BatchAt(std::size_t index) const {
  const Entry& entry = contents_.entries[index];
  StoredBatch batch{
      .index = index,
      .base_offset = index == 0 ? begin_ : contents_.entries[index - 1].last_offset + 1,
      .last_offset = entry.last_offset,
      .at = entry.at,
      .bytes = entry.bytes};
  if (entry.at >= in_file_) {
    batch.tail = tail_;
    return batch;
  }
  GNEISS_RETURN_IF_ERROR(Map());
  batch.mapping = mapping_;
  return batch;
}

std::optional<Segment::Blocks> Segment::BlocksFrom(Offset offset, std::size_t bytes) const {
  const MutexLock lock(mutex_);
  const std::vector<Entry>& entries = contents_.entries;
  const std::vector<Block>& blocks = contents_.blocks;
  const auto entry = std::ranges::lower_bound(entries, offset, {}, &Entry::last_offset);
  Result<StoredBatch> batch = BatchAt(static_cast<std::size_t>(entry - entries.begin()));
  if (!batch || has_lost_pages_) return std::nullopt;
  const auto first = std::prev(std::ranges::upper_bound(blocks, batch->at, {}, &Block::at));
  // A quarter more, for keys and trailers.
  const std::size_t end = batch->tail != nullptr ? contents_.end : in_file_;
  const std::size_t until = std::min(end - 1, batch->at + (std::min(bytes, end) / 4 * 5));
  const auto behind = std::ranges::upper_bound(first, blocks.end(), until, {}, &Block::at);
  const bool is_all = behind == blocks.end();
  const auto range = batch->Slice(first->at, (is_all ? end : behind->at) - first->at);
  const bool are_fresh =
      batch->tail != nullptr || (first->at >= fresh_from_ && end - first->at <= kFreshBytes &&
                                 Clock::System().Now() - fresh_since_ < kFreshTime);
  return Blocks{.mapping = std::move(batch->mapping),
                .tail = std::move(batch->tail),
                .bytes = range,
                .end = is_all ? EndLocked() : entries[behind->first_entry - 1].last_offset + 1,
                .are_fresh = are_fresh};
}

// Resident pages are verified, too: readahead brings them from the disk unchecked.
Result<std::size_t> Segment::Load(const StoredBatch& batch, std::size_t* loaded_until) const {
  std::size_t end = 0;
  Block block;
  format::BatchKey first_key{};
  {
    MutexLock lock(mutex_);
    const auto behind =
        std::ranges::upper_bound(contents_.blocks, batch.index, {}, &Block::first_entry);
    block = *std::prev(behind);
    if (batch.tail != nullptr) return block.at + block.bytes + sst::kTrailerBytes;
    end = std::min<std::size_t>(in_file_, batch.mapping->size());
    first_key = format::EncodeBatchKey(contents_.entries[block.first_entry].last_offset);
  }
  const std::size_t bytes = block.bytes + sst::kTrailerBytes;
  const Status loaded = loaded_until != nullptr
                            ? LoadAhead(*batch.mapping, block.at, bytes, end, *loaded_until)
                            : batch.mapping->Load(block.at, bytes);
  if (!loaded) {
    DiscardIndex();
    return Fail(loaded.error().code, "the segment " + file().Name() + ": " + loaded.error().detail);
  }
  const std::string_view text = AsText(batch.mapping->Slice(block.at, bytes));
  // The checksum does not cover the position: a block of another file passes it too.
  const auto read = sst::ReadDataBlock(text, sst::Checksum::kVerify);
  if (!read || read->entries.empty() || read->entries.front().key != first_key) {
    DiscardIndex();
    return Fail(Errc::kCorrupt, "damaged block in the segment " + file().Name() +
                                    " at=" + std::to_string(block.at));
  }
  return block.at + bytes;
}

}  // namespace gneiss::engine
