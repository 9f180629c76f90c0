// SPDX-License-Identifier: Apache-2.0
#include "engine/log/truncation.h"

#include <glog/logging.h>

#include <algorithm>
#include <future>
#include <limits>
#include <optional>
#include <string>
#include <tuple>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/database/batch_cursor.h"
#include "engine/database/file_cut.h"
#include "protocol/records/record_batch.h"

// The I/O of one truncation; its decisions are in partition_truncation.cc:
//
//  1. Hold lets what is queued be written and has the log refuse everything else. Retention finds
//     no partition to look at; a compaction or a move that is under way begins anew later.
//  2. RocksDB takes over what is in segments, so that there is one way to cut.
//  3. ReadEnd finds the border between two batches and reads what lies behind it: which batches are
//     to go, and whose they are.
//  4. ProducersBefore finds what was known of these producers at the border. Nobody else's state
//     has changed since. It begins with the producers as they were written down last before the
//     border (PartitionState::RememberProducers), and reads the few megabytes from there on.
//  5. Batches, producers, epochs and aborted transactions go or change in one write, with a note
//     that files still hold some of it. A crash finds the log before it or after it.
//  6. CompleteTruncation reads back what is on disk now. Offsets and watermarks go back, and the
//     log goes on.
//  7. CutFiles has those files written anew, behind all other cuts that wait. Until then retention
//     and log compaction leave the partition alone, lookups by time do not believe its files, and
//     it gets no segments: a repair would replay the deletions of 5 over the files that they
//     become. If the process dies before that, the next start does it.
//
// A log that begins anew is emptied by a deleted range, for which readers do not look: there 7
// comes before the log goes on. Whole files are dropped, so that takes no time. A long end is
// deleted in the same way.

namespace gneiss::engine {
namespace {

using std::chrono::milliseconds;

// What holds a log for other reasons is over in milliseconds; what is wrong with a disk is not.
constexpr milliseconds kHoldPause{1}, kStoreRetry{1000};
// Other truncations of the store queue behind one that waits, for a throttled compaction, say. So
// it fails after this time, and its follower tries again.
constexpr milliseconds kHoldWaitMax{5'000};
// A start goes on without a log whose files cannot be cut, for the disk is full.
constexpr milliseconds kStartDelayMax{10'000};
// So many deleted keys in memory are no burden to readers.
constexpr std::size_t kDeletedKeysMax = 1000;
// More batches than this are deleted as a range, without reading them.
constexpr std::size_t kSingleDeletionsMax = 10'000;

}  // namespace

void Truncation::Begin(const std::shared_ptr<RocksPartitionLog>& log, const Aim& aim,
                       PartitionLog::FetchedDone done) {
  std::shared_ptr<Store> store;
  {
    const MutexLock lock(log->mutex_);
    store = log->place_.store;
  }
  const std::shared_ptr<Truncation> truncation(new Truncation(log, store, aim));
  store->RunInBackground([truncation, done = std::move(done)]() mutable {
    Status cut = truncation->Run();
    truncation->CutFilesLater();
    done(std::move(cut));
  });
}

void Truncation::GoOn(const std::shared_ptr<RocksPartitionLog>& log) {
  std::shared_ptr<Store> store;
  std::shared_ptr<Family> family;
  bool is_awaited = false;
  {
    const MutexLock lock(log->mutex_);
    if (!log->state_.has_cut_files()) return;
    store = log->place_.store;
    family = log->family_;
    is_awaited = log->state_.left_in_files() == format::LeftInFiles::kDeletedRange;
  }
  const std::shared_ptr<Truncation> truncation(new Truncation(log, store, {Kind::kCut, {}}));
  if (family) truncation->without_segments_ = store->TakeSegmentsOver(family).value_or(nullptr);
  std::promise<void> promise;
  const std::future<void> done = promise.get_future();
  store->RunInBackground([truncation, promise = std::move(promise)]() mutable {
    if (!truncation->TryCutFiles().value_or(true)) truncation->CutFilesLater();
    promise.set_value();
  });
  if (is_awaited) done.wait_for(kStartDelayMax);
}

Status Truncation::Run() {
  others_deadline_ = Clock::System().Now() + kHoldWaitMax;
  Status done = Wait({});
  if (done) done = Hold();
  if (done) done = RunHeld();
  if (is_held_) {
    log_->EndTruncation();
    log_->AskForAttention(AttentionList::Look::kRetention);
  }
  if (!done && done.error().code == Errc::kCorrupt)
    log_->read_failures().Report(log_->topic_partition(), kNoOffset, done.error());
  LOG_IF(WARNING, !done) << "log truncation failed partition=" << log_->topic_partition()
                         << " to=" << aim_.offset << " error=" << done.error().detail;
  return done;
}

// ---- Nobody else writes ----

Status Truncation::Hold() {
  std::promise<Status> promise;
  std::future<Status> held = promise.get_future();
  std::move_only_function<void(const Status&)> tell =
      [promise = std::move(promise)](const Status& status) mutable { promise.set_value(status); };
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const bool is_begun, TryHold(tell));
    if (is_begun) return held.get();
    GNEISS_RETURN_IF_ERROR(WaitForOthers());
  }
}

// False as long as the log waits for its first family, or for the end of a move or of another cut.
// `held` runs when all is written that was queued.
Result<bool> Truncation::TryHold(std::move_only_function<void(const Status&)>& held) {
  const MutexLock lock(log_->mutex_);
  GNEISS_RETURN_IF_ERROR(log_->CheckThere());
  GNEISS_RETURN_IF_ERROR(log_->CheckMayTruncate(aim_));
  if (log_->is_being_cut_ || log_->family_requested_ || log_->moving_.next_store != nullptr) {
    return false;
  }
  if (log_->family_ == nullptr && aim_.kind == Kind::kRestart) {
    if (std::exchange(asked_for_family_, true)) {
      return Fail(Errc::kStorage, "its column family could not be created");
    }
    log_->RequestFamily();  // where the log begins is known by that of its family
    return false;
  }
  GNEISS_RETURN_IF_ERROR(log_->HoldForTruncation(aim_, held));
  is_held_ = true;
  store_ = log_->place_.store;
  family_ = log_->family_;
  return true;
}

Status Truncation::RunHeld() {
  if (family_ == nullptr) return {};
  GNEISS_ASSIGN_OR_RETURN(const FamilyClaim claim, ClaimFiles());
  GNEISS_ASSIGN_OR_RETURN(without_segments_, store_->TakeSegmentsOver(family_));
  const Scope scope = log_->ScopeOf(aim_);
  if (scope == Scope::kNothing) return {};
  begins_anew_ = scope == Scope::kAll;
  return begins_anew_ ? BeginAnew(aim_.offset) : CutOff();
}

Result<FamilyClaim> Truncation::ClaimFiles() {
  while (true) {
    if (auto claim = FamilyClaim::Try(family_)) return std::move(*claim);
    GNEISS_RETURN_IF_ERROR(WaitForOthers());
    const MutexLock lock(log_->mutex_);
    GNEISS_RETURN_IF_ERROR(log_->CheckMayTruncate(aim_));  // if it leads now, its producers wait
  }
}

// ---- The cut ----

// Only a tail that is known to be uncommitted is not set aside. The high watermark alone cannot
// tell: it lags on a follower, and after a crash it is some seconds old.
Status Truncation::SetAsideFrom(Offset begin) {
  SetAsideReason reason = SetAsideReason::kTruncated;
  {
    const MutexLock lock(log_->mutex_);
    GNEISS_RETURN_IF_ERROR(log_->CheckMayTruncate(aim_));
    // The leader's retention or a client has deleted all, or the bucket has it.
    if (begin >= log_->log_end_ && !aim_.has_diverged) return {};
    if (begins_anew_) {
      begin = log_->state_.log_start();
      if (log_->config_.is_mirrored && begin == log_->log_end_) return {};  // an emptied cache
    } else if (log_->state_.hole()) {
      reason = SetAsideReason::kAfterGap;
    } else if (begin >= log_->high_watermark_ &&
               log_->state_.epochs().At(begin) >= log_->config_.clean_since) {
      return {};
    }
  }
  GNEISS_RETURN_IF_ERROR(store_->SetAside(log_->ref(), begin, reason));
  return {};
}

Status Truncation::CutOff() {
  const Result<End> read = ReadEnd();
  if (!read) return ResetDamaged(read.error());
  const End& end = *read;
  GNEISS_ASSIGN_OR_RETURN(const auto producers, log_->ProducersBefore(end, Reads()));
  GNEISS_RETURN_IF_ERROR(SetAsideFrom(end.begin));
  Commit commit;
  bool were_right = false;
  {
    const MutexLock lock(log_->mutex_);
    GNEISS_ASSIGN_OR_RETURN(commit, log_->BeginTailWrite(aim_, end, producers));
    were_right = !log_->state_.has_cut_files();
  }
  GNEISS_FAULT_POINT("cut.before_write");
  GNEISS_RETURN_IF_ERROR(WriteCut(std::move(commit)));
  GNEISS_FAULT_POINT("cut.written");
  const bool is_in_no_file =
      !end.is_range && end.batches.size() <= kDeletedKeysMax && IsInNoFile(*family_, end.begin);
  if (!is_in_no_file) DropFilesFrom(end.begin);
  GNEISS_RETURN_IF_ERROR(log_->CompleteTruncation(Scope::kTail, end.begin));
  if (end.is_range) GNEISS_RETURN_IF_ERROR(TryCutFiles());  // appends are refused until it succeeds
  if (is_in_no_file && were_right) std::ignore = NoteFilesAreCut();  // or CutFiles does it
  return {};
}

Result<Truncation::End> Truncation::ReadEnd() const {
  const auto cursor = BatchCursor::Open(family_, ReadTier::kAll, Pinning::kPass);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(aim_.offset));
  const format::EarlierEpochs earlier = log_->earlier_epochs();
  End end{.begin = aim_.offset};
  while (cursor->valid()) {
    // A range over a damaged file would stay for ever, and nothing could be appended.
    if (end.batches.size() == kSingleDeletionsMax && CanRewriteAtCut(*family_, end.begin)) {
      return RangeFrom(end.begin);
    }
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(cursor->bytes()));
    end.Add(header, earlier);
    GNEISS_RETURN_IF_ERROR(cursor->Next());
  }
  return end;
}

Result<Truncation::End> Truncation::RangeFrom(Offset begin) const {
  End end{.begin = begin, .is_range = true};
  const auto note = [&](ProducerId id, const ProducerState::Entry& entry) {
    // The offset of a producer's last marker is not known.
    const bool has_markers = entry.coordinator_epoch >= 0 || entry.batches.empty();
    if (has_markers || entry.batches.front().last_offset >= begin) end.producers.insert(id);
  };
  GNEISS_RETURN_IF_ERROR(log_->VisitProducers({.count_max = SIZE_MAX}, INT64_MIN, note));
  return end;
}

TruncationReads Truncation::Reads() const {
  const auto batches = [this](Offset from, Offset to, const auto& visit) -> Status {
    const auto cursor = BatchCursor::Open(family_, ReadTier::kAll, Pinning::kPass);
    GNEISS_RETURN_IF_ERROR(cursor->Seek(from));
    while (cursor->valid() && cursor->base_offset() < to) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(cursor->bytes()));
      GNEISS_RETURN_IF_ERROR(visit(batch));
      GNEISS_RETURN_IF_ERROR(cursor->Next());
    }
    return {};
  };
  const Family& state = store_->state();
  return {
      batches, std::bind_front(PartitionState::ProducersAt, std::cref(state), log_->ref()),
      std::bind_front(&StoredProducers::Find, StoredProducers(state, family_.get(), log_->ref()))};
}

// All goes, whatever its offset.
Status Truncation::BeginAnew(Offset start) {
  PartitionState::ProducersThen none;
  if (aim_.adopted != nullptr) {  // an erased prefix would take the adopted ones along
    const auto note = [&none](ProducerId id, const auto&) { none[id] = std::nullopt; };
    GNEISS_RETURN_IF_ERROR(log_->VisitProducers({.count_max = SIZE_MAX}, INT64_MIN, note));
  } else if (const LogOffsets own = log_->offsets(); start <= own.local_start) {
    // As a leader it would expire the tiered records below its log start. It adopts them again.
    start = std::min(start, own.log_start);
  }
  GNEISS_RETURN_IF_ERROR(SetAsideFrom(start));
  constexpr Offset kAll{0};
  Commit commit;
  {
    const MutexLock lock(log_->mutex_);
    GNEISS_ASSIGN_OR_RETURN(commit, log_->BeginResetWrite(aim_, start, std::move(none)));
    if (!log_->state_.bound()) log_->AddBinding(commit);
  }
  GNEISS_FAULT_POINT("cut.before_restart");
  GNEISS_RETURN_IF_ERROR(WriteCut(std::move(commit)));
  GNEISS_FAULT_POINT("cut.restarted");
  DropFilesFrom(kAll);
  if (!CanRewriteAtCut(*family_, kAll)) {
    const auto dropped = DropLevelZero(*family_);
    if (dropped.IsIOError()) store_->committer().ReportFailure(dropped);
  }
  GNEISS_RETURN_IF_ERROR(log_->CompleteTruncation(Scope::kAll, start));
  GNEISS_RETURN_IF_ERROR(CutFiles());
  family_->rules()->BeginAnew(start);
  return {};
}

// A diverged tail cannot be repaired, since no other replica has it. After an unclean election this
// replica is out of the ISR, so it may set its whole log aside instead.
Status Truncation::ResetDamaged(const Error& error) {
  Offset start;
  {
    const MutexLock lock(log_->mutex_);
    if (error.code != Errc::kCorrupt ||
        log_->state_.epochs().latest() >= log_->config_.clean_since) {
      return std::unexpected(error);
    }
    start = log_->state_.log_start();
  }
  begins_anew_ = true;
  return BeginAnew(start);
}

// Fails only when it is certain that it is not there, or when the store has failed for good.
Status Truncation::WriteCut(Commit commit) {
  if (commit.cut) commit.cut->family = family_;
  Status written = Write(std::move(commit));
  if (written) return {};
  GNEISS_RETURN_IF_ERROR(AwaitStore());
  return log_->IsTruncationStored() ? Status() : written;
}

Status Truncation::Write(Commit commit) {
  std::promise<Status> promise;
  std::future<Status> written = promise.get_future();
  RocksPartitionLog::Completion done =
      [promise = std::move(promise)](const Status& status) mutable { promise.set_value(status); };
  {
    const MutexLock lock(log_->mutex_);
    GNEISS_RETURN_IF_ERROR(log_->EnqueueAwaited(std::move(commit), done));
  }
  return written.get();
}

// ---- The files ----

// Those that hold nothing else, while nothing new can be in them. The others are rewritten.
void Truncation::DropFilesFrom(Offset end) {
  const format::BatchKey first = format::EncodeBatchKey(end);
  const auto dropped = DropFiles(*family_, {first.data(), first.size()}, format::kBatchKeysEnd);
  if (dropped.IsIOError()) store_->committer().ReportFailure(dropped);
}

Status Truncation::CutFiles() {
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const bool is_done, TryCutFiles());
    if (is_done) return {};
  }
}

// Each attempt queues behind the other truncations of the store, for it may fail for ever.
void Truncation::CutFilesLater() {
  store_->RunInBackground([self = shared_from_this()] {
    if (!self->TryCutFiles().value_or(true)) self->CutFilesLater();
  });
}

// False, after a pause: another attempt may succeed.
Result<bool> Truncation::TryCutFiles() {
  GNEISS_RETURN_IF_ERROR(Wait({}));
  Offset end;
  {
    const MutexLock lock(log_->mutex_);
    if (!log_->state_.has_cut_files()) return true;
    end = log_->state_.cut()->end;
    family_ = log_->family_;  // the partition may have moved
    store_ = log_->place_.store;
  }
  if (const Status cut = family_ ? RewriteAtCut(*family_, end) : Status(); !cut) {
    GNEISS_RETURN_IF_ERROR(AwaitBetterTimes(cut.error()));
    return false;
  }
  GNEISS_FAULT_POINT("cut.files_cut");
  if (NoteFilesAreCut()) return true;
  GNEISS_RETURN_IF_ERROR(AwaitStore());
  GNEISS_RETURN_IF_ERROR(Wait(kStoreRetry));
  return false;
}

Status Truncation::NoteFilesAreCut() {
  Commit commit;
  {
    const MutexLock lock(log_->mutex_);
    format::Cut cut = *log_->state_.cut();
    cut.left = format::LeftInFiles::kNothing;
    commit.facts.push_back({format::CutKey(log_->ref()), format::EncodeCut(cut)});
  }
  GNEISS_RETURN_IF_ERROR(Write(std::move(commit)));
  {
    const MutexLock lock(log_->mutex_);
    log_->state_.EndCut();
    log_->size_.Forget();
  }
  log_->AskForAttention(AttentionList::Look::kRetention);
  return {};
}

// ---- Waiting ----

Status Truncation::Wait(std::chrono::nanoseconds time) {
  if (!store_->worker().Sleep(time)) return Fail(Errc::kShuttingDown, "the engine is closing");
  const MutexLock lock(log_->mutex_);
  return log_->CheckThere();
}

Status Truncation::WaitForOthers() {
  if (Clock::System().Now() < others_deadline_) return Wait(kHoldPause);
  return Fail(Errc::kTimedOut, "a compaction or a move still uses the log");
}

// After files could not be cut. Where one is damaged only BeginAnew helps, which drops it unread.
Status Truncation::AwaitBetterTimes(const Error& failure) {
  if (failure.code == Errc::kCorrupt) {
    LOG(ERROR)
        << "retention and log compaction are suspended: the log was truncated in a file that "
        << "is damaged partition=" << log_->topic_partition() << " error=" << failure.detail;
    return std::unexpected(failure);
  }
  // Of a full disk the committer has to know, for it is what has RocksDB go on. Anything else may
  // be that the partition was deleted.
  if (failure.code == Errc::kDiskFull) {
    store_->committer().ReportFailure(ToRocks(failure));
    GNEISS_RETURN_IF_ERROR(AwaitStore());
  }
  return Wait(kStoreRetry);
}

// Until it takes writes again.
Status Truncation::AwaitStore() {
  while (true) {
    Status health = store_->committer().health();
    if (health || health.error().code != Errc::kDiskFull) return health;
    GNEISS_RETURN_IF_ERROR(Wait(kStoreRetry));
  }
}

}  // namespace gneiss::engine
