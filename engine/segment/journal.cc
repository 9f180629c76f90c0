// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/journal.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "engine/api/commit_burst.h"
#include "engine/base/parallel.h"
#include "engine/base/rocks_status.h"
#include "engine/files/rocks_file_system.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

// With more, checkpoints are not keeping up, and the writer fsyncs the segments itself.
constexpr std::size_t kJournalFilesMax = 4;
// These two limit how long a deleted record stays in the journal.
constexpr std::chrono::seconds kJournalAgeMax{30}, kSpareJournalAgeMax{45};
constexpr std::size_t kSyncThreads = 16;

bool IsForGood(const Status& status) { return !status && status.error().code != Errc::kDiskFull; }

// Its records might continue bytes that are neither journaled nor in their segment.
bool FollowsFailure(const Journal::Request& request) {
  const MutexLock lock(request.member->mutex);
  return !request.member->failed.empty();
}

}  // namespace

std::size_t SyncThreadsOf(std::size_t wanted) {
  constexpr std::size_t kHeadroomPerThread = std::size_t{256} << 20;
  return std::min(wanted, 2 + (ProcessMemory::Own().Headroom() / kHeadroomPerThread));
}

Journal::Journal(const std::filesystem::path& log_dir, std::shared_ptr<rocksdb::FileSystem> files,
                 std::function<bool()> is_low_on_space)
    : directory_(log_dir / kJournalDirectory),
      file_system_(std::move(files)),
      is_low_on_space_(std::move(is_low_on_space)),
      syncers_("segment-sync",
               {.threads_max = kSyncThreads - 1, .idle_max = std::chrono::seconds(2)}) {}

Journal::~Journal() {
  writer_.Stop();
  checkpointer_.Stop();
  tail_writer_.Stop();
  std::error_code not_empty;
  std::filesystem::remove(directory_, not_empty);
}

// Concurrent fsyncs share flushes of the disk's cache.
Status Journal::RunSyncs(std::size_t tasks, const std::function<Status(std::size_t)>& task) {
  const std::size_t threads = SyncThreadsOf(kSyncThreads);
  std::vector<Status> results(tasks);
  RunInParallel(syncers_, tasks, threads, [&](std::size_t i) { results[i] = task(i); });
  Status worst;
  for (Status& one : results) {
    if (!one && !IsForGood(worst)) worst = std::move(one);
  }
  return worst;
}

// ---- Writing ----

void Journal::Submit(Request request) {
  {
    const MutexLock lock(queue_mutex_);
    queue_.push_back(std::move(request));
    if (std::exchange(is_writing_, true)) return;
  }
  if (!writer_.Post([this] { RunWrites(); })) RunWrites();
}

void Journal::AwaitWriter() {
  const MutexLock lock(queue_mutex_);
  for (const std::uint64_t turn = turns_; is_writing_ && turns_ == turn;)
    turn_ended_.Wait(queue_mutex_);
}

// What is submitted during one fsync shares the next.
void Journal::RunWrites() {
  for (std::vector<Request> requests;; requests.clear()) {
    {
      const MutexLock lock(queue_mutex_);
      ++turns_;
      turn_ended_.NotifyAll();
      requests.swap(queue_);
      is_writing_ = !requests.empty();
      if (!is_writing_) return;
    }
    const bool is_journaled = std::ranges::none_of(requests, FollowsFailure) && Write(requests);
    std::vector<Entry> due;
    {
      const CommitBurst burst;  // an event loop is woken once for all of them
      for (Request& request : requests) {
        const Status status = is_journaled ? WriteDueTails(request, due) : SyncSegmentsOf(request);
        if (!status) {
          const MutexLock lock(request.member->mutex);
          for (const Append& one : request.appends) request.member->failed.push_back(one.segment);
        }
        request.appends.clear();  // the store may be closed after `done`
        request.done(status);
      }
    }
    if (due.empty()) continue;
    // A tail that is not written now waits for the checkpoint.
    std::ignore = tail_writer_.Post([due = std::move(due)] {
      for (const Entry& entry : due) std::ignore = WithSegment(entry, &Segment::WriteTailBehind);
    });
  }
}

bool Journal::Write(const std::vector<Request>& requests) {
  const MutexLock writing(write_mutex_);
  File* const file = OpenFile();
  if (file == nullptr) return false;
  records_.clear();
  for (const Request& request : requests) {
    const MutexLock lock(mutex_);
    for (const auto& [segment, added] : request.appends) {
      if (segment->EnterJournalFile(file->number)) {
        file->entries.push_back({request.member, segment->name(), segment});
        file->names[request.member->store].insert(segment->name());
      }
      records_.push_back({request.member->store, segment->name(), added.position,
                          added.previous_checksum, added.blocks.text()});
    }
  }
  const Status written = file->file->Write(records_);
  LOG_IF_EVERY_N(WARNING, !written, 100)
      << "fsyncing each segment instead: " << written.error().detail;
  file->has_failed = !written;
  if (!written || file->file->bytes() >= file_bytes_) CloseFile();
  return written.has_value();
}

// The result stays valid until CloseFile.
Journal::File* Journal::OpenFile() {
  std::optional<JournalFile::Spare> spare;
  {
    const MutexLock lock(mutex_);
    if (!files_.empty() && files_.back().is_open()) return &files_.back();
    if (files_.size() == kJournalFilesMax) return nullptr;
    if (!spares_.empty()) {
      spare = std::move(spares_.front().file);
      spares_.pop_front();
    }
  }
  if (!spare && !(file_system_->CreateDirIfMissing(directory_, {}, nullptr).ok() &&
                  SyncNames(*file_system_, directory_.parent_path()).ok())) {
    return nullptr;
  }
  auto opened = JournalFile::Open(*file_system_, directory_, ++last_number_, spare);
  if (!opened) {
    if (spare) file_system_->DeleteFile(spare->path, {}, nullptr).PermitUncheckedError();
    return nullptr;
  }
  const MutexLock lock(mutex_);
  if (!is_checkpointing_)
    is_checkpointing_ = checkpointer_.Post([this] { RunCheckpoints(); }).has_value();
  return &files_.emplace_back(std::move(*opened), last_number_, Clock::System().Now());
}

void Journal::CloseFile() {
  const MutexLock lock(mutex_);
  if (!files_.empty() && files_.back().is_open())
    files_.back().open_time = Clock::System().Now() - files_.back().created_at;
  checkpointer_.Wake();
}

Status Journal::SyncSegmentsOf(const Request& request) {
  for (const Append& append : request.appends) append.segment->BeginSync();
  return RunSyncs(request.appends.size(),
                  [&](std::size_t i) { return request.appends[i].segment->Sync(); });
}

// Writers wait for the tails that there is no memory for.
Status Journal::WriteDueTails(const Request& request, std::vector<Entry>& later) {
  for (const auto& [segment, added] : request.appends) {
    if (added.is_over_budget) {
      GNEISS_RETURN_IF_ERROR(segment->WriteTail());
    } else if (added.is_tail_full) {
      later.push_back({request.member, segment->name(), segment});
    }
  }
  return {};
}

// A segment that is gone was ingested or deleted, unless its whole store has left.
Status Journal::WithSegment(const Entry& entry, Status (Segment::*action)()) {
  const std::shared_lock present(entry.member->leaving);
  if (entry.member->has_left) return Fail(Errc::kStorage, "the store is closed");
  const std::shared_ptr<Segment> segment = entry.segment.lock();
  Status done = segment != nullptr ? std::invoke(action, *segment) : Status();
  if (IsForGood(done)) entry.member->on_failure(done.error());
  return done;
}

// ---- Checkpoints ----

bool Journal::HasRecords(int store, const std::optional<SegmentFile>& name) const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(files_, [&](const File& file) {
    const auto names = file.names.find(store);
    return names != file.names.end() && (!name || names->second.contains(*name));
  });
}

Status Journal::Checkpoint() {
  ++awaited_checkpoints_;  // before CloseFile wakes the checkpointer
  {
    const MutexLock writing(write_mutex_);
    CloseFile();
  }
  const Status done = CheckpointClosedFiles(false);
  --awaited_checkpoints_;
  return done ? DeleteSpares(TimePoint::max()) : done;
}

// A checkpoint gives back the disk space of the journal, and the memory of the tails.
bool Journal::NeedsRoom() const {
  return is_low_on_space_() ||
         (ProcessMemory::Own().IsShort() && SegmentTail::BytesOfProcess() > kTailBytesMax);
}

bool Journal::IsHurried() const {
  const MutexLock lock(mutex_);
  return awaited_checkpoints_ > 0 || files_.size() > 2;
}

bool Journal::IsFileDue() {
  const bool needs_room = NeedsRoom();
  const MutexLock lock(mutex_);
  return !files_.empty() && files_.back().is_open() &&
         (needs_room || Clock::System().Now() - files_.back().created_at > kJournalAgeMax);
}

void Journal::RunCheckpoints() {
  while (checkpointer_.WaitFor(std::chrono::seconds(1))) {
    if (IsFileDue()) {
      const MutexLock writing(write_mutex_);
      CloseFile();
    }
    Status done = CheckpointClosedFiles(true);
    const Status deleted = DeleteSpares(
        is_low_on_space_() ? TimePoint::max() : Clock::System().Now() - kSpareJournalAgeMax);
    if (done) done = deleted;
    LOG_IF_EVERY_N(WARNING, !done && !checkpointer_.is_stopping(), 60)
        << "a checkpoint of the journal is postponed: " << done.error().detail;
    const MutexLock lock(mutex_);
    is_checkpointing_ = !files_.empty() || !spares_.empty();
    if (!is_checkpointing_) return;
  }
}

// Under load more files are closed meanwhile. They are left for the next call.
Status Journal::CheckpointClosedFiles(bool is_background) {
  const MutexLock one_at_a_time(checkpoint_mutex_);
  for (std::size_t left = kJournalFilesMax; left > 0; --left) {
    File* file = nullptr;  // stays in place, and the writer leaves it alone once it is closed
    {
      const MutexLock lock(mutex_);
      if (files_.empty() || files_.front().is_open()) return {};
      file = &files_.front();
    }
    file->has_failed |= !file->file->Close();
    if (!file->is_covered) GNEISS_RETURN_IF_ERROR(SyncEntries(*file, is_background));
    file->is_covered = true;
    GNEISS_RETURN_IF_ERROR(Recycle(*file, is_background));
    const MutexLock lock(mutex_);
    files_.pop_front();
  }
  return {};
}

// The journal's own fsyncs queue behind those of segments. So while nobody waits, these are spread
// over most of the time that the next file will take to fill.
// A store that has failed or left must not hold up the others: it gets a copy of its records.
Status Journal::SyncEntries(File& file, bool is_background) {
  constexpr std::size_t kHurriedAtOnce = 64;
  std::vector<Status> synced(file.entries.size());
  const TimePoint began = Clock::System().Now();
  const auto spread = std::min<std::chrono::nanoseconds>(*file.open_time, kJournalAgeMax) * 3 / 4;
  for (std::size_t first = 0, count = 0; first < synced.size(); first += count) {
    if (is_background && !IsHurried() && !NeedsRoom())
      checkpointer_.Wait(began + spread * static_cast<std::int64_t>(first) / std::ssize(synced));
    if (is_background && checkpointer_.is_stopping()) return Fail(Errc::kShuttingDown, "stopped");
    count = std::min(IsHurried() ? kHurriedAtOnce : 1, synced.size() - first);
    std::ignore = RunSyncs(count, [&](std::size_t i) {
      return synced[first + i] = WithSegment(file.entries[first + i], &Segment::Sync);
    });
  }
  std::set<int> failed;
  for (std::size_t i = 0; i < synced.size(); ++i) {
    if (IsForGood(synced[i])) failed.insert(file.entries[i].member->store);
  }
  for (std::size_t i = 0; i < synced.size(); ++i) {
    if (!failed.contains(file.entries[i].member->store)) GNEISS_RETURN_IF_ERROR(synced[i]);
  }
  for (const int store : failed) {
    if (file.copied.contains(store)) continue;  // by an earlier attempt
    GNEISS_RETURN_IF_ERROR(WriteStoreJournal(*file_system_, file.file->path(), store));
    file.copied.insert(store);
  }
  return {};
}

Status Journal::Recycle(File& file, bool is_background) {
  const std::filesystem::path& path = file.file->path();
  const auto spare = std::filesystem::path(path).replace_extension(kSpareJournalExtension);
  const bool is_kept = is_background && !file.has_failed && !is_low_on_space_();
  const rocksdb::IOStatus gone = is_kept ? file_system_->RenameFile(path, spare, {}, nullptr)
                                         : file_system_->DeleteFile(path, {}, nullptr);
  if (is_kept && gone.ok()) {
    const MutexLock lock(mutex_);
    spares_.push_back({{spare, file.file->bytes()}, Clock::System().Now()});
  }
  if (!gone.IsPathNotFound()) GNEISS_RETURN_IF_ERROR(FromRocks(gone, "remove " + path.string()));
  return FromRocks(SyncNames(*file_system_, directory_), "sync " + directory_.string());
}

Status Journal::DeleteSpares(TimePoint older_than) {
  while (true) {
    std::filesystem::path path;
    {
      const MutexLock lock(mutex_);
      if (spares_.empty() || spares_.front().since >= older_than) return {};
      path = std::move(spares_.front().file.path);
      spares_.pop_front();
    }
    const rocksdb::IOStatus deleted = file_system_->DeleteFile(path, {}, nullptr);
    if (!deleted.IsPathNotFound())
      GNEISS_RETURN_IF_ERROR(FromRocks(deleted, "delete " + path.string()));
  }
}

}  // namespace gneiss::engine
