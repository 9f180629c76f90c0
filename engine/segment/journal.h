// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <shared_mutex>
#include <vector>

#include "engine/segment/journal_file.h"
#include "engine/segment/segment.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

// How many of `wanted` threads may fsync at once. Their stacks count against the memory limit.
std::size_t SyncThreadsOf(std::size_t wanted);

// Journal makes appends to many segments of a log directory durable with one write and one fsync.
// It keeps them until a checkpoint has fsynced the segments
// (docs/decisions/0058-segment-journal.md). Stores use it through SegmentJournal.
// Threads: any. It writes on one thread of its own, and checkpoints on another.
class Journal {
 public:
  struct Append {
    std::shared_ptr<Segment> segment;
    Segment::TailAppend added;
  };
  // A store that uses the journal.
  struct Member {
    int store = 0;
    std::function<void(const Error&)> on_failure;  // of a segment, for good
    std::shared_mutex leaving{};  // shared by whoever uses the store's segments or on_failure
    bool has_left = false;
    Mutex mutex{};
    std::vector<std::shared_ptr<Segment>> failed GUARDED_BY(mutex){};  // to be fsynced again
  };
  struct Request {
    std::shared_ptr<Member> member;
    std::vector<Append> appends;
    // The appends are durable, in the journal or else in their segments. Requests end in order.
    std::move_only_function<void(const Status&)> done;
  };

  Journal(const std::filesystem::path& log_dir, std::shared_ptr<rocksdb::FileSystem> files,
          std::function<bool()> is_low_on_space);
  ~Journal();
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;

  // A checkpoint begins when a file has this size.
  void SetFileBytes(std::size_t bytes) { file_bytes_ = bytes; }
  bool is_low_on_space() const { return is_low_on_space_(); }
  void Submit(Request request) EXCLUDES(queue_mutex_);
  // Returns when the writer has finished with all requests that have ended.
  void AwaitWriter() EXCLUDES(queue_mutex_);
  // Whether a replay could find records of the store, or of this segment of it.
  bool HasRecords(int store, const std::optional<SegmentFile>& name = {}) const EXCLUDES(mutex_);
  // Fsyncs all segments that the journal has records of, and deletes its files.
  Status Checkpoint() EXCLUDES(write_mutex_, checkpoint_mutex_);
  // Runs `tasks`, each of which fsyncs, at the same time. Returns the worst failure.
  Status RunSyncs(std::size_t tasks, const std::function<Status(std::size_t)>& task);

 private:
  struct Entry {
    std::shared_ptr<Member> member;
    SegmentFile name;
    std::weak_ptr<Segment> segment;
  };
  struct File {
    std::unique_ptr<JournalFile> file;
    std::uint64_t number = 0;
    TimePoint created_at;
    std::optional<std::chrono::nanoseconds> open_time{};  // nothing: it is still open
    std::vector<Entry> entries{};                         // one for each segment
    std::map<int, std::set<SegmentFile>> names{};         // those of the entries, by store
    bool has_failed = false;
    bool is_covered = false;  // by a checkpoint, which has yet to remove it
    std::set<int> copied{};   // the stores that have got a store journal of it

    bool is_open() const { return !open_time; }
  };
  struct Spare {
    JournalFile::Spare file;
    TimePoint since;
  };

  void RunWrites() EXCLUDES(queue_mutex_);
  bool Write(const std::vector<Request>& requests) EXCLUDES(write_mutex_, mutex_);
  File* OpenFile() REQUIRES(write_mutex_) EXCLUDES(mutex_);
  void CloseFile() REQUIRES(write_mutex_) EXCLUDES(mutex_);
  Status SyncSegmentsOf(const Request& request);
  Status WriteDueTails(const Request& request, std::vector<Entry>& later);
  static Status WithSegment(const Entry& entry, Status (Segment::*action)());

  void RunCheckpoints() EXCLUDES(write_mutex_, mutex_, checkpoint_mutex_);
  bool NeedsRoom() const;
  bool IsHurried() const EXCLUDES(mutex_);
  bool IsFileDue() EXCLUDES(mutex_);
  Status CheckpointClosedFiles(bool is_background) EXCLUDES(mutex_, checkpoint_mutex_);
  Status SyncEntries(File& file, bool is_background) EXCLUDES(mutex_);
  Status Recycle(File& file, bool is_background) EXCLUDES(mutex_);
  Status DeleteSpares(TimePoint older_than) EXCLUDES(mutex_);

  const std::filesystem::path directory_;
  const std::shared_ptr<rocksdb::FileSystem> file_system_;
  const std::function<bool()> is_low_on_space_;
  std::atomic<std::size_t> file_bytes_ = 0;
  std::atomic<int> awaited_checkpoints_ = 0;

  Mutex queue_mutex_;
  std::vector<Request> queue_ GUARDED_BY(queue_mutex_);
  bool is_writing_ GUARDED_BY(queue_mutex_) = false;
  std::uint64_t turns_ GUARDED_BY(queue_mutex_) = 0;  // of the writer
  CondVar turn_ended_;

  Mutex checkpoint_mutex_;
  Mutex write_mutex_;  // held during the fsync; comes before mutex_
  std::vector<JournalRecord> records_ GUARDED_BY(write_mutex_);
  std::uint64_t last_number_ GUARDED_BY(write_mutex_) = 0;

  mutable Mutex mutex_;
  std::deque<File> files_ GUARDED_BY(mutex_);  // only the last one can be open
  std::deque<Spare> spares_ GUARDED_BY(mutex_);
  bool is_checkpointing_ GUARDED_BY(mutex_) = false;

  Worker syncers_;
  Worker tail_writer_{"segment-tails", {.idle_max = std::chrono::seconds(10)}};
  Worker checkpointer_{"journal-checkpt", {.idle_max = std::chrono::seconds(10)}};
  Worker writer_{"journal", {.idle_max = std::chrono::seconds(10)}};
};

}  // namespace gneiss::engine
