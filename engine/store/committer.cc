// SPDX-License-Identifier: Apache-2.0
#include "engine/store/committer.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <unordered_set>
#include <utility>

#include "engine/api/commit_burst.h"
#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/store/segment_indexer.h"
#include "protocol/base/thread_name.h"

// One turn of the thread:
//
//  1. It sleeps until there is a commit, or until an fsync is due that flush.ms asked for. The
//     fsync goes first, for under a steady load the queue is never empty. While it sleeps, the
//     thread of a CommitBurst may take the steps below for a few journaled commits (WakeUp).
//  2. TakeGroup takes what has queued up meanwhile, up to a size. One write serves all of it,
//     and one fsync if any of it asks for one.
//  3. BuildBatch gives each batch to the segment of its partition or to the memtables, and the
//     facts to the state family. Of a fact that changes several times only the last value is
//     written.
//  4. WriteAndPublish writes the segments first and RocksDB's log second: a segment can be cut
//     back if the log fails, and the log cannot.
//  5. Readers see the batches now, not before: what they have seen is never taken back. Small
//     synced batches are only in the tails of their segments, and are submitted to the journal.
//  6. SyncGroup fsyncs RocksDB's log, and has the other segments fsynced at the same time.
//  7. Finish answers in the order of the queue. A group whose fsyncs have not ended is left to the
//     thread that ends the last. After a failed write all that was admitted before it is refused,
//     for it builds on offsets that are lost.

namespace gneiss::engine {
namespace {

// A group that somebody waits an fsync for may be larger: the fsync costs more than the copying.
// Large batches are better off in several groups, of which one is copied while another is fsynced.
constexpr std::size_t kSyncGroupFactor = 8;
constexpr std::size_t kGroupReserveMax = 1024;
// How often a full disk is looked at again.
constexpr std::chrono::seconds kResumeInterval{1};
// Shorter delays add up.
constexpr std::chrono::microseconds kDelayMin{500};
// Of the thread of a burst.
constexpr int kHereGroupsMax = 4;
constexpr std::size_t kHereJournaledBytesMax = std::size_t{64} << 10;
// The next group waits while so much waits for fsyncs.
constexpr std::size_t kInFlightBytesMax = std::size_t{8} << 20;

}  // namespace

Committer::Committer(std::shared_ptr<Family> state, CommitterOptions options)
    : state_(std::move(state)),
      options_(std::move(options)),
      recovery_(state_->db(), state_->handle(), state_->file_system()),
      batch_(state_),
      segments_(options_.segments),
      memory_wait_(options_.memory, options_.on_exhausted),
      thread_([this] { Run(); }) {}

Committer::~Committer() { Stop(); }

Status Committer::HealthLocked() const {
  switch (health_) {
    case Health::kWritable:
      return {};
    case Health::kDiskFull:
      return Fail(Errc::kDiskFull, failure_);
    case Health::kFailed:
      return Fail(Errc::kStorage, failure_);
  }
  return {};
}

Status Committer::health() const {
  MutexLock lock(mutex_);
  return HealthLocked();
}

// Whether what was admitted then may be written now.
Status Committer::RefusalOf(const Admission& admission) const {
  MutexLock lock(mutex_);
  GNEISS_RETURN_IF_ERROR(HealthLocked());
  // Admitted before a failure that is over: what it builds on was lost.
  if (admission.generation != generation_) return Fail(Errc::kStorage, "an earlier write failed");
  return {};
}

Result<Admission> Committer::Admit(std::size_t bytes, Headroom headroom) {
  MutexLock lock(mutex_);
  if (stopping_) return Fail(Errc::kShuttingDown, "the store is closing");
  GNEISS_RETURN_IF_ERROR(HealthLocked());
  if (bytes != 0 && options_.disk != nullptr && options_.disk->low() &&
      !options_.disk->TakeHeadroom(headroom, bytes)) {
    return Fail(Errc::kDiskFull, "the disk is low on space");
  }
  // A single batch larger than the whole queue is still let in when nothing else is there.
  if (admitted_bytes_ != 0 && admitted_bytes_ + bytes > options_.queue_bytes_max) {
    return Fail(Errc::kResourceExhausted, "the commit queue is full");
  }
  admitted_bytes_ += bytes;
  ++outstanding_;
  return Admission{generation_, bytes};
}

Admission Committer::AdmitAlways() {
  MutexLock lock(mutex_);
  ++outstanding_;
  return Admission{generation_, 0};
}

void Committer::Withdraw(const Admission& admission) {
  MutexLock lock(mutex_);
  admitted_bytes_ -= admission.bytes;
  --outstanding_;
  WakeThread();
}

void Committer::Enqueue(Commit&& commit) {
  bool wake = false;
  {
    MutexLock lock(mutex_);
    queue_.push_back(std::move(commit));
    --outstanding_;
    wake = ClaimWakeUp();
  }
  // Outside the lock, or the thread would wake up only to wait for it.
  if (wake) work_.NotifyOne();
}

void Committer::EnqueueTogether(std::vector<Commit> commits) {
  bool wake = false;
  {
    MutexLock lock(mutex_);
    for (std::size_t i = 0; i < commits.size(); ++i) {
      commits[i].joins_previous = i > 0;
      commits[i].is_proof = i > 0 && i + 1 == commits.size();
      queue_.push_back(std::move(commits[i]));
      --outstanding_;
    }
    wake = ClaimWakeUp();
  }
  if (wake) work_.NotifyOne();
}

// A burst leaves waiting_ set, so that commits of other threads do not wait for its end.
bool Committer::ClaimWakeUp() {
  return waiting_ && !CommitBurst::TakeOver(*this) && std::exchange(waiting_, false);
}

void Committer::WakeUp() {
  for (int turn = 0; TakeGroupHere(turn); ++turn) WriteGroup(burst_group_);
}

// False: what is left, if anything, is the own thread's.
bool Committer::TakeGroupHere(int turn) {
  {
    MutexLock lock(mutex_);
    if (turn == 0 && !std::exchange(waiting_, false)) return false;  // who writes looks for more
    if (turn < kHereGroupsMax && !queue_.empty() && MayWriteHere()) {
      rouse_ = rouse_ || !written_;  // it sleeps without a thought of on_idle
      written_elsewhere_ = true;
      TakeGroup(burst_group_);
      return true;
    }
    written_elsewhere_ = false;
    const bool is_due = !queue_.empty() || parks_ > 0 || stopping_ || health_ != Health::kWritable;
    waiting_ = !std::exchange(rouse_, false) && !is_due;
    if (waiting_) return false;
  }
  work_.NotifyOne();
  return false;
}

bool Committer::MayWriteHere() {
  if (health_ != Health::kWritable || in_flight_bytes_ > kInFlightBytesMax) return false;
  if (parks_ > 0 || stopping_ || sync_by_ || delay_ >= kDelayMin) return false;
  if (options_.memory != nullptr && options_.memory->over_budget()) return false;
  if (ProcessMemory::Own().IsShort()) return false;
  if (options_.disk != nullptr && options_.disk->low()) return false;
  const std::size_t bytes = admitted_bytes_ - in_flight_bytes_;
  const auto is_in_memory = [this](const Commit& one) { return segments_.IsForJournalAlone(one); };
  return bytes <= kHereJournaledBytesMax && std::ranges::all_of(queue_, is_in_memory);
}

void Committer::WakeThread() {
  if (std::exchange(waiting_, false)) work_.NotifyOne();
}

Status Committer::Park(std::chrono::milliseconds timeout) {
  const TimePoint deadline = Clock::System().Now() + timeout;
  MutexLock lock(mutex_);
  ++parks_;
  work_.NotifyOne();
  while (!resting_) {
    if (rested_.WaitFor(mutex_, deadline - Clock::System().Now()) || resting_) continue;
    --parks_;
    return Fail(Errc::kTimedOut, "A write to " + state_->db().GetName() + " has not ended within " +
                                     std::to_string(timeout.count()) + " ms.");
  }
  return {};
}

void Committer::Unpark() {
  MutexLock lock(mutex_);
  if (--parks_ == 0) work_.NotifyOne();
}

// REQUIRES: somebody has parked the committer.
void Committer::Rest() {
  Drain();
  resting_ = true;
  rested_.NotifyAll();
  while (parks_ > 0) work_.Wait(mutex_);
  resting_ = false;
}

void Committer::Stop() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    WakeThread();
  }
  if (!thread_.joinable()) return;
  thread_.join();
  segments_.Stop();
}

Committer::Counters Committer::counters() const {
  MutexLock lock(mutex_);
  return counters_;
}

Committer::Backlog Committer::backlog() const {
  MutexLock lock(mutex_);
  return {.commits = queue_.size(), .bytes = admitted_bytes_};
}

std::uint64_t Committer::NanosecondsSince(TimePoint since) const {
  return static_cast<std::uint64_t>((options_.clock->Now() - since).count());
}

void Committer::Run() {
  NameThisThread("committer");
  std::vector<Commit> group;
  while (true) {
    switch (WaitForTask(group)) {
      case Task::kCommit:
        WriteGroup(group);
        if (delay_ >= kDelayMin && !IsAwaited()) std::this_thread::sleep_for(delay_);
        if (delay_ >= kDelayMin) delay_ = {};
        break;
      case Task::kSync:
        SyncWal();
        break;
      case Task::kResume:
        TryResume();
        break;
      case Task::kIdle:
        if (options_.on_idle) options_.on_idle();
        break;
      case Task::kStop:
        return;
    }
  }
}

Committer::Task Committer::WaitForTask(std::vector<Commit>& group) {
  MutexLock lock(mutex_);
  while (true) {
    while (written_elsewhere_) {
      rouse_ = true;
      work_.Wait(mutex_);
    }
    while (in_flight_bytes_ > kInFlightBytesMax) landed_.Wait(mutex_);
    if (stopping_) Drain();
    if (parks_ > 0) Rest();
    // Under steady load the queue is never empty: a due fsync comes first.
    if (sync_by_.has_value() && options_.clock->Now() >= *sync_by_) return Task::kSync;
    if (!queue_.empty()) {
      TakeGroup(group);
      return Task::kCommit;
    }
    if (Finished()) {
      resting_ = true;  // for good
      rested_.NotifyAll();
      return Task::kStop;
    }
    if (const std::optional<Task> task = Sleep()) return *task;
  }
}

// Until there is something in the queue, or until the time has come for something else. Nothing:
// look again.
std::optional<Committer::Task> Committer::Sleep() {
  waiting_ = true;
  const std::uint64_t groups = counters_.groups;
  std::optional<Task> task;
  if (health_ == Health::kDiskFull) {
    // A deadline, because commits that are refused meanwhile end each wait early.
    const auto left = resume_at_ - Clock::System().Now();
    if (left.count() <= 0 || !work_.WaitFor(mutex_, left)) task = Task::kResume;
  } else if (sync_by_.has_value()) {
    work_.WaitFor(mutex_, std::max(*sync_by_ - options_.clock->Now(), TimePoint::duration(1)));
  } else if (written_) {
    const bool in_time = work_.WaitFor(mutex_, options_.idle_after);
    if (!in_time && counters_.groups == groups) task = Task::kIdle;
  } else {
    work_.Wait(mutex_);
  }
  waiting_ = false;
  if (written_elsewhere_ || !queue_.empty() || Finished()) task.reset();
  if (task == Task::kIdle) written_ = false;
  if (task == Task::kResume) resume_at_ = Clock::System().Now() + kResumeInterval;
  return task;
}

void Committer::TakeGroup(std::vector<Commit>& group) {
  std::size_t bytes = 0;
  bool sync = false;
  const std::size_t partitions_max = segments_.partitions_max();
  const bool may_be_too_many = queue_.size() > partitions_max;
  std::unordered_set<const Family*> partitions;
  group.reserve(std::min(queue_.size(), kGroupReserveMax));
  while (!queue_.empty()) {
    Commit& next = queue_.front();
    const bool is_free = !next.joins_previous;  // to wait for the next group
    if (may_be_too_many && next.batch && !next.batch->family->segments().has_descriptor()) {
      partitions.insert(next.batch->family.get());
    }
    if (is_free && partitions.size() > partitions_max) break;
    if (!group.empty() && next.admission.generation != group.front().admission.generation) break;
    sync = sync || (next.sync && next.admission.bytes < kJournaledBytesMax);
    const std::size_t bytes_max = options_.group_bytes_max * (sync ? kSyncGroupFactor : 1);
    if (is_free && !group.empty() && bytes + next.admission.bytes > bytes_max) break;
    bytes += next.admission.bytes;
    if (next.sync_by && (!sync_by_ || *next.sync_by < *sync_by_)) sync_by_ = next.sync_by;
    group.push_back(std::move(next));
    queue_.pop_front();
  }
  written_ = true;
}

// In the order in which they came.
void Committer::SetAsideHeld(std::vector<Commit>& group) {
  std::size_t count = 0;
  for (Commit& commit : group) {
    const Family* const family = commit.batch ? commit.batch->family.get() : commit.family.get();
    if (family == nullptr || !family->segments().held()) continue;
    aside_[family].push_back(std::exchange(commit, {}));
    ++count;
  }
  if (count == 0) return;
  std::erase_if(group, [](const Commit& commit) { return !commit.done && !commit.append; });
  MutexLock lock(mutex_);
  aside_count_ += count;
}

void Committer::TakeUp(const Family& family) {
  auto aside = aside_.extract(&family);
  if (aside.empty()) return;
  MutexLock lock(mutex_);
  aside_count_ -= aside.mapped().size();
  queue_.insert(queue_.begin(), std::make_move_iterator(aside.mapped().begin()),
                std::make_move_iterator(aside.mapped().end()));
}

// Only records wait, and not at the cost of facts: by these the sealer gives memory back. When it
// has none to give, what waits here would only hold more.
void Committer::WaitForHeadroom(const std::vector<Commit>& group) const {
  if (!room_is_coming_) return;
  if (std::this_thread::get_id() != thread_.get_id()) return;  // an event loop never waits
  const auto has_records = [](const Commit& commit) { return commit.batch.has_value(); };
  if (!std::ranges::all_of(group, has_records)) return;
  std::ptrdiff_t seen = 0;  // of the queue, which only grows meanwhile
  MemoryWait::WaitForProcess([&] {
    if (!room_is_coming_ || IsAwaited()) return true;
    MutexLock lock(mutex_);
    const auto unseen = queue_.begin() + std::exchange(seen, std::ssize(queue_));
    return !std::all_of(unseen, queue_.end(), has_records);
  });
}

std::chrono::nanoseconds Committer::DelayFor(std::size_t segment_bytes) const {
  if (segment_bytes == 0) return {};
  return WriteDelay(options_.segments.directory->UnindexedShare(), segment_bytes);
}

void Committer::WriteGroup(std::vector<Commit>& group) {
  SetAsideHeld(group);
  if (group.empty()) return;
  WaitForHeadroom(group);
  is_applied_ = has_put_back_ = false;
  if (const Status refusal = RefusalOf(group.front().admission); !refusal)
    return Finish(group, refusal, std::nullopt);
  const TimePoint began = options_.clock->Now();
  const rocksdb::Status written = Write(group);
  Finish(group, FromRocks(written, "commit"), began);
}

rocksdb::Status Committer::Write(std::vector<Commit>& group) {
  rocksdb::Status written;
  const bool sync_log = BuildBatch(group, written);
  if (options_.disk != nullptr && options_.disk->low()) recovery_.BeforeWrite();
  GNEISS_FAULT_POINT("commit.before_write");
  written = written.ok() ? WriteAndPublish() : UndoSegments(written);
  const bool sync = std::ranges::any_of(group, &Commit::sync);
  is_applied_ = written.ok();
  if (is_applied_) {
    if (sync) {
      const CommitBurst burst;
      std::ranges::for_each(group, &Commit::NoteWritten);
    }
    written = SyncGroup(sync_log);
  }
  GNEISS_FAULT_POINT("commit.before_answer");
  if (!written.ok()) Refuse(written);
  const std::size_t segment_bytes = segments_.TakeBytes();
  delay_ += DelayFor(segment_bytes);
  if (options_.disk != nullptr) options_.disk->Wrote(batch_.bytes() + segment_bytes);
  {
    MutexLock lock(mutex_);
    ++counters_.groups;
    counters_.commits += group.size();
    if (sync && written.ok()) {
      ++counters_.syncs;
      if (sync_log && !segments_.has_due()) sync_by_.reset();
    }
  }
  return written;
}

// The segments first: what RocksDB's log has cannot be taken back.
rocksdb::Status Committer::WriteAndPublish() {
  rocksdb::Status written = segments_.follows_deferred() ? SyncLog() : rocksdb::Status::OK();
  if (written.ok()) written = segments_.Write();
  if (written.ok() && !batch_.empty()) {
    if (batch_.has_records()) memory_wait_.Wait([this] { return IsAwaited(); });
    written = state_->db().Write(rocksdb::WriteOptions(), &batch_.writes());
    if (!written.ok()) rocks_is_sound_ = false;
  }
  if (!written.ok()) return UndoSegments(written);
  std::vector<Journal::Append> appends = segments_.Publish();
  if (!appends.empty()) options_.segments.journal->Submit(std::move(appends), AddWait());
  return written;
}

rocksdb::Status Committer::SyncLog() {
  const rocksdb::Status synced = state_->db().SyncWAL();
  if (!synced.ok()) rocks_is_sound_ = false;
  return synced;
}

rocksdb::Status Committer::SyncGroup(bool sync_log) {
  segments_.BeginSync([this] { return AddWait(); });
  if (!sync_log) return rocksdb::Status::OK();
  const rocksdb::Status synced = SyncLog();
  if (synced.ok()) segments_.LogSynced();
  return synced;
}

std::move_only_function<void(const Status&)> Committer::AddWait() {
  const MutexLock lock(mutex_);
  if (being_written_ == nullptr) being_written_ = &in_flight_.emplace_back();
  ++being_written_->waits;
  return [this, group = being_written_](const Status& status) { EndWait(*group, status); };
}

void Committer::EndWait(InFlight& group, const Status& status) {
  if (!status) Refuse(ToRocks(status.error()));
  {
    const MutexLock lock(mutex_);
    --group.waits;
    if (group.synced) group.synced = status;
  }
  CompleteInFlight();
}

// In the order of the groups: all later ones build on one whose fsync has failed.
Status Committer::TakeOutcome(InFlight& group) {
  if (group.began) {
    const TimePoint now = options_.clock->Now();
    const auto busy = now - std::max(*group.began, std::exchange(last_landed_, now));
    counters_.write_ns += static_cast<std::uint64_t>(busy.count());
  }
  if (synced_) synced_ = std::move(group.synced);
  return group.written ? synced_ : std::move(group.written);
}

// Other completions than those of batches change what belongs to the writer, and the rest of an
// atomic write must not overtake its beginning. So the committer's own thread waits for those.
void Committer::Finish(std::vector<Commit>& group, const Status& status,
                       std::optional<TimePoint> began) {
  const auto is_batch = [](const Commit& one) { return one.batch && !one.late_facts && !one.cut; };
  const bool may_leave = !has_put_back_ && std::ranges::all_of(group, is_batch);
  std::optional<Status> outcome;
  {
    const MutexLock lock(mutex_);
    InFlight& own = being_written_ != nullptr ? *being_written_ : in_flight_.emplace_back();
    being_written_ = nullptr;
    own.written = status;
    own.began = began;
    const auto is_due = [&] REQUIRES(mutex_) {
      return own.waits == 1 && in_flight_.size() == 1 && !is_completing_;
    };
    while (!may_leave && !is_due()) landed_.Wait(mutex_);
    if (is_due()) {
      outcome = TakeOutcome(own);
      in_flight_.pop_back();
    } else {
      for (const Commit& commit : group) own.bytes += commit.admission.bytes;
      in_flight_bytes_ += own.bytes;
      own.commits = std::exchange(group, {});
      --own.waits;
    }
  }
  if (outcome) {
    Complete(group, *outcome, is_applied_);
    group.clear();
  } else {
    CompleteInFlight();
  }
}

void Committer::CompleteInFlight() {
  for (bool has_turn = false;; has_turn = true) {
    std::vector<Commit> commits;
    Status outcome;
    {
      const MutexLock lock(mutex_);
      if (is_completing_ && !has_turn) return;  // that thread looks for more
      is_completing_ = !in_flight_.empty() && in_flight_.front().waits == 0;
      landed_.NotifyAll();
      if (!is_completing_) return;
      commits = std::move(in_flight_.front().commits);
      outcome = TakeOutcome(in_flight_.front());
      in_flight_bytes_ -= in_flight_.front().bytes;
      in_flight_.pop_front();
    }
    Complete(commits, outcome);
  }
}

void Committer::Drain() {
  while (!IsDrained()) landed_.Wait(mutex_);
}

// What stays in a file was never answered: the next start keeps it, and nothing may be written
// behind it before.
rocksdb::Status Committer::UndoSegments(rocksdb::Status why) {
  const rocksdb::Status undone = segments_.Undo();
  if (!undone.ok()) return rocksdb::Status::IOError(undone.ToString());
  return why;
}

// Somebody waits for the group to end.
bool Committer::IsAwaited() const {
  MutexLock lock(mutex_);
  return parks_ > 0 || stopping_;
}

// Says whether RocksDB's log is to be fsynced: for a batch that is there, or since it does not hold
// for good yet that a partition has segments.
bool Committer::BuildBatch(std::vector<Commit>& group, rocksdb::Status& status) {
  batch_.Clear();
  const TimePoint now = options_.clock->Now();
  std::vector<format::StateFact> segmented;
  bool sync = false, sync_log = false;
  bool joins_synced_segment = false;  // which may reach the disk after the WAL
  for (std::size_t i = 0; i < group.size(); ++i) {
    Commit& commit = group[i];
    joins_synced_segment = joins_synced_segment && commit.joins_previous;
    if (commit.is_proof &&
        (!commit.batch->family->segments().StayInLog() || joins_synced_segment)) {
      PutBack(group, i);
      break;
    }
    if (commit.late_facts) commit.facts = commit.late_facts();
    const bool in_segment = segments_.Take(commit, now, segmented);
    sync = sync || commit.sync;
    joins_synced_segment = joins_synced_segment || (commit.sync && in_segment);
    // The WAL may have the transaction's state and offsets.
    sync_log = sync_log || (commit.sync && (!in_segment || commit.batch->is_transactional()));
    if (!commit.batch || in_segment) continue;
    status = batch_.AddRecords(*commit.batch);
    if (!status.ok()) break;
  }
  // First: the same group may delete the partition, with all its facts.
  for (const format::StateFact& fact : segmented) batch_.AddFact(fact);
  batch_.AddFacts(group);
  return sync_log || (sync && segments_.needs_log_sync());
}

// These come in a group of their own, when what is before them is on disk.
void Committer::PutBack(std::vector<Commit>& group, std::size_t from) {
  const auto rest = group.begin() + static_cast<std::ptrdiff_t>(from);
  rest->joins_previous = rest->is_proof = false;
  has_put_back_ = true;
  MutexLock lock(mutex_);
  queue_.insert(queue_.begin(), std::make_move_iterator(rest),
                std::make_move_iterator(group.end()));
  group.erase(rest, group.end());
}

// Whoever gives late facts goes by whether they are stored, so the failed fsync of others is not
// its failure.
void Committer::Complete(std::vector<Commit>& group, const Status& status, bool is_applied) {
  const CommitBurst burst;  // an event loop is woken once for the whole group
  std::size_t bytes = 0;
  for (Commit& commit : group) {
    bytes += commit.admission.bytes;
    if (is_applied && commit.late_facts && !commit.sync) {
      commit.Complete({});
    } else {
      commit.Complete(status);
    }
  }
  MutexLock lock(mutex_);
  admitted_bytes_ -= bytes;
}

void Committer::ReportFailure(const rocksdb::Status& status) {
  rocks_is_sound_ = false;
  Refuse(status);
}

void Committer::Refuse(const rocksdb::Status& status) {
  MutexLock lock(mutex_);
  ++generation_;
  const bool passes = MayPass(status) && health_ != Health::kFailed;
  const bool known = passes && health_ == Health::kDiskFull;
  health_ = passes ? Health::kDiskFull : Health::kFailed;
  failure_ = status.ToString();
  if (!known) resume_at_ = Clock::System().Now() + kResumeInterval;
  LOG_IF(ERROR, !known) << "store is read-only"
                        << (passes ? " until disk space or file descriptors are free"
                                   : " until it is reopened")
                        << " path=" << state_->db().GetName() << " error=" << failure_;
  if (passes && options_.disk != nullptr && !LacksDescriptors(status)) options_.disk->FoundFull();
  WakeThread();  // somebody else may have found it out while it sleeps
}

void Committer::TryResume() {
  GNEISS_FAULT_POINT("commit.before_resume");
  std::uint64_t generation = 0;
  {
    MutexLock lock(mutex_);
    Drain();
    generation = generation_;
  }
  // Where a segment found the disk full RocksDB knows of no failure. There may be no room for
  // appends yet, which DiskGuard sees to; what makes room has to be written.
  if (!rocks_is_sound_.exchange(true)) {
    const rocksdb::Status resumed = recovery_.Resume();
    if (!resumed.ok()) {
      rocks_is_sound_ = false;
      if (!resumed.IsNoSpace()) Refuse(resumed);
      return;
    }
  }
  // What a failed group has published is about to be read back and served.
  if (const rocksdb::Status synced = segments_.SyncFailed(); !synced.ok()) {
    if (!MayPass(synced)) Refuse(synced);
    return;
  }
  GNEISS_FAULT_POINT("commit.before_read_back");
  if (options_.on_resume) options_.on_resume();
  if (!GoOn(generation)) return;
  LOG(INFO) << "store is writable again path=" << state_->db().GetName();
  if (options_.on_writable) options_.on_writable();
}

// Unless somebody has reported another failure meanwhile.
bool Committer::GoOn(std::uint64_t generation) {
  MutexLock lock(mutex_);
  if (generation_ != generation) return false;
  health_ = Health::kWritable;
  synced_ = {};
  failure_.clear();
  return true;
}

void Committer::SyncWal() {
  const TimePoint began = options_.clock->Now();
  bool synced = false;
  if (health()) {
    GNEISS_FAULT_POINT("commit.before_sync");
    rocksdb::Status status = SyncLog();
    if (status.ok()) {
      segments_.LogSynced();
      status = segments_.SyncDue();
    }
    synced = status.ok();
    if (!synced) Refuse(status);
  }
  MutexLock lock(mutex_);
  if (synced) ++counters_.syncs;
  counters_.write_ns += NanosecondsSince(began);
  // A store that has failed is not to be synced any more; one whose disk was full is, later.
  if (synced || health_ == Health::kFailed) {
    sync_by_.reset();
  } else {
    sync_by_ = options_.clock->Now() + kResumeInterval;
  }
}

}  // namespace gneiss::engine
