// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/status.h>

#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "engine/database/database.h"
#include "engine/format/format.h"
#include "engine/segment/segment_directory.h"
#include "engine/segment/segment_journal.h"
#include "engine/store/busy_limit.h"
#include "engine/store/memtable_memory.h"
#include "protocol/base/clock.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

struct Commit;

// From this size on, what a group has for a partition is written once, and fsynced in its segment.
inline constexpr std::size_t kJournaledBytesMax = std::size_t{128} << 10;

// SegmentWrites is what a group of commits adds to segments. Small synced batches go to their
// tails and to the journal. The others are written to the files before the rest of the group goes
// into RocksDB's log; if any of that fails, every file ends again where it did before.
// Threads: the committer's.
class SegmentWrites {
 public:
  struct Options {
    std::shared_ptr<SegmentDirectory> directory = nullptr;  // null: no partition has segments
    std::size_t busy_bytes = 0;  // who writes so much within a second is segmented
    SteadyRate::Terms steady{};
    // The fuller it is, the sooner.
    std::shared_ptr<const MemtableMemory> memory = nullptr;
    std::function<void(const std::shared_ptr<Family>&)> on_begin = nullptr;  // one is segmented now
    std::function<void()> on_full = nullptr;               // a segment wants to be taken over
    SegmentJournal* journal = nullptr;                     // set with `directory`
    std::optional<std::chrono::milliseconds> idle_time{};  // as in SegmentOptions
  };
  explicit SegmentWrites(Options options);

  // What all memtables of the store may take in a second. Threads: any.
  void SetRoom(std::size_t bytes) { busy_limit_.SetRoom(bytes); }

  // Takes what of `commit` goes into a segment: its batch, and the facts that this tells. False:
  // the batch is RocksDB's. `facts` gets what the state family has to say of it besides.
  bool Take(Commit& commit, TimePoint now, std::vector<format::StateFact>& facts);

  rocksdb::Status Write();
  // Readers may see it now. Returns what the journal has to make durable.
  std::vector<Journal::Append> Publish();
  // Has another thread fsync the other segments that somebody in the group waits for. If there are
  // any, `add_wait` is called for the function that gets the result.
  using Synced = std::move_only_function<void(const Status&)>;
  void BeginSync(const std::function<Synced()>& add_wait);
  // Returns when no other thread uses those functions, nor those given to the journal.
  void Stop();
  // Makes durable what was published before a failure.
  rocksdb::Status SyncFailed();
  // OK: no file holds any of it.
  rocksdb::Status Undo();

  // RocksDB's log says which partitions are segmented: nothing that was promised of a segment holds
  // before that is fsynced.
  bool needs_log_sync() const { return needs_log_sync_; }
  // Whether the WAL has to be fsynced before Write: it has a batch whose fsync was deferred, and
  // the group has a batch of a transaction for a segment.
  bool follows_deferred() const { return follows_deferred_; }
  void LogSynced() { needs_log_sync_ = has_deferred_ = follows_deferred_ = false; }

  // Fsyncs what was written with Commit::sync_by.
  rocksdb::Status SyncDue();
  bool has_due() const { return !due_.empty(); }

  // So many partitions of a group may open their file: it stays open until the group is over.
  std::size_t partitions_max() const {
    return options_.directory == nullptr
               ? std::numeric_limits<std::size_t>::max()
               : static_cast<std::size_t>(options_.directory->room_for_files());
  }
  // Whether the commit only goes to a tail and the journal, which takes no system call.
  bool IsForJournalAlone(const Commit& commit) const;

  // Written since the last call.
  std::size_t TakeBytes() { return std::exchange(bytes_, 0); }

 private:
  // What one partition has in the group.
  struct Share {
    std::shared_ptr<Family> family;
    std::vector<Segment::Batch> batches;
    std::vector<format::StateFact> told;     // by the batches
    std::vector<format::StateFact> written;  // by others, into the state family
    bool began = false;                      // the partition is segmented since this group
    std::size_t bytes = 0;
    bool is_awaited = false;  // a commit waits for an fsync
    bool is_journaled = false;
  };
  Share& ShareOf(const std::shared_ptr<Family>& family);
  void TakeFacts(Commit& commit, Share& share);
  Status SyncBeforeRolls();
  rocksdb::Status Open(const Share& share);
  bool MayJournal(const SegmentList& list) const;
  static SegmentList::Segments UnsyncedOf(const std::vector<std::shared_ptr<Family>>& families);
  Status SyncAll(const SegmentList::Segments& segments) const;  // after their BeginSync
  Status SyncNow(const SegmentList::Segments& segments) const;

  bool BecomesSteady(SegmentList& list, const Commit& commit, TimePoint now) const;
  bool IsBusy(SegmentList& list, const Commit& commit, TimePoint now);

  const Options options_;
  BusyLimit busy_limit_;
  std::vector<Share> shares_;
  std::vector<std::vector<Segment::Batch>> spare_batches_;  // empty, with the memory of past shares
  std::vector<std::shared_ptr<Family>> written_;  // where too many are open, until they rest
  std::vector<std::shared_ptr<Family>> awaited_;  // an fsync of them, now
  std::vector<std::shared_ptr<Family>> due_;      // the same, by Commit::sync_by
  std::size_t bytes_ = 0;
  bool needs_log_sync_ = false;
  bool has_deferred_ = false, follows_deferred_ = false;
  bool has_batch_ = false;  // the group, for a segment or not
  Worker syncers_;          // each takes one group at a time
};

}  // namespace gneiss::engine
