// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/files/file_mapping.h"
#include "engine/format/format.h"
#include "engine/rocks/batch_properties.h"
#include "engine/segment/segment_directory.h"
#include "engine/segment/segment_tail.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {

// What a start does with the batches that follow lost ones.
enum class BehindLoss : std::uint8_t { kKeep, kDrop };
// Called before the batches of a file from `begin` on are dropped, or with kKeep before
// the gap at `begin` is filled. After an error nothing is changed.
using BeforeDrop = std::function<Status(const SegmentFile& file, Offset begin)>;

// Segment holds a run of batches of one partition in a file that is an SST from its first byte on:
// each batch is written once, and stays where it is when RocksDB takes the file over.
//
//   Append, Publish   write batches; then readers see them
//   AppendToTail      the same in memory, for batches that the journal makes durable
//   WriteTail         moves those to the file
//   Undo              takes back what was not published: the file ends where readers know
//   WriteIndex        fsyncs, and describes the batches so far in a file, for the next start
//   Seal              appends the index; from then on it is an SST and is not written to any more
//
// Batches follow each other without a gap. What readers have seen is never cut or overwritten.
// Threads: one at a time writes, any read.
class Segment {
 public:
  // A batch as the log has stamped it, in two pieces.
  struct Batch {
    Offset base_offset;
    Offset last_offset;
    TimestampMs max_timestamp = kNoTimestamp;
    std::span<const std::byte> header;
    std::span<const std::byte> records;

    std::size_t bytes() const { return header.size() + records.size(); }
  };

  static Result<std::shared_ptr<Segment>> Create(std::shared_ptr<SegmentDirectory> directory,
                                                 std::uint32_t family_id, Offset begin);
  ~Segment() { Retire(); }
  // Reads back what another process has left, from where its index ends. What is behind the last
  // whole batch is cut off; null when nothing is left. A damaged one is written anew first
  // (RewriteSegment).
  static Result<std::shared_ptr<Segment>> Recover(std::shared_ptr<SegmentDirectory> directory,
                                                  const SegmentFile& file,
                                                  BehindLoss behind_loss = BehindLoss::kKeep,
                                                  const BeforeDrop& before_drop = nullptr);

  // ---- Writing ----

  // It may stay small for long, so little disk space is allocated ahead.
  void AllocateSparingly() { allocates_sparingly_ = true; }
  // In the file when it returns, with the kernel: a killed process loses nothing of it.
  // It allocates `room_behind` more, for a tail.
  rocksdb::IOStatus Append(std::span<const Batch> batches, std::size_t room_behind = 0)
      EXCLUDES(mutex_, write_mutex_);
  // `facts`: what the appended batches have changed.
  void Publish(std::vector<format::StateFact> facts = {}) EXCLUDES(mutex_);
  Status Undo() EXCLUDES(mutex_, write_mutex_);

  struct TailAppend {
    std::uint32_t position = 0;
    std::uint32_t previous_checksum = 0;  // the four bytes before `position`
    SharedBytes blocks;
    bool is_tail_full = false;    // true once for each call of WriteTail that is due
    bool is_over_budget = false;  // WriteTail cannot wait
  };
  // Appends and publishes, without a system call. REQUIRES: the segment is not empty.
  TailAppend AppendToTail(std::span<const Batch> batches, std::vector<format::StateFact> facts)
      EXCLUDES(mutex_);
  // It allocates room for the next tail, which a checkpoint or a start has to write even if the
  // disk is full. After a failure the tail stays. Threads: any.
  Status WriteTail() EXCLUDES(mutex_, write_mutex_);
  // The same, and the disk gets its whole pages at once. Dirty pages would add up, and then delay
  // the journal when somebody syncs the file system.
  Status WriteTailBehind() EXCLUDES(mutex_, write_mutex_);
  // Whether this is its first record in that file. Threads: the journal's writer.
  bool EnterJournalFile(std::uint64_t number) {
    return std::exchange(journal_file_, number) != number;
  }

  // Fsyncs what is published. After a failure nobody knows what is on disk, and it fails for ever.
  Status Sync() EXCLUDES(mutex_, sync_mutex_);
  bool is_synced() const EXCLUDES(mutex_);
  // The file was fsynced before Recover read it.
  void NoteRecoveredIsSynced() EXCLUDES(mutex_);
  // Errors: those of Sync. The index is only a shortcut, so a failure to write it is none.
  Status WriteIndex() EXCLUDES(mutex_, sync_mutex_);
  // After damage was found: the next start reads the whole file, and mends it.
  void DiscardIndex() const;
  std::uint64_t unindexed_bytes() const EXCLUDES(mutex_);
  // How much of the file at `path`, mapped as `file`, a valid index covers.
  static std::uint64_t IndexedBytes(const std::filesystem::path& path, const FileMapping& file,
                                    Offset begin);
  // It is not part of its log any more, and its file may be removed.
  void Retire() EXCLUDES(mutex_, sync_mutex_);
  // Has the kernel begin to write, and does not wait.
  void BeginSync() EXCLUDES(mutex_);
  // The same in whole units, so that the page which the next append needs is not locked. It waits
  // while the disk's queue is full. The next Sync reports a failure.
  static constexpr std::uint64_t kWritebackBytes = std::uint64_t{512} << 10;
  void StartWriteback() EXCLUDES(mutex_);

  // Makes it a whole SST, fsynced, under its final name. After a failure it is as before.
  // REQUIRES: nothing is appended any more.
  Status Seal(const std::string& family_name) EXCLUDES(mutex_, sync_mutex_);

  // Closes the file where too many are open. The next append opens it again.
  // Returns whether it has.
  bool Rest() EXCLUDES(mutex_);

  // Nothing is appended any more.
  void Close() { closed_ = true; }
  bool closed() const { return closed_; }
  TimePoint made_at() const { return made_at_; }
  // Whether it is open and had an append after `time`, to within kFreshTime.
  bool IsActiveSince(TimePoint time) const EXCLUDES(mutex_);

  // Its name before it is sealed.
  SegmentFile name() const { return {family_id_, begin_}; }
  // Its name. It waits while Seal changes that.
  SegmentFile file() const EXCLUDES(mutex_);
  // Whoever reads it after its file has lost this name can do so still.
  Status KeepMapped() EXCLUDES(mutex_);

  // ---- Reading: of what is published ----

  Offset begin() const { return begin_; }
  Offset end() const EXCLUDES(mutex_);
  // kCorrupt if the file is missing or truncated, or if its first or last block is damaged. RocksDB
  // reads these to ingest it, and aborts if it cannot (docs/rocksdb-bugs.md).
  Status CheckCanBeIngested() const EXCLUDES(mutex_);
  // Reads blocks only if that has failed before.
  bool IsUnusable() const EXCLUDES(mutex_);
  std::uint64_t file_bytes() const EXCLUDES(mutex_);
  std::size_t batches() const EXCLUDES(mutex_);
  // Min, max and greatest timestamp; REQUIRES: it is not empty.
  BatchProperties properties() const EXCLUDES(mutex_);
  std::vector<format::TimeMark> time_marks() const EXCLUDES(mutex_);

  // One batch. The mapping or else the tail keeps its bytes.
  struct StoredBatch {
    std::size_t index = 0;
    Offset base_offset;
    Offset last_offset;
    std::size_t at = 0;
    std::size_t bytes = 0;
    std::shared_ptr<const FileMapping> mapping{};
    std::shared_ptr<const SegmentTail> tail{};

    std::span<const std::byte> Slice(std::size_t from, std::size_t count) const {
      return tail != nullptr ? tail->Slice(from, count) : mapping->Slice(from, count);
    }
    std::span<const std::byte> contents() const { return Slice(at, bytes); }
    std::shared_ptr<const void> owner() const {
      return tail != nullptr ? std::shared_ptr<const void>(tail) : mapping;
    }
  };
  // The first batch whose last offset is at least `offset`; nothing behind the end. kStorage.
  Result<std::optional<StoredBatch>> Find(Offset offset) const EXCLUDES(mutex_);
  Result<std::optional<StoredBatch>> At(std::size_t index) const EXCLUDES(mutex_);
  // Reads the batch's block and verifies its checksum. Returns where the block ends in the file.
  // kCorrupt, kStorage.
  // A reader that goes forward keeps `loaded_until`, from 0 on: small blocks then share a system
  // call.
  Result<std::size_t> Load(const StoredBatch& batch, std::size_t* loaded_until = nullptr) const
      EXCLUDES(mutex_);

  // Consecutive data blocks, not verified.
  struct Blocks {
    std::shared_ptr<const FileMapping> mapping;  // one of these two
    std::shared_ptr<const SegmentTail> tail;
    std::span<const std::byte> bytes;
    Offset end;  // behind their last batch
    // In the tail; or so few and so new that the page cache can be taken to have them.
    bool are_fresh = false;
  };
  // From the block that holds `offset`, with about `bytes` of batches from there. Nothing if the
  // file cannot be mapped, or has ever lost pages. REQUIRES: offset < end().
  std::optional<Blocks> BlocksFrom(Offset offset, std::size_t bytes) const EXCLUDES(mutex_);

  // Overwrites the damaged block that holds `offset` with what it had. `fetch` returns the batch at
  // a base offset. kInvalidArgument if one differs in size or end, as after log compaction.
  // REQUIRES: offset < end(). Threads: any.
  Status RestoreBlock(Offset offset, const std::function<Result<SharedBytes>(Offset)>& fetch) const
      EXCLUDES(mutex_);

  // ---- Facts ----

  // What the batches here have changed of the partition's facts. On disk they are those of before
  // the first segment: a batch tells them itself, so they are written once for a whole segment.
  using Facts = std::map<std::string, std::optional<std::string>, std::less<>>;
  void AddFacts(std::vector<format::StateFact> facts) EXCLUDES(mutex_);
  std::size_t fact_count() const EXCLUDES(mutex_);
  // Copies the first `count` facts with keys in [begin, end) to `into`, unless it has them.
  void CopyFacts(std::string_view begin, std::string_view end, std::size_t count, Facts& into) const
      EXCLUDES(mutex_);
  // Somebody has written these themselves.
  void ForgetFacts(const std::vector<format::StateFact>& facts) EXCLUDES(mutex_);
  void ClearFacts() EXCLUDES(mutex_);
  // After Recover. If the partition's facts are known up to an indexed batch, keeps the index's and
  // returns where they end. Otherwise drops them and returns `known_end`.
  Offset ContinueFacts(Offset known_end) EXCLUDES(mutex_);
  Facts facts() const EXCLUDES(mutex_);

 private:
  static constexpr std::chrono::milliseconds kFreshTime{100};
  static constexpr std::size_t kFreshBytes = std::size_t{32} << 10;

  struct Entry {
    Offset last_offset;
    std::uint32_t at = 0;  // of the value in the file
    std::uint32_t bytes = 0;
  };
  struct Block {
    std::uint32_t at = 0;
    std::uint32_t bytes = 0;
    std::uint32_t first_entry = 0;
  };
  // What the file holds, as far as it was looked at.
  struct Contents {
    std::vector<Entry> entries;
    std::vector<Block> blocks;
    BatchPropertiesBuilder properties;
    std::uint64_t end = 0;            // of the last block with its trailer
    std::uint32_t last_checksum = 0;  // as in that trailer
  };

  struct Index {
    Contents contents;
    Facts facts;
  };

  Segment(std::shared_ptr<SegmentDirectory> directory, const SegmentFile& file)
      : directory_(std::move(directory)),
        family_id_(file.family_id),
        begin_(file.begin),
        file_(file) {}

  static Result<Contents> ReadBack(const FileMapping& file, const SegmentFile& of,
                                   Contents contents);
  // Empty if there is none, or it is damaged, or not that of this file.
  static Index ReadIndex(const std::filesystem::path& path, const FileMapping& file, Offset begin);
  std::string EncodeIndex() const REQUIRES(mutex_);
  void SetIndexed(std::uint64_t bytes) REQUIRES(mutex_);
  static bool IsDamaged(const FileMapping& file, const Contents& contents, const SegmentFile& of);
  static std::uint32_t ChecksumAtEndOf(std::span<const std::byte> blocks);
  static std::uint32_t CrcWith(const Batch& batch, std::uint32_t crc);
  Result<SegmentDirectory::WritableFile> Writable() EXCLUDES(mutex_);
  rocksdb::IOStatus AppendToFile(std::string_view text, std::uint64_t end) REQUIRES(write_mutex_);
  // Returns the file that it has written to, or null.
  Result<SegmentDirectory::WritableFile> WriteTailLocked() REQUIRES(write_mutex_) EXCLUDES(mutex_);
  void StartWritebackOf(const SegmentDirectory::WritableFile& file, std::uint64_t unit)
      EXCLUDES(mutex_);
  Status CutFile(std::uint64_t end) REQUIRES(write_mutex_) EXCLUDES(mutex_);
  template <class Write>
  void EncodeBlocks(std::span<const Batch> batches, Write write);
  void PublishLocked(std::vector<format::StateFact> facts) REQUIRES(mutex_);
  Status Map() const REQUIRES(mutex_);
  Status WriteEnd(const std::string& family_name) EXCLUDES(mutex_);
  Status FailForGood(const Error& error) EXCLUDES(mutex_);
  bool IsFileTruncated() const EXCLUDES(mutex_);
  Offset EndLocked() const REQUIRES(mutex_);
  Result<StoredBatch> BatchAt(std::size_t index) const REQUIRES(mutex_);
  std::string MakeEnd(const std::string& family_name) const EXCLUDES(mutex_);

  const std::shared_ptr<SegmentDirectory> directory_;
  mutable std::atomic<bool> was_refused_ = false;  // by CheckCanBeIngested
  const std::uint32_t family_id_;
  const Offset begin_;
  std::uint64_t name_number_ = SegmentDirectory::kFoundName;  // set before others have it
  const TimePoint made_at_ = Clock::System().Now();
  std::atomic<bool> closed_ = false;
  mutable std::atomic<bool> is_index_discarded_ = false;

  // Of who writes.
  std::uint64_t written_ = 0;  // with what is not published
  std::uint32_t written_checksum_ = 0;
  bool allocates_sparingly_ = false;  // set before the first append
  bool torn_ = false;                 // there is more behind it, which could not be cut off
  std::vector<Entry> new_entries_;    // not published
  std::vector<Block> new_blocks_;
  std::vector<BatchPropertiesBuilder::Batch> new_batches_;

  std::uint64_t journal_file_ = 0;

  // In the order in which they are taken.
  Mutex sync_mutex_;          // one at a time fsyncs
  Mutex write_mutex_;         // one at a time writes to the file
  mutable Mutex name_mutex_;  // held during the rename
  mutable Mutex mutex_;       // event loops take it, so it is not held while the disk is written
  SegmentFile file_ GUARDED_BY(mutex_);  // it is sealed while others fsync
  // Null: not open, and the file holds nothing behind what is published.
  SegmentDirectory::WritableFile writable_ GUARDED_BY(mutex_);
  std::uint64_t allocated_ GUARDED_BY(write_mutex_) = 0;  // on the disk
  Contents contents_ GUARDED_BY(mutex_);
  std::uint64_t in_file_ GUARDED_BY(mutex_) = 0;  // so much of it; the tail has the rest
  std::shared_ptr<SegmentTail> tail_ GUARDED_BY(mutex_);
  bool is_tail_full_ GUARDED_BY(mutex_) = false;
  bool is_journaled_ GUARDED_BY(mutex_) = false;  // its last append
  // The file from this position on was published at this time or later.
  std::uint64_t fresh_from_ GUARDED_BY(mutex_) = 0;
  TimePoint fresh_since_ GUARDED_BY(mutex_){};
  std::uint64_t synced_ GUARDED_BY(mutex_) = 0;  // so much of it
  std::uint64_t written_back_ GUARDED_BY(mutex_) = 0;
  std::uint64_t indexed_ GUARDED_BY(mutex_) = 0;
  Offset recovered_facts_end_ GUARDED_BY(mutex_) = begin_;
  bool is_retired_ GUARDED_BY(mutex_) = false;
  std::optional<Error> sync_failure_ GUARDED_BY(mutex_);
  mutable std::shared_ptr<const FileMapping> mapping_ GUARDED_BY(mutex_);
  mutable bool has_lost_pages_ GUARDED_BY(mutex_) = false;
  Facts facts_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::engine
