// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/files/sst_format.h"
#include "engine/files/unreadable_table.h"
#include "engine/segment/segment_rewrite.h"
#include "engine/segment/segment_scan.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/pages.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

// Small batches share a block of about this size, as in RocksDB's own tables.
constexpr std::size_t kSharedBlockBytes = std::size_t{16} << 10;
// Pieces up to this size are copied together: cheaper than a system call for each.
constexpr std::size_t kCopiedBytesMax = std::size_t{64} << 10;
constexpr std::size_t kBufferBytes = std::size_t{128} << 10;
// From here on it is cheaper to combine two CRCs than to compute one.
constexpr std::size_t kCombinedBytesMin = std::size_t{8} << 10;
constexpr std::uint64_t kAllocatedMin = std::uint64_t{256} << 10;
constexpr std::uint64_t kAllocatedMinOfThousands = std::uint64_t{16} << 10;
// Space that is allocated ahead stays a small part of a full segment.
constexpr std::int64_t kAllocationSteps = 8;
// Thousands of steady segments grow together, and what they reserve counts as used space.
constexpr std::uint64_t kSparingShare = 4;
constexpr std::size_t kTailGrowth = 3;
constexpr std::uint64_t kTrimmedAtStart = std::uint64_t{4} << 20;
constexpr char kWriterName[] = "gneiss";

std::uint64_t SecondsNow() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(now).count());
}

std::uint32_t Narrow(std::uint64_t position) { return static_cast<std::uint32_t>(position); }

// Small pieces on their way to the file; empty between two appends. Not a segment's own, for
// thousands may be open.
thread_local std::string piece_buffer;

// Empties it, and keeps no more than a little of its memory.
template <typename T>
void Reuse(std::vector<T>& items) {
  constexpr std::size_t kKeptMax = 16;
  items.clear();
  if (items.capacity() > kKeptMax) items.shrink_to_fit();
}

void MergeFacts(std::vector<format::StateFact> facts, Segment::Facts& into) {
  for (auto& [key, value] : facts) into.insert_or_assign(std::move(key), std::move(value));
}

}  // namespace

Result<std::shared_ptr<Segment>> Segment::Create(std::shared_ptr<SegmentDirectory> directory,
                                                 std::uint32_t family_id, Offset begin) {
  const SegmentFile file{.family_id = family_id, .begin = begin, .sealed = false};
  std::shared_ptr<Segment> segment(new Segment(directory, file));
  GNEISS_ASSIGN_OR_RETURN(auto writable, directory->Create(file));
  segment->name_number_ = directory->NumberNewName();
  MutexLock lock(segment->mutex_);
  segment->writable_ = std::move(writable);
  return segment;
}

// ---- Writing ----

Result<SegmentDirectory::WritableFile> Segment::Writable() {
  if (const MutexLock lock(mutex_); writable_ != nullptr) return writable_;
  GNEISS_ASSIGN_OR_RETURN(auto opened, directory_->Reopen(file()));
  const MutexLock lock(mutex_);
  writable_ = opened;
  return opened;
}

// Disk blocks are allocated ahead of the data, in steps that double up to a limit: the kernel then
// copies into large pages, for a fifth of the CPU time.
rocksdb::IOStatus Segment::AppendToFile(std::string_view text, std::uint64_t end) {
  const Result<SegmentDirectory::WritableFile> open = Writable();
  if (!open) return ToRocks(open.error());
  const SegmentDirectory::WritableFile& file = *open;
  if (end > allocated_) {
    const std::uint64_t least =
        allocates_sparingly_ || directory_->crowded() ? kAllocatedMinOfThousands : kAllocatedMin;
    const auto most = static_cast<std::uint64_t>(directory_->BusyLimits().bytes / kAllocationSteps);
    const std::uint64_t step = allocates_sparingly_ ? allocated_ / kSparingShare : allocated_;
    const std::uint64_t ahead = std::max(least, std::min(step, most));
    const std::uint64_t until = std::max(end, allocated_ + ahead);
    // Where it cannot be done, appending does it.
    file->Allocate(allocated_, until - allocated_, rocksdb::IOOptions(), nullptr)
        .PermitUncheckedError();
    allocated_ = until;
  }
  return file->Append(rocksdb::Slice(text.data(), text.size()), rocksdb::IOOptions(), nullptr);
}

// The batch tells the value of most of its bytes itself: large ones are not looked at again.
std::uint32_t Segment::CrcWith(const Batch& batch, std::uint32_t crc) {
  if (batch.records.size() < kCombinedBytesMin) {
    return Crc32c(batch.records, Crc32c(batch.header, crc));
  }
  const auto told = LoadBigEndian<std::uint32_t>(batch.header.data() + records::kCrcPosition);
  const std::size_t covered = batch.bytes() - records::kCrcStart;
  return Crc32cOfBoth(Crc32c(batch.header.first(records::kCrcStart), crc), told, covered);
}

// Passes the blocks to `write` in pieces; `written_` includes a piece by then.
template <class Write>
void Segment::EncodeBlocks(std::span<const Batch> batches, Write write) {
  const auto add = [&](std::string_view piece) {
    written_ += piece.size();
    write(piece);
  };
  for (auto batch = batches.begin(); batch != batches.end();) {
    const std::uint64_t begin = written_;
    new_blocks_.push_back({.at = Narrow(begin), .first_entry = Narrow(new_entries_.size())});
    sst::BlockEnd end;
    std::uint32_t crc = 0;
    for (; batch != batches.end() && written_ - begin < kSharedBlockBytes; ++batch) {
      const sst::EntryHead head(format::EncodeBatchKey(batch->last_offset), batch->bytes());
      end.AddEntry(Narrow(written_ - begin));
      crc = CrcWith(*batch, Crc32c(AsBytes(head.text()), crc));
      add(head.text());
      new_entries_.push_back({batch->last_offset, Narrow(written_), Narrow(batch->bytes())});
      new_batches_.push_back(
          {batch->base_offset, batch->last_offset, batch->max_timestamp, batch->bytes()});
      add(AsText(batch->header));
      add(AsText(batch->records));
    }
    const std::string trailer = end.Finish(crc);
    written_checksum_ = ChecksumAtEndOf(AsBytes(trailer));
    add(trailer);
    new_blocks_.back().bytes = Narrow(written_ - begin - sst::kTrailerBytes);
  }
}

rocksdb::IOStatus Segment::Append(std::span<const Batch> batches, std::size_t room_behind) {
  const MutexLock writing(write_mutex_);
  if (const auto older = WriteTailLocked(); !older) return ToRocks(older.error());
  rocksdb::IOStatus status;
  const auto write = [&](std::string_view text) REQUIRES(write_mutex_) {
    if (status.ok() && !text.empty()) status = AppendToFile(text, written_ + room_behind);
  };
  // The analysis cannot tell that EncodeBlocks calls it under the mutex.
  EncodeBlocks(batches, [&](std::string_view piece) NO_THREAD_SAFETY_ANALYSIS {
    const bool is_copied = piece.size() <= kCopiedBytesMax;
    if (is_copied) piece_buffer.append(piece);
    if (is_copied && piece_buffer.size() < kBufferBytes) return;
    write(piece_buffer);
    piece_buffer.clear();
    if (!is_copied) write(piece);
  });
  write(piece_buffer);
  piece_buffer.clear();
  return status;
}

// A tail that has no room is replaced, for readers may be using it.
Segment::TailAppend Segment::AppendToTail(std::span<const Batch> batches,
                                          std::vector<format::StateFact> facts) {
  constexpr std::size_t kOverheadPerBatchMax = 36;  // with a block of its own
  std::size_t room = 0;
  for (const Batch& batch : batches) room += batch.bytes() + kOverheadPerBatchMax;
  const std::size_t full_bytes = directory_->TailBytesMax();
  const std::uint64_t begin = written_;
  std::shared_ptr<SegmentTail> tail;
  std::uint64_t in_file = 0;
  {
    const MutexLock lock(mutex_);
    tail = tail_;
    in_file = in_file_;
  }
  if (tail == nullptr || begin + room > tail->limit()) {
    const std::size_t kept = begin - in_file;
    const std::size_t needed = kept + room;
    const auto old = std::exchange(
        tail, std::make_shared<SegmentTail>(
                  in_file, std::min(kTailGrowth * needed,
                                    std::max(full_bytes, needed) + needed / 4 + room)));
    if (kept > 0) std::ranges::copy(old->Slice(in_file, kept), tail->Slice(in_file, kept).begin());
  }
  EncodeBlocks(batches, [&](std::string_view piece) {
    std::ranges::copy(AsBytes(piece), tail->Slice(written_ - piece.size(), piece.size()).begin());
  });
  const bool is_over_budget = directory_->AreTailsOverBudget();
  const MutexLock lock(mutex_);
  const bool is_full = written_ - in_file_ >= full_bytes;
  TailAppend added{.position = Narrow(begin),
                   .previous_checksum = contents_.last_checksum,
                   .blocks = SharedBytes(tail, tail->Slice(begin, written_ - begin)),
                   .is_tail_full = is_full && !std::exchange(is_tail_full_, true),
                   .is_over_budget = is_over_budget};
  tail_ = std::move(tail);
  is_journaled_ = true;
  PublishLocked(std::move(facts));
  return added;
}

Status Segment::WriteTail() {
  const MutexLock writing(write_mutex_);
  GNEISS_RETURN_IF_ERROR(WriteTailLocked());
  return {};
}

Status Segment::WriteTailBehind() {
  constexpr std::uint64_t kPageBytes = 4096;
  SegmentDirectory::WritableFile file;
  {
    const MutexLock writing(write_mutex_);
    GNEISS_ASSIGN_OR_RETURN(file, WriteTailLocked());
  }
  StartWritebackOf(file, kPageBytes);
  return {};
}

Result<SegmentDirectory::WritableFile> Segment::WriteTailLocked() {
  std::shared_ptr<SegmentTail> tail;
  std::uint64_t begin = 0, end = 0;
  {
    const MutexLock lock(mutex_);
    is_tail_full_ = false;
    if (tail_ == nullptr || is_retired_) return nullptr;  // its file may be gone
    if (sync_failure_) return std::unexpected(*sync_failure_);
    tail = tail_;
    begin = in_file_;
    end = contents_.end;
  }
  if (const rocksdb::IOStatus written =
          AppendToFile(AsText(tail->Slice(begin, end - begin)), end + directory_->TailBytesMax());
      !written.ok()) {
    if (const Status cut = CutFile(begin); !cut)
      return std::unexpected(FailForGood(cut.error()).error());
    return std::unexpected(FromRocks(written, "write the segment " + name().Name()).error());
  }
  const MutexLock lock(mutex_);
  in_file_ = end;
  if (in_file_ == contents_.end) tail_.reset();
  const bool rests = is_journaled_ && directory_->crowded() && Map();  // as in Rest
  return rests ? std::exchange(writable_, nullptr) : writable_;
}

void Segment::Publish(std::vector<format::StateFact> facts) {
  const TimePoint now = Clock::System().Now();
  const MutexLock lock(mutex_);
  if (now - fresh_since_ > kFreshTime / 2 || is_journaled_) {
    fresh_since_ = now;
    fresh_from_ = contents_.end;
  }
  is_journaled_ = false;
  in_file_ = written_;
  PublishLocked(std::move(facts));
}

void Segment::PublishLocked(std::vector<format::StateFact> facts) {
  MergeFacts(std::move(facts), facts_);
  const auto known = static_cast<std::uint32_t>(contents_.entries.size());
  for (Block& block : new_blocks_) {
    block.first_entry += known;
    contents_.blocks.push_back(block);
  }
  contents_.entries.insert(contents_.entries.end(), new_entries_.begin(), new_entries_.end());
  for (const auto& batch : new_batches_) contents_.properties.Add(batch);
  directory_->AddUnindexed(static_cast<std::int64_t>(written_ - contents_.end));
  contents_.last_checksum = written_checksum_;
  contents_.end = written_;
  Reuse(new_blocks_);
  Reuse(new_entries_);
  Reuse(new_batches_);
}

Status Segment::Undo() {
  new_blocks_.clear();
  new_entries_.clear();
  new_batches_.clear();
  const MutexLock writing(write_mutex_);
  std::uint64_t end = 0;
  {
    const MutexLock lock(mutex_);
    written_ = contents_.end;
    end = in_file_;
  }
  const Status cut = CutFile(end);
  torn_ = !cut;
  return cut;
}

Status Segment::CutFile(std::uint64_t end) {
  SegmentDirectory::WritableFile open;
  {
    const MutexLock lock(mutex_);
    open = writable_;
  }
  allocated_ = end;
  if (open == nullptr) return {};
  GNEISS_RETURN_IF_ERROR(FromRocks(open->Truncate(end, {}, nullptr), "cut " + file().Name()));
  const MutexLock lock(mutex_);
  writable_.reset();  // its own position is still behind what was cut off
  return {};
}

void Segment::BeginSync() {
  std::ignore = WriteTail();  // Sync tries again
  SegmentDirectory::WritableFile file;
  std::uint64_t begin = 0, end = 0;
  {
    const MutexLock lock(mutex_);
    if (writable_ == nullptr || synced_ == in_file_) return;  // Sync opens it
    file = writable_;
    begin = synced_;
    end = in_file_;
  }
  file->RangeSync(begin, end - begin, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
}

void Segment::StartWriteback() {
  SegmentDirectory::WritableFile file;
  {
    const MutexLock lock(mutex_);
    file = writable_;
  }
  StartWritebackOf(file, kWritebackBytes);
}

void Segment::StartWritebackOf(const SegmentDirectory::WritableFile& file, std::uint64_t unit) {
  std::uint64_t begin = 0, end = 0;
  {
    const MutexLock lock(mutex_);
    begin = std::max(synced_, written_back_);
    end = in_file_ - (in_file_ % unit);
    if (file == nullptr || end <= begin) return;
    written_back_ = end;
  }
  file->RangeSync(begin, end - begin, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
}

bool Segment::IsActiveSince(TimePoint time) const {
  const MutexLock lock(mutex_);
  return !closed_ && (fresh_since_ > time || tail_ != nullptr);
}

bool Segment::is_synced() const {
  const MutexLock lock(mutex_);
  if (sync_failure_) return false;
  return file_.sealed || is_retired_ ||
         (synced_ == contents_.end && directory_->IsNameSynced(name_number_));
}

void Segment::NoteRecoveredIsSynced() {
  const MutexLock lock(mutex_);
  // A new segment may fill the gap of a damaged one, under its name.
  if (name_number_ == SegmentDirectory::kFoundName) synced_ = in_file_;
}

Status Segment::Sync() {
  MutexLock one_at_a_time(sync_mutex_);
  GNEISS_RETURN_IF_ERROR(WriteTail());
  SegmentDirectory::WritableFile file;
  SegmentFile named;
  std::uint64_t end = 0;
  bool has_unsynced = false;
  {
    MutexLock lock(mutex_);
    if (sync_failure_) return std::unexpected(*sync_failure_);
    if (file_.sealed || is_retired_) return {};
    has_unsynced = synced_ != in_file_;
    file = writable_;
    named = file_;
    end = in_file_;
  }
  Status synced;
  if (has_unsynced) {
    if (file == nullptr) {
      GNEISS_ASSIGN_OR_RETURN(file, directory_->Reopen(named));
    }
    synced =
        FromRocks(file->Sync(rocksdb::IOOptions(), nullptr), "sync the segment " + named.Name());
  }
  if (synced) synced = directory_->SyncName(name_number_);
  if (!synced) return FailForGood(synced.error());
  MutexLock lock(mutex_);
  synced_ = std::max(synced_, end);
  return {};
}

// The kernel tells the next fsync of what it could not write, whoever asks, as long as somebody has
// the file: the mapping does.
bool Segment::Rest() {
  SegmentDirectory::WritableFile closing;  // after the mutex is released
  MutexLock lock(mutex_);
  // WriteTail may be using it, and may have to cut the file.
  if (writable_ == nullptr || closed_ || tail_ != nullptr || !directory_->crowded()) return false;
  if (Map()) closing.swap(writable_);
  return writable_ == nullptr;
}

// Also for want of space: what the kernel could not write it has forgotten.
Status Segment::FailForGood(const Error& error) {
  directory_->NoteFailedSync();
  MutexLock lock(mutex_);
  sync_failure_ = Error{Errc::kStorage, error.detail};
  return std::unexpected(*sync_failure_);
}

std::string Segment::MakeEnd(const std::string& family_name) const {
  MutexLock lock(mutex_);
  std::vector<sst::DataBlock> blocks;
  blocks.reserve(contents_.blocks.size());
  for (std::size_t i = 0; i < contents_.blocks.size(); ++i) {
    const Block& block = contents_.blocks[i];
    const bool last = i + 1 == contents_.blocks.size();
    const std::size_t next = last ? contents_.entries.size() : contents_.blocks[i + 1].first_entry;
    blocks.push_back(
        {.handle = {.at = block.at, .bytes = block.bytes},
         .first_key = format::EncodeBatchKey(contents_.entries[block.first_entry].last_offset),
         .last_key = format::EncodeBatchKey(contents_.entries[next - 1].last_offset)});
  }
  return sst::TableEnd(
      blocks, contents_.end,
      {.family_id = file_.family_id,
       .family_name = family_name,
       .database_id = kWriterName,
       .session_id = directory_->session_id(),
       .file_number = directory_->NextFileNumber(),
       .entries = contents_.entries.size(),
       .value_bytes = static_cast<std::uint64_t>(contents_.properties.properties().bytes),
       .written_at = SecondsNow(),
       .collected = contents_.properties.Collected()});
}

Status Segment::KeepMapped() {
  MutexLock lock(mutex_);
  return Map();
}

Status Segment::Seal(const std::string& family_name) {
  GNEISS_RETURN_IF_ERROR(KeepMapped());
  if (file().sealed) return {};
  if (torn_) GNEISS_RETURN_IF_ERROR(Undo());
  GNEISS_RETURN_IF_ERROR(Sync());
  Status sealed = WriteEnd(family_name);
  if (!sealed) GNEISS_RETURN_IF_ERROR(Undo());
  return sealed;
}

Status Segment::WriteEnd(const std::string& family_name) {
  const std::string end = MakeEnd(family_name);
  const SegmentFile named = file();
  const std::string doing = "seal the segment " + named.Name();
  GNEISS_ASSIGN_OR_RETURN(const SegmentDirectory::WritableFile file, Writable());
  // Gives back what was allocated in vain.
  file->Truncate(file_bytes(), rocksdb::IOOptions(), nullptr).PermitUncheckedError();
  GNEISS_RETURN_IF_ERROR(FromRocks(file->Append(end, rocksdb::IOOptions(), nullptr), doing));
  const Status synced = FromRocks(file->Sync(rocksdb::IOOptions(), nullptr), doing);
  if (!synced) return FailForGood(synced.error());
  GNEISS_FAULT_POINT("segment.before_rename");
  SegmentFile whole = named;
  whole.sealed = true;
  const MutexLock without_sync(sync_mutex_);  // which may open the file by its name
  const MutexLock renaming(name_mutex_);
  GNEISS_RETURN_IF_ERROR(directory_->Rename(named, whole));
  const MutexLock lock(mutex_);
  file_.sealed = true;
  writable_.reset();
  return {};
}

// ---- After a crash ----

Result<Segment::Contents> Segment::ReadBack(const FileMapping& file, const SegmentFile& of,
                                            Contents contents) {
  Offset next = contents.entries.empty() ? of.begin : contents.entries.back().last_offset + 1;
  while (contents.end < file.size()) {
    const std::string_view rest = AsText(file.Slice(contents.end, file.size() - contents.end));
    const auto block = sst::ReadDataBlock(rest, sst::Checksum::kVerify);
    if (!block) break;
    const auto first = static_cast<std::uint32_t>(contents.entries.size());
    for (const auto& entry : block->entries) {
      const std::size_t at = contents.end + entry.value_at;
      const auto batch = records::BatchHeader::Parse(file.Slice(at, entry.value_bytes));
      GNEISS_ASSIGN_OR_RETURN(const Offset last,
                              format::DecodeBatchKey(AsText(std::as_bytes(std::span(entry.key)))));
      if (!batch || batch->base_offset != next || batch->last_offset() != last) {
        return Fail(Errc::kCorrupt,
                    "the segment " + of.Name() + " has an invalid batch at " + std::to_string(at));
      }
      contents.entries.push_back({last, Narrow(at), entry.value_bytes});
      contents.properties.Add({next, last, batch->max_timestamp, entry.value_bytes});
      next = last + 1;
    }
    contents.blocks.push_back({Narrow(contents.end), Narrow(block->bytes), first});
    contents.end += block->bytes + sst::kTrailerBytes;
    contents.last_checksum = ChecksumAtEndOf(file.Slice(0, contents.end));
  }
  return contents;
}

// Behind the end that a crash has left come no more batches.
bool Segment::IsDamaged(const FileMapping& file, const Contents& contents, const SegmentFile& of) {
  const auto& entries = contents.entries;
  const Offset next = entries.empty() ? of.begin : entries.back().last_offset + 1;
  return HasBlock(AsText(file.Slice(contents.end, file.size() - contents.end)), next);
}

Result<std::shared_ptr<Segment>> Segment::Recover(std::shared_ptr<SegmentDirectory> directory,
                                                  const SegmentFile& file, BehindLoss behind_loss,
                                                  const BeforeDrop& before_drop) {
  std::error_code error;
  // The power took its new name, but not RocksDB's: it is a whole SST, and not to be written to.
  if (!file.sealed && std::filesystem::hard_link_count(directory->PathOf(file), error) > 1) {
    SegmentFile whole = file;
    whole.sealed = true;
    GNEISS_RETURN_IF_ERROR(directory->Rename(file, whole));
    return Recover(std::move(directory), whole, behind_loss, before_drop);
  }
  const std::filesystem::path path = directory->PathOf(file);
  GNEISS_ASSIGN_OR_RETURN(const auto mapping, FileMapping::OpenWhole(path));
  Index index = ReadIndex(path, *mapping, file.begin);
  const std::uint64_t indexed = index.contents.end;
  const Offset facts_end =
      indexed == 0 ? file.begin : index.contents.entries.back().last_offset + 1;
  ReadExactly(mapping->Slice(indexed, mapping->size() - indexed));
  const Status loaded = mapping->Load(indexed, mapping->size() - indexed);
  LOG_IF(ERROR, !loaded) << "a part of a segment cannot be read path=" << path.string();
  GNEISS_ASSIGN_OR_RETURN(Contents contents, ReadBack(*mapping, file, std::move(index.contents)));
  const bool is_damaged = IsDamaged(*mapping, contents, file) || mapping->lost();
  if (is_damaged && before_drop) {
    const auto& entries = contents.entries;
    GNEISS_RETURN_IF_ERROR(
        before_drop(file, entries.empty() ? file.begin : entries.back().last_offset + 1));
  }
  if (is_damaged || (file.sealed && !IsReadableTable(path))) {
    GNEISS_ASSIGN_OR_RETURN(const SegmentFile anew, RewriteSegment(*directory, file, behind_loss));
    return Recover(std::move(directory), anew, behind_loss, before_drop);
  }
  if (contents.entries.empty()) return nullptr;
  std::shared_ptr<Segment> segment(new Segment(directory, file));
  segment->written_ = contents.end;
  const MutexLock writing(segment->write_mutex_);
  MutexLock lock(segment->mutex_);
  segment->allocated_ = segment->in_file_ = contents.end;
  // Seal frees the blocks that are allocated behind the end, which is soon enough for a few.
  if (!file.sealed && (contents.end < mapping->size() || contents.end > kTrimmedAtStart)) {
    GNEISS_ASSIGN_OR_RETURN(const auto writable, directory->Reopen(file));
    GNEISS_RETURN_IF_ERROR(FromRocks(
        writable->Truncate(contents.end, rocksdb::IOOptions(), nullptr), "cut " + path.string()));
  }
  directory->AddUnindexed(static_cast<std::int64_t>(contents.end));
  if (indexed < contents.end) segment->mapping_ = mapping;  // for the replay
  segment->SetIndexed(indexed);
  segment->recovered_facts_end_ = facts_end;
  segment->facts_ = std::move(index.facts);
  segment->contents_ = std::move(contents);
  return segment;
}

// ---- Facts ----

void Segment::AddFacts(std::vector<format::StateFact> facts) {
  MutexLock lock(mutex_);
  MergeFacts(std::move(facts), facts_);
}

void Segment::ForgetFacts(const std::vector<format::StateFact>& facts) {
  MutexLock lock(mutex_);
  for (const format::StateFact& fact : facts) facts_.erase(fact.key);
}

std::size_t Segment::fact_count() const {
  MutexLock lock(mutex_);
  return facts_.size();
}

void Segment::CopyFacts(std::string_view begin, std::string_view end, std::size_t count,
                        Facts& into) const {
  MutexLock lock(mutex_);
  for (auto it = facts_.lower_bound(begin); it != facts_.end() && it->first < end && count > 0;
       ++it, --count) {
    into.insert(*it);
  }
}

void Segment::ClearFacts() {
  const MutexLock lock(mutex_);
  facts_.clear();
}

Segment::Facts Segment::facts() const {
  MutexLock lock(mutex_);
  return facts_;
}

}  // namespace gneiss::engine
