// SPDX-License-Identifier: Apache-2.0
#include "engine/move/log_move.h"

#include <glog/logging.h>

#include <future>
#include <optional>
#include <utility>

namespace gneiss::engine {

Result<std::shared_ptr<Family>> LogMove::PauseCleaning() {
  std::shared_ptr<Family> family;
  {
    MutexLock lock(log_->mutex_);
    GNEISS_RETURN_IF_ERROR(log_->CheckOpen());
    GNEISS_RETURN_IF_ERROR(log_->committer().health());  // or all would be copied in vain
    if (log_->family_requested_)
      return Fail(Errc::kWouldBlock, "its column family is being created");
    log_->moving_.cleaning_paused = true;
    cuts_ = log_->cuts_;
    family = log_->family_;
  }
  if (family == nullptr) return family;
  family->rules()->PauseCleaning(true);
  // Who had the claim before may not have seen the pause.
  if (!FamilyClaim::Try(family)) return Fail(Errc::kWouldBlock, "its files are being rewritten");
  return family;
}

void LogMove::ResumeCleaning() {
  MutexLock lock(log_->mutex_);
  log_->moving_.cleaning_paused = false;
  log_->moving_.noted_facts.reset();
  if (log_->family_ != nullptr) log_->family_->rules()->PauseCleaning(false);
}

void LogMove::NoteFacts() {
  MutexLock lock(log_->mutex_);
  log_->moving_.noted_facts.emplace();
}

Result<LogMove::Held> LogMove::HoldWrites(const std::shared_ptr<Store>& next,
                                          const std::shared_ptr<Family>& copied) {
  next->Register(log_->Shared());
  std::future<Status> written;
  {
    MutexLock lock(log_->mutex_);
    GNEISS_RETURN_IF_ERROR(log_->CheckOpen());
    if (log_->family_requested_ || log_->family_ != copied) {
      return Fail(Errc::kWouldBlock, "its column family was created concurrently");
    }
    if (log_->cuts_ != cuts_) return Fail(Errc::kWouldBlock, "the log was truncated concurrently");
    if (!log_->moving_.noted_facts) return Fail(Errc::kWouldBlock, "its store has lost writes");
    Commit last;       // of nothing: done when all before it is
    last.sync = true;  // a deferred fsync must not be overtaken by a write to the next store
    GNEISS_ASSIGN_OR_RETURN(last.admission, log_->committer().Admit(0));
    std::promise<Status> promise;
    written = promise.get_future();
    last.done = [promise = std::move(promise)](const Status& status) mutable {
      promise.set_value(status);
    };
    log_->Enqueue(std::move(last));
    log_->moving_.next_store = next;
    log_->moving_.lost_while_held = false;
  }
  if (Status status = written.get(); !status) {
    GoOnAsBefore();
    return std::unexpected(std::move(status.error()));
  }
  MutexLock lock(log_->mutex_);
  Held held{.log_end = log_->log_end_, .facts = {log_->MarksFact()}};
  const std::string prefix = format::PartitionPrefix(log_->ref_);
  for (auto& [key, value] : *log_->moving_.noted_facts) {
    if (key.starts_with(prefix)) held.facts.push_back({key, std::move(value)});
  }
  log_->moving_.noted_facts.reset();
  return held;
}

void LogMove::GoOn(Place place, std::shared_ptr<Family> family) {
  std::vector<Commit> failed;
  std::shared_ptr<Store> store;
  bool dropped = false;
  {
    MutexLock lock(log_->mutex_);
    log_->place_ = std::move(place);
    store = log_->place_.store;
    log_->moving_.next_store.reset();
    dropped = log_->dropped_;
    if (!dropped) {
      if (log_->family_ != nullptr)
        family->rules()->DropBelow(log_->family_->rules()->drop_below());
      log_->family_ = std::move(family);
      if (log_->family_ != nullptr) {
        log_->state_.set_bound();
        log_->FitSegments();
      }
    }
    if (dropped || log_->moving_.lost_while_held) {
      failed = log_->TakeBackWaiting();
    } else if (log_->family_ != nullptr) {
      for (Commit& commit : std::exchange(log_->waiting_, {})) {
        if (commit.batch) commit.batch->family = log_->family_;
        log_->Enqueue(std::move(commit));
      }
    } else if (!log_->waiting_.empty()) {
      log_->RequestFamily();
    }
  }
  RocksPartitionLog::FailAll(std::move(failed), store->committer(),
                             dropped ? Fail(Errc::kNotFound, "the partition was deleted")
                                     : Fail(Errc::kStorage, "an earlier write failed"));
  if (dropped) store->Erase(log_->ref_);
}

void LogMove::GoOnAsBefore() {
  std::vector<Commit> failed;
  std::shared_ptr<Store> home, next;
  bool dropped = false;
  {
    MutexLock lock(log_->mutex_);
    home = log_->place_.store;
    next = std::exchange(log_->moving_.next_store, nullptr);
    dropped = log_->dropped_;
    if (!log_->waiting_.empty() || log_->moving_.lost_while_held) failed = log_->TakeBackWaiting();
  }
  RocksPartitionLog::FailAll(std::move(failed), next->committer(),
                             dropped ? Fail(Errc::kNotFound, "the partition was deleted")
                                     : Fail(Errc::kStorage, "the partition's move was aborted"));
  if (dropped) home->Erase(log_->ref_);
}

void LogMove::GoOffline() {
  {
    MutexLock lock(log_->mutex_);
    log_->moving_.misplaced = true;
  }
  LOG(ERROR) << "partition is offline until a restart determines its log directory partition="
             << log_->options_.tp;
  GoOnAsBefore();
}

}  // namespace gneiss::engine
