// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "engine/files/log_frame.h"
#include "engine/segment/segment.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

// ON DISK: never rename. The files are in the segments' directory, numbered from 1.
inline constexpr char kJournalExtension[] = ".journal";

// What one append has written to a segment (docs/on-disk-format.md#the-journal).
struct JournalRecord {
  SegmentFile file;
  std::uint32_t position = 0;
  std::uint32_t previous_checksum = 0;  // the four bytes before `position`
  std::string_view blocks{};

  std::string EncodeHeader() const;
  static std::optional<JournalRecord> Decode(std::string_view text);
};

// SegmentJournal makes appends to many segments durable with one fsync: it holds a copy of their
// bytes until a checkpoint has fsynced the segments (docs/decisions/0058-segment-journal.md).
// Threads: the committer's for Append and Commit, any for the rest.
class SegmentJournal {
 public:
  struct Options {
    std::size_t file_bytes = 0;  // a checkpoint begins at this size
    std::function<bool()> is_low_on_space;
    std::function<void(const Error&)> on_failure;  // of a checkpoint in the background
  };
  SegmentJournal(std::shared_ptr<SegmentDirectory> directory, Options options)
      : directory_(std::move(directory)), options_(std::move(options)) {}

  // Segment::Append, with a copy for the next Commit. REQUIRES: the segment is durable and not
  // empty.
  rocksdb::IOStatus Append(const std::shared_ptr<Segment>& segment,
                           std::span<const Segment::Batch> batches);
  // Makes these segments durable, unless the journal is full or fails: then they need their own
  // fsyncs. Returns the bytes written. REQUIRES: the appends are published.
  std::size_t Commit() EXCLUDES(mutex_);
  void Discard();

  // Before a segment is created. After a truncation, an earlier one may have had its name.
  Status Forget(const SegmentFile& name) EXCLUDES(mutex_, checkpoint_mutex_);
  // Fsyncs all segments that the journal has copies of, and deletes its files.
  Status Checkpoint() EXCLUDES(mutex_, checkpoint_mutex_);
  // Ends the background checkpoints.
  void Stop() { worker_.Stop(); }

 private:
  struct File {
    std::filesystem::path path;
    TimePoint created_at;
    std::map<SegmentFile, std::weak_ptr<Segment>> segments{};
    std::unique_ptr<rocksdb::FSWritableFile> writable{};  // null: closed
    wal::Framer framer{};
    std::size_t bytes = 0;
  };
  struct Pending {
    std::shared_ptr<Segment> segment;
    std::size_t bytes = 0;  // of records_
  };

  File* OpenFile() REQUIRES(mutex_);
  Status WritePending(File& file);
  void RunCheckpoints() EXCLUDES(mutex_, checkpoint_mutex_);
  Status CheckpointClosedFiles(bool is_background) EXCLUDES(mutex_, checkpoint_mutex_);

  const std::shared_ptr<SegmentDirectory> directory_;
  const Options options_;
  std::vector<Pending> pending_;  // the committer's, as is records_
  std::string records_;

  Mutex checkpoint_mutex_;                     // comes before mutex_
  Mutex mutex_;                                // held during Commit's fsync
  std::deque<File> files_ GUARDED_BY(mutex_);  // only the last one can be open
  std::uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  bool has_task_ GUARDED_BY(mutex_) = false;
  Worker worker_{"segment-journal", {.idle_max = std::chrono::seconds(10)}};
};

// Writes what a power cut has taken from the segments of `store`, fsyncs them, and deletes the
// journal. Comes before anything else reads them.
Status ReplayJournal(const std::filesystem::path& store, rocksdb::FileSystem& files);
Result<bool> HasJournal(const std::filesystem::path& store);

}  // namespace gneiss::engine
