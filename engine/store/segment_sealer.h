// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <set>
#include <thread>
#include <vector>

#include "engine/api/segment_options.h"
#include "engine/database/database.h"
#include "engine/segment/segment_directory.h"
#include "engine/store/committer.h"
#include "engine/store/memtable_memory.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

// SegmentSealer has RocksDB take over the segments of a store, and brings quiet partitions back to
// its memtables. One turn, for one or several partitions:
//
//  1. what is in memtables is flushed: it is older, and whatever RocksDB has in memory lies behind
//     all of its files
//  2. each segment gets its index and is fsynced, under its final name
//  3. producers, transactions and epochs as the segments left them go into the state family: not
//     before 2, or a power cut could leave facts of batches that are lost
//  4. RocksDB takes the files over by a second name. Nothing is copied
//  5. the state family says so, and the log that holds this is fsynced. Then our names may go
//
// A partition goes back to memtables after a turn in which nothing was written for it, with one
// write more: the state family says that it has no segments.
//
// A crash in between costs nothing: the next start goes by what is there (SegmentRecovery).
// Threads: any.
class SegmentSealer {
 public:
  SegmentSealer(std::shared_ptr<Database> database, std::shared_ptr<SegmentDirectory> directory,
                Committer& committer, const SegmentOptions& options,
                std::shared_ptr<DiskGuard> disk,
                std::shared_ptr<const MemtableMemory> memory = nullptr);
  ~SegmentSealer();  // as Stop
  SegmentSealer(const SegmentSealer&) = delete;
  SegmentSealer& operator=(const SegmentSealer&) = delete;

  // This partition is segmented now.
  void Add(const std::shared_ptr<Family>& family) EXCLUDES(mutex_);
  // The same at startup. Ingestion then waits for a moment, so that it does not slow down the
  // recovery of the other partitions.
  void AddRecovered(const std::shared_ptr<Family>& family) EXCLUDES(mutex_);
  // There is a full segment.
  void Wake() EXCLUDES(mutex_);
  // Has it ingest all full segments now, whatever their age.
  void Hurry() EXCLUDES(mutex_);

  // All that these partitions have is RocksDB's when it returns, and what comes next as well,
  // unless they are busy and not kept back (SegmentList). Their writes wait for a last fsync.
  Status BringBack(std::vector<std::shared_ptr<Family>> families) EXCLUDES(work_mutex_);
  // Like BringBack, for as many partitions as fit before `deadline`, the largest first.
  Status BringBackUntil(const std::vector<std::shared_ptr<Family>>& families, TimePoint deadline)
      EXCLUDES(work_mutex_);
  // Fsyncs and indexes all segments, on up to `threads` threads.
  Status SyncAll(std::size_t threads) EXCLUDES(mutex_, work_mutex_);

  // What all partitions that go back to memtables may write until the next look. Those that do not
  // fit in stay, however little each of them writes.
  void SetQuietRoom(std::size_t bytes) { quiet_room_ = bytes; }

  // The thread ends after its current turn. Does not wait for that.
  void RequestStop() EXCLUDES(mutex_);
  // Ends the thread. Segments stay.
  void Stop() EXCLUDES(mutex_);

 private:
  using Families = std::vector<std::shared_ptr<Family>>;
  // What is taken over of one partition.
  struct Item {
    std::shared_ptr<Family> family;
    SegmentList::Segments segments;
  };

  void Run();
  void AwaitWork(TimePoint next_look) REQUIRES(mutex_);
  void RunIndexer() EXCLUDES(mutex_);
  Status SealAll(const std::vector<Item>& items);
  bool IsStopping() EXCLUDES(mutex_);
  Families Segmented() EXCLUDES(mutex_, work_mutex_);
  void RemoveFiles(const Families& dropped) EXCLUDES(work_mutex_);
  void MakeRoom(const Families& families) EXCLUDES(work_mutex_);
  static std::vector<Item> FullOf(const Families& families);
  void SealFull(const Families& families, bool hurries = false) EXCLUDES(work_mutex_);
  void CloseOld(const Families& families);
  using Predicate = std::function<bool(const Family&, const std::shared_ptr<Segment>&)>;
  void CloseOpen(const Families& families, const Predicate& is_wanted);
  bool IsNewlyIdle() const;
  void IngestWhileIdle() EXCLUDES(mutex_, work_mutex_);
  void FlushFresh(const Families& families) EXCLUDES(work_mutex_);
  void BringBackQuiet(const Families& families);
  Status BringBackSome(const Families& families) REQUIRES(work_mutex_);
  Result<Admission> Hold(const Families& families);
  enum class Then { kGoOn, kToMemtables };
  Status LetGo(const Families& families, const Admission& held, Then then);
  static std::vector<format::StateFact> FactsWithoutSegments(const Families& families);

  Status CheckRoom(const std::vector<Item>& items) const;
  Status Tell(Status done);
  Status SyncNames();
  Status TakeOver(const std::vector<Item>& items) REQUIRES(work_mutex_);
  void TakeOverEach(const std::vector<Item>& items, std::set<std::shared_ptr<Family>>& failed)
      REQUIRES(work_mutex_);
  Status FlushOlder(const std::vector<Item>& items);
  Status TellFacts(const std::vector<Item>& items);
  Status Ingest(const std::vector<Item>& items) REQUIRES(work_mutex_);
  void ForgetDeletions(const std::vector<Item>& items);
  Status FinishTaken() REQUIRES(work_mutex_);
  void RemoveTaken() REQUIRES(work_mutex_);
  Status SayTaken(const std::vector<Item>& items);
  Status CommitAndWait(Commit commit);

  const std::shared_ptr<Database> database_;
  const std::shared_ptr<SegmentDirectory> directory_;
  Committer& committer_;
  const SegmentOptions options_;
  const std::shared_ptr<DiskGuard> disk_;               // that of the volume; may be none
  const std::shared_ptr<const MemtableMemory> memory_;  // of all stores; may be none
  std::atomic<std::size_t> quiet_room_ = std::numeric_limits<std::size_t>::max();

  TimePoint idle_since_ = TimePoint::min();  // of the last IngestWhileIdle; the thread's own

  Mutex work_mutex_;                                     // one turn at a time; comes before mutex_
  bool deletions_held_ GUARDED_BY(work_mutex_) = false;  // since the MANIFEST could not be written
  std::vector<Item> taken_ GUARDED_BY(work_mutex_);      // RocksDB has them, and 5. is left to do
  Mutex mutex_;
  CondVar wake_;
  Families families_ GUARDED_BY(mutex_);
  bool woken_ GUARDED_BY(mutex_) = false;
  bool hurries_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool is_indexing_ GUARDED_BY(mutex_) = false;
  Worker indexer_{"segment-index", {.idle_max = std::chrono::seconds(10)}};
  std::thread thread_;  // last: it uses all of the above
};

}  // namespace gneiss::engine
