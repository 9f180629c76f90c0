// SPDX-License-Identifier: Apache-2.0
#include "server/share/dead_letters/dead_letter_queue.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include <pthread.h>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/base/burst_log.h"
#include "server/base/limits.h"
#include "server/base/text.h"

namespace gneiss::server {

class DeadLetterQueue::Worker : public std::enable_shared_from_this<Worker> {
 public:
  struct Job {
    DeadLetterRange range;
    std::weak_ptr<const void> owner;
    Done done;
  };

  explicit Worker(SendDeadLetters send) : send_(std::move(send)) {}

  void Add(Job job) {
    Post([this, added = std::move(job)]() mutable {
      const DeadLetterRange& range = added.range;
      const auto [it, is_new] =
          backlogs_.try_emplace(Key(range.group, range.topic_id, range.tp.partition));
      it->second.jobs.push_back(std::move(added));
      if (is_new) Schedule(it);
    });
  }

  void Stop() EXCLUDES(mutex_) {
    std::thread thread;
    std::vector<Task> dropped;
    {
      const MutexLock lock(mutex_);
      stopped_ = true;
      thread.swap(thread_);
      dropped.swap(tasks_);
      wake_.NotifyOne();
    }
    if (thread.joinable()) thread.join();
  }

  std::map<std::string, DeadLetterCounters> counters() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return counters_;
  }

 private:
  static constexpr std::size_t kRangesPerAttempt = 500;
  static constexpr std::size_t kInFlightBytesMax = std::size_t{8} << 20;
  static constexpr std::chrono::milliseconds kFirstBackoff{20};
  static constexpr std::chrono::milliseconds kLongestBackoff{2'000};

  // Of one share partition. It is either in due_ or has an attempt in flight.
  struct Backlog {
    std::deque<Job> jobs;
    std::size_t bytes_in_flight = 0;
    Backoff backoff{kFirstBackoff, kLongestBackoff};
    std::string logged_error;
  };
  using Key = std::tuple<std::string, Uuid, PartitionId>;
  using Backlogs = std::map<Key, Backlog>;
  using Task = std::move_only_function<void()>;

  void Post(Task task) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    tasks_.push_back(std::move(task));
    if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
    wake_.NotifyOne();
  }

  void Run() {
    ::pthread_setname_np(::pthread_self(), "dead-letters");
    while (auto tasks = AwaitTasks()) {
      for (Task& task : *tasks) task();
      if (UntilNextAttempt().count() <= 0) Attempt(due_.extract(due_.begin()).mapped());
    }
    backlogs_.clear();
  }

  // None after Stop.
  std::optional<std::vector<Task>> AwaitTasks() EXCLUDES(mutex_) {
    const std::chrono::nanoseconds wait = UntilNextAttempt();
    const MutexLock lock(mutex_);
    if (tasks_.empty() && !stopped_ && wait.count() > 0) wake_.WaitFor(mutex_, wait);
    if (stopped_) return std::nullopt;
    return std::exchange(tasks_, {});
  }

  std::chrono::nanoseconds UntilNextAttempt() const {
    if (due_.empty() || bytes_in_flight_ >= kInFlightBytesMax) return std::chrono::hours(1);
    return due_.begin()->first - Clock::System().Now();
  }

  void Schedule(Backlogs::iterator it) {
    due_.emplace(Clock::System().Now() + it->second.backoff.delay(), it);
  }

  void Attempt(Backlogs::iterator it) {
    Backlog& backlog = it->second;
    std::erase_if(backlog.jobs, [](const Job& job) { return job.owner.expired(); });
    if (backlog.jobs.empty()) {
      backlogs_.erase(it);
      return;
    }
    std::vector<DeadLetterRange> ranges(std::min(backlog.jobs.size(), kRangesPerAttempt));
    for (std::size_t i = 0; i < ranges.size(); ++i) ranges[i] = backlog.jobs[i].range;
    backlog.bytes_in_flight =
        send_(ranges, [self = shared_from_this(), it](Result<DeadLetterProgress> sent) {
          self->Post(
              [worker = self.get(), it, result = std::move(sent)] { worker->Finish(it, result); });
        });
    bytes_in_flight_ += backlog.bytes_in_flight;
  }

  void Finish(Backlogs::iterator it, const Result<DeadLetterProgress>& result) {
    bytes_in_flight_ -= it->second.bytes_in_flight;
    Count(std::get<std::string>(it->first), result);
    if (result) {
      Advance(it->second, *result);
    } else {
      BackOff(it->second, result.error());
    }
    Schedule(it);
  }

  void Count(const std::string& group, const Result<DeadLetterProgress>& result) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    const bool is_shown = counters_.size() < limits::kMetricGroupsMax || counters_.contains(group);
    DeadLetterCounters& counted = counters_[is_shown ? group : ""];
    if (result) {
      counted.written += result->records;
    } else {
      ++counted.failures;
    }
  }

  static void Advance(Backlog& backlog, const DeadLetterProgress& progress) {
    backlog.backoff.Reset();
    backlog.logged_error.clear();
    for (std::size_t i = 0; i < progress.ranges; ++i) {
      if (!backlog.jobs.front().owner.expired()) backlog.jobs.front().done();
      backlog.jobs.pop_front();
    }
    if (progress.next != kNoOffset) backlog.jobs.front().range.first = progress.next;
  }

  static void BackOff(Backlog& backlog, const Error& error) {
    backlog.backoff.Next();
    // A leader change or a topic creation is over before the backoff has grown.
    if (!backlog.backoff.is_at_max() || backlog.logged_error == error.detail) return;
    backlog.logged_error = error.detail;
    const DeadLetterRange& range = backlog.jobs.front().range;
    LOG_BURST(WARNING, "cannot write dead letters, retrying")
        << " group=" << Quotable(range.group) << " partition=" << range.tp << ": " << error.detail;
  }

  const SendDeadLetters send_;

  Mutex mutex_;
  CondVar wake_;
  std::vector<Task> tasks_ GUARDED_BY(mutex_);
  std::map<std::string, DeadLetterCounters> counters_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::thread thread_ GUARDED_BY(mutex_);

  // Of the thread alone.
  Backlogs backlogs_;
  std::multimap<TimePoint, Backlogs::iterator> due_;
  std::size_t bytes_in_flight_ = 0;
};

DeadLetterQueue::DeadLetterQueue(SendDeadLetters send)
    : worker_(std::make_shared<Worker>(std::move(send))) {}

void DeadLetterQueue::Write(DeadLetterRange range, std::weak_ptr<const void> owner, Done done) {
  worker_->Add({std::move(range), std::move(owner), std::move(done)});
}

void DeadLetterQueue::Stop() { worker_->Stop(); }

std::map<std::string, DeadLetterCounters> DeadLetterQueue::counters() const {
  return worker_->counters();
}

}  // namespace gneiss::server
