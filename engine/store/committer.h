// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <boost/container/deque.hpp>

#include "engine/api/commit_burst.h"
#include "engine/database/database.h"
#include "engine/database/full_disk.h"
#include "engine/store/commit.h"
#include "engine/store/disk_guard.h"
#include "engine/store/group_batch.h"
#include "engine/store/memory_wait.h"
#include "engine/store/memtable_memory.h"
#include "engine/store/segment_writes.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

struct CommitterOptions {
  std::size_t queue_bytes_max = std::size_t{256} << 20;
  std::size_t group_bytes_max = std::size_t{1} << 20;  // beyond it joining gains nothing
  const Clock* clock = &Clock::System();
  std::shared_ptr<DiskGuard> disk = nullptr;               // that of the volume; may be none
  std::shared_ptr<const MemtableMemory> memory = nullptr;  // of all stores; may be none
  // Called on the committer's thread when writing is possible again after a full disk, before new
  // work is admitted: whoever holds state that ran ahead of the disk reads it back.
  std::function<void()> on_resume = nullptr;
  // Called on the committer's thread after that, when work is admitted again.
  std::function<void()> on_writable = nullptr;
  // Called on the committer's thread when writers have to wait for memory: what fills it is to be
  // flushed. Must not wait for that.
  std::function<void()> on_exhausted = nullptr;
  // Called on the committer's thread once when nothing was written for a while.
  std::chrono::milliseconds idle_after{10'000};
  std::function<void()> on_idle = nullptr;
  SegmentWrites::Options segments{};
};

// Committer is the one writer of a store: it joins what is queued into one WriteBatch, writes it
// once, with one fsync if anyone in the group needs it, and completes in order.
//
// After a failed write or fsync nobody knows what is on disk, so a later success would prove
// nothing: everything is refused with kStorage until the store is opened again; reads go on. A full
// disk is milder, and so is all that MayPass: work is refused with kDiskFull, and admitted again
// once RocksDB has resumed.
// It writes on a thread of its own. Small batches that only go to tails and the journal take no
// system call, so the thread whose CommitBurst ends handles them and saves a thread switch.
// It waits only for fsyncs of the WAL: the next group is written while the journal or the segments
// of earlier ones are fsynced.
// Threads: any; completions run on the one that writes, or on the one that has fsynced.
class Committer final : private CommitBurst::Sleeper {
 public:
  Committer(std::shared_ptr<Family> state, CommitterOptions options);
  ~Committer();  // as Stop
  Committer(const Committer&) = delete;
  Committer& operator=(const Committer&) = delete;

  // Asks for room for `bytes` of records; facts alone are 0 and are let in on a disk that is low on
  // space, for they are what makes room. Errors: kStorage, kDiskFull, kResourceExhausted (the queue
  // is full), kShuttingDown. Every admission is either enqueued or withdrawn.
  Result<Admission> Admit(std::size_t bytes, Headroom headroom = Headroom::kNone) EXCLUDES(mutex_);
  void Withdraw(const Admission& admission) EXCLUDES(mutex_);
  // For a commit of nothing, whose completion has to run whatever is wrong with the store.
  Admission AdmitAlways() EXCLUDES(mutex_);

  // REQUIRES: commit.admission came from Admit, it has a completion. Wakes the thread, or leaves
  // that to the caller's CommitBurst.
  void Enqueue(Commit&& commit) EXCLUDES(mutex_);
  // The same for several that are to be one write: all of them are in RocksDB's log, or none. What
  // goes into segments is there before, but for the last one, which is never there without the
  // others.
  // REQUIRES: besides, they were admitted together, and none is for a partition that is held.
  void EnqueueTogether(std::vector<Commit> commits) EXCLUDES(mutex_);

  // From the return of Park until Unpark nothing is written: what is enqueued meanwhile waits. For
  // a cut over several stores; keep it to milliseconds. Calls nest. kTimedOut: the write
  // under way has not ended in time, as on a disk that hangs; then there is nothing to Unpark.
  Status Park(std::chrono::milliseconds timeout = std::chrono::seconds(30)) EXCLUDES(mutex_);
  void Unpark() EXCLUDES(mutex_);

  // What was set aside for a partition while it was held (SegmentList::Hold) comes before all that
  // waits. REQUIRES: called by a completion, and the partition is held no more.
  void TakeUp(const Family& family) EXCLUDES(mutex_);

  // Writes what was admitted, waiting for what is not enqueued yet, then ends the thread.
  void Stop() EXCLUDES(mutex_);

  // Somebody else's write to the store has failed: as if it had been one of here.
  void ReportFailure(const rocksdb::Status& status) EXCLUDES(mutex_);

  // OK as long as no write or fsync has failed for good. Afterwards the WAL must not be touched:
  // RocksDB as packaged asserts that nobody writes to a file behind an error.
  Status health() const EXCLUDES(mutex_);

  struct Counters {
    std::uint64_t commits = 0;
    std::uint64_t groups = 0;
    std::uint64_t syncs = 0;
    std::uint64_t write_ns = 0;  // in which a write or an fsync was under way
  };
  Counters counters() const EXCLUDES(mutex_);
  struct Backlog {
    std::size_t commits = 0;
    std::size_t bytes = 0;  // admitted, with what is being written
  };
  Backlog backlog() const EXCLUDES(mutex_);

  // What all memtables of the store may take in a second, before partitions get segments.
  void SetMemtableRate(std::size_t bytes) { segments_.SetRoom(bytes); }
  // Meanwhile records wait if the process is short of memory.
  void SetRoomIsComing(bool is_coming) { room_is_coming_ = is_coming; }

 private:
  enum class Health { kWritable, kDiskFull, kFailed };

  void WakeUp() override EXCLUDES(mutex_);
  bool TakeGroupHere(int turn) EXCLUDES(mutex_);
  // Whether the caller has to notify the thread of what it has enqueued.
  bool ClaimWakeUp() REQUIRES(mutex_);
  bool MayWriteHere() REQUIRES(mutex_);
  void Run();
  // What the thread is to do next.
  enum class Task { kCommit, kSync, kResume, kIdle, kStop };
  Task WaitForTask(std::vector<Commit>& group) EXCLUDES(mutex_);
  std::optional<Task> Sleep() REQUIRES(mutex_);
  void Rest() REQUIRES(mutex_);
  void TakeGroup(std::vector<Commit>& group) REQUIRES(mutex_);
  void WriteGroup(std::vector<Commit>& group) EXCLUDES(mutex_);  // clears it
  rocksdb::Status Write(std::vector<Commit>& group) EXCLUDES(mutex_);
  void SetAsideHeld(std::vector<Commit>& group) EXCLUDES(mutex_);
  // What of a group has to be fsynced besides segments.
  bool BuildBatch(std::vector<Commit>& group, rocksdb::Status& status) EXCLUDES(mutex_);
  void PutBack(std::vector<Commit>& group, std::size_t from) EXCLUDES(mutex_);
  rocksdb::Status WriteAndPublish() EXCLUDES(mutex_);
  rocksdb::Status SyncLog();
  rocksdb::Status SyncGroup(bool sync_log) EXCLUDES(mutex_);
  struct InFlight;
  // The group that is being written completes only after the result has been called.
  std::move_only_function<void(const Status&)> AddWait() EXCLUDES(mutex_);
  void EndWait(InFlight& group, const Status& status) EXCLUDES(mutex_);
  void Finish(std::vector<Commit>& group, const Status& status, std::optional<TimePoint> began)
      EXCLUDES(mutex_);
  void CompleteInFlight() EXCLUDES(mutex_);
  Status TakeOutcome(InFlight& group) REQUIRES(mutex_);
  bool IsAwaited() const EXCLUDES(mutex_);
  std::chrono::nanoseconds DelayFor(std::size_t segment_bytes) const;
  void WaitForHeadroom(const std::vector<Commit>& group) const EXCLUDES(mutex_);
  rocksdb::Status UndoSegments(rocksdb::Status why);
  void Complete(std::vector<Commit>& group, const Status& status, bool is_applied = false)
      EXCLUDES(mutex_);
  void Refuse(const rocksdb::Status& status) EXCLUDES(mutex_);
  void TryResume() EXCLUDES(mutex_);
  bool GoOn(std::uint64_t generation) EXCLUDES(mutex_);
  void SyncWal() EXCLUDES(mutex_);
  Status HealthLocked() const REQUIRES(mutex_);
  Status RefusalOf(const Admission& admission) const EXCLUDES(mutex_);
  std::uint64_t NanosecondsSince(TimePoint since) const;
  void WakeThread() REQUIRES(mutex_);
  bool Finished() const REQUIRES(mutex_) {
    return stopping_ && queue_.empty() && outstanding_ == 0 && aside_count_ == 0 && IsDrained();
  }
  bool IsDrained() const REQUIRES(mutex_) { return in_flight_.empty() && !is_completing_; }
  void Drain() REQUIRES(mutex_);

  const std::shared_ptr<Family> state_;
  const CommitterOptions options_;
  FullDiskRecovery recovery_;         // of who writes
  std::vector<Commit> burst_group_;   // of who writes
  GroupBatch batch_;                  // of who writes
  SegmentWrites segments_;            // of who writes
  MemoryWait memory_wait_;            // of who writes
  std::chrono::nanoseconds delay_{};  // that the written segments have earned
  bool is_applied_ = false;           // of who writes: its group, whatever becomes of the fsyncs
  bool has_put_back_ = false;         // of who writes: the rest of its group waits in the queue
  std::map<const Family*, std::deque<Commit>>
      aside_;  // of who writes: for partitions that are held
  std::atomic<bool> room_is_coming_ = false;
  std::atomic<bool> rocks_is_sound_ = true;  // no write of RocksDB's has failed since it resumed

  mutable Mutex mutex_;
  CondVar work_;
  CondVar rested_;
  // std::deque would allocate a block for each commit.
  using QueueOptions = boost::container::deque_options_t<boost::container::block_size<16>>;
  boost::container::deque<Commit, void, QueueOptions> queue_ GUARDED_BY(mutex_);
  std::size_t admitted_bytes_ GUARDED_BY(mutex_) = 0;
  std::size_t aside_count_ GUARDED_BY(mutex_) = 0;
  int outstanding_ GUARDED_BY(mutex_) = 0;  // admitted, not yet enqueued or withdrawn
  std::uint64_t generation_ GUARDED_BY(mutex_) = 0;
  Health health_ GUARDED_BY(mutex_) = Health::kWritable;
  std::string failure_ GUARDED_BY(mutex_);  // what happened, while not kWritable
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool waiting_ GUARDED_BY(mutex_) = false;  // the thread sleeps and wants a signal
  int parks_ GUARDED_BY(mutex_) = 0;
  bool resting_ GUARDED_BY(mutex_) = false;  // the thread writes nothing until parks_ is 0
  std::optional<TimePoint> sync_by_ GUARDED_BY(mutex_);
  TimePoint resume_at_ GUARDED_BY(mutex_);   // the next attempt after a full disk
  bool written_ GUARDED_BY(mutex_) = false;  // something, since on_idle was called
  Counters counters_ GUARDED_BY(mutex_);
  // Groups that are written, and wait for another thread's fsync or for a group that does.
  struct InFlight {
    std::vector<Commit> commits{};
    std::size_t bytes = 0;
    int waits = 1;  // with the writer
    Status written{}, synced{};
    std::optional<TimePoint> began{};  // nothing: it was refused
  };
  std::deque<InFlight> in_flight_ GUARDED_BY(mutex_);
  InFlight* being_written_ GUARDED_BY(mutex_) = nullptr;  // the last of them
  std::size_t in_flight_bytes_ GUARDED_BY(mutex_) = 0;
  Status synced_ GUARDED_BY(mutex_);  // of all groups that have left in_flight_ since it resumed
  TimePoint last_landed_ GUARDED_BY(mutex_){};
  bool is_completing_ GUARDED_BY(mutex_) = false;  // a group of in_flight_
  CondVar landed_;
  // Of writes by the thread of a burst.
  bool written_elsewhere_ GUARDED_BY(mutex_) = false;  // just now: the own thread must not write
  bool rouse_ GUARDED_BY(mutex_) = false;              // the own thread, after that

  std::thread thread_;  // last: it uses all of the above
};

}  // namespace gneiss::engine
