// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/cold_reads.h"

#include <algorithm>
#include <cstdint>
#include <exception>

#include "engine/api/log_gaps.h"
#include "server/base/limits.h"
#include "server/replica/fetch/fetch_pass.h"
#include "server/replica/partitions/view_charge.h"

namespace gneiss::server {

void ColdRead::Perform(ResponseAccount* account) {
  limits.memory_max = AllowanceOf(account);
  view = log->Read(from, limits);
  if (view && view->batches.empty() && limits.at_least_one_batch &&
      limits.upper_bound < before.high_watermark)
    view = engine::ReadGap(*log, from, limits);
  if (view) lacks_memory = !ChargeView(account, *log, limits.at_least_one_batch, *view);
  if (view && !view->batches.empty()) end = OffsetBehind(view->batches.back());
}

struct ColdReads::Job {
  int log_dir = 0;
  Terms terms;
  std::vector<ColdRead> reads;
  std::size_t next = 0, bytes = 0;
  TimePoint began = Clock::System().Now();
};

bool ColdReads::Any(bool LogDir::* state) const {
  return std::ranges::any_of(log_dirs_, [state](const auto& dir) { return dir.second.*state; });
}

bool ColdReads::Start(std::vector<ColdRead> reads, const Terms& terms) {
  std::map<int, std::shared_ptr<Job>> jobs;
  bool awaits_first = false;
  {
    const MutexLock lock(mutex_);
    for (ColdRead& read : reads) {
      const bool is_first = &read == &reads.front();  // a result of it, if any, was of no use
      if (!is_first && results_.contains({read.log.get(), read.from})) continue;
      const int index = read.log_dir;
      const LogDir& dir = log_dirs_[index];
      if (dir.is_busy) continue;
      if (is_first) awaits_first = !dir.is_slow;
      std::shared_ptr<Job>& job = jobs[index];
      if (job == nullptr) job = std::make_shared<Job>(Job{index, terms, {}});
      job->reads.push_back(std::move(read));
    }
    for (const auto& [index, job] : jobs) {
      LogDir& dir = log_dirs_[index];
      dir.is_busy = true;
      dir.is_awaited = !dir.is_slow;
    }
  }
  for (const auto& [index, job] : jobs) Submit(job);
  return awaits_first;
}

void ColdReads::Submit(const std::shared_ptr<Job>& job) {
  job->terms.submit(job->log_dir, [self = shared_from_this(), job](bool is_dropped) {
    self->RunTurn(job, is_dropped);
  });
}

// False: the job is complete.
bool ColdReads::ReadNext(Job& job) {
  ColdRead read = std::move(job.reads[job.next++]);
  const std::size_t left = job.terms.bytes_max - job.bytes;
  read.limits.bytes_max = std::min(read.limits.bytes_max, left);
  read.limits.at_least_one_batch &= job.bytes == 0;
  if (read.last_epoch != kNoLeaderEpoch)
    read.epoch_end =
        engine::EndOfEpochForConsumer(*read.log, read.last_epoch, engine::ReadTier::kAll);
  if (read.from < read.limits.upper_bound) read.Perform(job.terms.account.get());
  bool is_full = read.lacks_memory;
  if (read.view && read.view->bytes > 0) {
    job.bytes += read.view->bytes;
    is_full |= read.view->bytes >= left ||
               (read.limits.bytes_max == left && read.end < read.limits.upper_bound);
  }
  read.done_at = Clock::System().Now();
  const MutexLock lock(mutex_);
  std::swap(results_[{read.log.get(), read.from}], read);
  return !is_full && job.next < job.reads.size();
}

void ColdReads::RunTurn(const std::shared_ptr<Job>& job, bool is_dropped) {
  const TimePoint began = Clock::System().Now();
  bool goes_on = !is_dropped;
  try {
    while (goes_on && Clock::System().Now() - began < limits::kStorageTurn)
      goes_on = ReadNext(*job);
    if (goes_on) Submit(job);
  } catch (const std::exception&) {  // out of memory
    goes_on = false;
    is_dropped = true;
  }
  const TimePoint now = Clock::System().Now();
  std::function<void()> wake;
  {
    const MutexLock lock(mutex_);
    thread_time_ += now - began;
    was_dropped_ |= is_dropped;
    has_news_ = true;
    // A job that goes on may be running on another thread by now.
    if (!goes_on && job->next > 0) bytes_per_read_ = job->bytes / job->next;
    if (!goes_on) log_dirs_[job->log_dir] = {.is_slow = now - job->began > job->terms.patience};
    if (!Any(&LogDir::is_awaited)) wake.swap(wake_);
  }
  if (wake) wake();
}

std::size_t ColdReads::ReadsToFill(std::size_t bytes) const {
  constexpr std::size_t kSpare = 16;
  const MutexLock lock(mutex_);
  if (bytes_per_read_ == 0) return SIZE_MAX;
  const std::size_t reads = bytes / bytes_per_read_;
  return reads + (reads / 8) + kSpare;
}

bool ColdReads::WatchAwaited(std::function<void()> wake) {
  const MutexLock lock(mutex_);
  if (!Any(&LogDir::is_awaited)) return false;
  wake_.swap(wake);
  return true;
}

void ColdReads::StopAwaiting() {
  const MutexLock lock(mutex_);
  for (auto& [index, dir] : log_dirs_) dir.is_awaited = false;
  has_news_ = false;
}

void ColdReads::WatchNews(std::function<void()> wake) {
  if (const MutexLock lock(mutex_); !has_news_ && Any(&LogDir::is_busy)) return wake_.swap(wake);
  wake();
}

std::optional<ColdRead> ColdReads::Take(const engine::PartitionLog& log, Offset from,
                                        const engine::ReadLimits& limits) {
  Results of_log;  // those at other offsets are outdated
  {
    const MutexLock lock(mutex_);
    for (auto next = results_.lower_bound({&log, Offset(INT64_MIN)});
         next != results_.end() && next->first.first == &log;)
      of_log.insert(results_.extract(next++));
  }
  const auto found = of_log.find({&log, from});
  if (found == of_log.end()) return std::nullopt;
  ColdRead& read = found->second;
  if (read.limits.upper_bound > limits.upper_bound) return std::nullopt;
  const bool is_recent = Clock::System().Now() - read.done_at < limits::kStaysInPageCache;
  if (!read.view) return std::move(read);
  engine::BatchList& batches = read.view->batches;
  // To a reader that is owed a batch, an empty view says that there is none.
  if (batches.empty() && limits.at_least_one_batch &&
      (!read.limits.at_least_one_batch || read.lacks_memory ||
       read.limits.upper_bound < limits.upper_bound))
    return std::nullopt;
  if (!is_recent && !batches.IsResident()) {
    AwaitNextJob(read.log_dir);
    return std::nullopt;
  }
  if (read.view->bytes > limits.bytes_max) {
    const std::size_t least = limits.at_least_one_batch ? 1 : 0;
    read.view->bytes =
        batches.Truncate(std::max(batches.CountWithin(limits.bytes_max, SIZE_MAX), least));
    if (batches.empty()) AwaitNextJob(read.log_dir);
    read.end = batches.empty() ? kNoOffset : OffsetBehind(batches.back());
  }
  return std::move(read);
}

std::optional<engine::EpochEnd> ColdReads::EndOfEpoch(const engine::PartitionLog& log, Offset from,
                                                      LeaderEpoch epoch) {
  const std::uint64_t reloads = log.offsets().reloads;
  const MutexLock lock(mutex_);
  const auto found = results_.find({&log, from});
  if (found == results_.end()) return std::nullopt;
  const ColdRead& read = found->second;
  return read.last_epoch == epoch && read.before.reloads == reloads ? read.epoch_end : std::nullopt;
}

void ColdReads::AwaitNextJob(int log_dir) {
  const MutexLock lock(mutex_);
  log_dirs_[log_dir].is_slow = false;
}

bool ColdReads::was_dropped() const {
  const MutexLock lock(mutex_);
  return was_dropped_;
}

TimePoint::duration ColdReads::TakeThreadTime() {
  const MutexLock lock(mutex_);
  return std::exchange(thread_time_, {});
}

bool ColdReads::ClaimExpiry() {
  const MutexLock lock(mutex_);
  return (!results_.empty() || Any(&LogDir::is_busy)) && !std::exchange(has_expiry_, true);
}

bool ColdReads::Expire(TimePoint now) {
  const MutexLock lock(mutex_);
  for (auto next = results_.begin(); next != results_.end();) {
    const auto result = next++;
    if (now - result->second.done_at < kResultAgeMax) continue;
    log_dirs_[result->second.log_dir].is_slow = false;  // see AwaitNextJob
    results_.erase(result);
  }
  has_expiry_ = !results_.empty() || Any(&LogDir::is_busy);
  return has_expiry_;
}

}  // namespace gneiss::server
