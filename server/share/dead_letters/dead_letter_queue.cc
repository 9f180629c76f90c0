// SPDX-License-Identifier: Apache-2.0
#include "server/share/dead_letters/dead_letter_queue.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include <atomic>
#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/base/burst_log.h"
#include "server/base/limits.h"
#include "server/base/text.h"

namespace gneiss::server {

class DeadLetterQueue::State : public std::enable_shared_from_this<State> {
 public:
  struct Job {
    DeadLetterRange range;
    std::weak_ptr<const void> owner;
    Done done;
  };

  explicit State(SendDeadLetters send) : send_(std::move(send)) {}

  void Add(Job job) {
    Post([this, added = std::move(job)]() mutable {
      const DeadLetterRange& range = added.range;
      const auto [it, is_new] =
          backlogs_.try_emplace(Key(range.group, range.topic_id, range.tp.partition));
      it->second.jobs.push_back(std::move(added));
      if (is_new) Schedule(it);
    });
  }

  void Stop() {
    worker_.Stop();
    send_ = nullptr;
    backlogs_.clear();
  }

  std::map<std::string, DeadLetterCounters> counters() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return counters_;
  }

 private:
  static constexpr std::size_t kRangesPerAttempt = 500;
  static constexpr std::int64_t kOffsetsPerAttempt = 1 << 20;
  static constexpr std::size_t kInFlightBytesMax = std::size_t{8} << 20;
  static constexpr std::chrono::milliseconds kFirstBackoff{20};
  static constexpr std::chrono::milliseconds kLongestBackoff{2'000};

  // Of one share partition. It is either in due_ or has an attempt in flight.
  struct Backlog {
    std::deque<Job> jobs;
    std::size_t bytes_in_flight = 0;
    Backoff backoff{kFirstBackoff, kLongestBackoff};
    std::string logged_error;
    // A refused batch is split: this drops to 1, and doubles with each success.
    std::int64_t offsets_max = kOffsetsPerAttempt;
    DeadLetterForm form = DeadLetterForm::kAsConfigured;  // of the first offset
  };
  using Key = std::tuple<std::string, Uuid, PartitionId>;
  using Backlogs = std::map<Key, Backlog>;

  // Each task ends with the attempts that are due, and waits for later ones until the next is
  // posted.
  void Post(Worker::Task task) {
    ++posted_;
    worker_.Start([this, run = std::move(task)]() mutable {
      --posted_;
      if (!worker_.is_stopping()) run();
      AttemptWhileIdle();
    });
    worker_.Wake();
  }

  void AttemptWhileIdle() {
    while (posted_ == 0 && !due_.empty() && bytes_in_flight_ < kInFlightBytesMax &&
           worker_.Wait(due_.begin()->first)) {
      if (due_.begin()->first <= Clock::System().Now())
        Attempt(due_.extract(due_.begin()).mapped());
    }
  }

  void Schedule(Backlogs::iterator it) {
    due_.emplace(Clock::System().Now() + it->second.backoff.delay(), it);
  }

  // Splits a job that exceeds offsets_max. Its first part has no `done`.
  static std::vector<DeadLetterRange> NextRanges(Backlog& backlog) {
    std::vector<DeadLetterRange> ranges;
    std::int64_t left = backlog.offsets_max;
    for (auto job = backlog.jobs.begin();
         job != backlog.jobs.end() && left > 0 && ranges.size() < kRangesPerAttempt; ++job) {
      const Offset first = job->range.first;
      if (job->range.last.value() - first.value() >= left) {
        Job part{job->range, job->owner, nullptr};
        part.range.last = Offset(first.value() + left - 1);
        job->range.first = Offset(first.value() + left);
        job = backlog.jobs.insert(job, std::move(part));
      }
      left -= job->range.last.value() - first.value() + 1;
      ranges.emplace_back(job->range).form = backlog.form;
    }
    return ranges;
  }

  void Attempt(Backlogs::iterator it) {
    Backlog& backlog = it->second;
    if (std::erase_if(backlog.jobs, [](const Job& job) { return job.owner.expired(); }) > 0)
      backlog.form = DeadLetterForm::kAsConfigured;
    if (backlog.jobs.empty()) {
      backlogs_.erase(it);
      return;
    }
    const std::vector<DeadLetterRange> ranges = NextRanges(backlog);
    backlog.bytes_in_flight = send_(ranges, [self = shared_from_this(),
                                             it](Result<DeadLetterProgress> sent) {
      self->Post([state = self.get(), it, result = std::move(sent)] { state->Finish(it, result); });
    });
    bytes_in_flight_ += backlog.bytes_in_flight;
  }

  void Finish(Backlogs::iterator it, const Result<DeadLetterProgress>& result) {
    bytes_in_flight_ -= it->second.bytes_in_flight;
    Count(std::get<std::string>(it->first), result);
    if (result) {
      Advance(it->second, *result);
    } else if (result.error().code == Errc::kInvalidRecord &&
               it->second.form != DeadLetterForm::kInternal) {
      OnRefused(it->second);
    } else {
      BackOff(it->second, result.error());
    }
    Schedule(it);
  }

  static void OnRefused(Backlog& backlog) {
    if (std::exchange(backlog.offsets_max, 1) > 1) return;
    backlog.form = backlog.form == DeadLetterForm::kAsConfigured ? DeadLetterForm::kWithoutCopy
                                                                 : DeadLetterForm::kInternal;
  }

  void Count(const std::string& group, const Result<DeadLetterProgress>& result) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    const bool is_shown = counters_.size() < limits::kMetricGroupsMax || counters_.contains(group);
    DeadLetterCounters& counted = counters_[is_shown ? group : ""];
    if (result) {
      counted.written += result->records;
      if (result->is_internal) counted.internal += result->records;
    } else {
      ++counted.failures;
    }
  }

  static void Advance(Backlog& backlog, const DeadLetterProgress& progress) {
    backlog.backoff.Reset();
    backlog.logged_error.clear();
    backlog.offsets_max = std::min(2 * backlog.offsets_max, kOffsetsPerAttempt);
    const DeadLetterRange& range = backlog.jobs.front().range;
    if (progress.is_internal) {
      LOG_BURST(WARNING, "a share group gave up records, which an internal dead-letter topic keeps")
          << " group=" << Quotable(range.group) << " partition=" << range.tp
          << " offset=" << range.first << " records=" << progress.records
          << ": see kafka-dead-letters --list --source-topic " << range.tp.topic;
    } else if (backlog.form == DeadLetterForm::kWithoutCopy) {
      LOG_BURST(WARNING, "the dead-letter topic refuses a record; only its headers are written")
          << " group=" << Quotable(range.group) << " partition=" << range.tp
          << " offset=" << range.first;
    }
    backlog.form = DeadLetterForm::kAsConfigured;
    for (std::size_t i = 0; i < progress.ranges; ++i) {
      if (Job& job = backlog.jobs.front(); job.done && !job.owner.expired()) job.done();
      backlog.jobs.pop_front();
    }
    if (progress.next != kNoOffset) backlog.jobs.front().range.first = progress.next;
  }

  static void BackOff(Backlog& backlog, const Error& error) {
    backlog.backoff.Next();
    backlog.form = DeadLetterForm::kAsConfigured;  // the topic may change meanwhile
    // A leader change or a topic creation is over before the backoff has grown.
    if (!backlog.backoff.is_at_max() || backlog.logged_error == error.detail) return;
    backlog.logged_error = error.detail;
    const DeadLetterRange& range = backlog.jobs.front().range;
    LOG_BURST(WARNING, "cannot write dead letters, retrying")
        << " group=" << Quotable(range.group) << " partition=" << range.tp << ": " << error.detail;
  }

  SendDeadLetters send_;
  std::atomic<std::size_t> posted_ = 0;  // tasks that have not begun

  Mutex mutex_;
  std::map<std::string, DeadLetterCounters> counters_ GUARDED_BY(mutex_);

  // Of the thread alone.
  Backlogs backlogs_;
  std::multimap<TimePoint, Backlogs::iterator> due_;
  std::size_t bytes_in_flight_ = 0;

  Worker worker_{"dead-letters"};
};

DeadLetterQueue::DeadLetterQueue(SendDeadLetters send)
    : state_(std::make_shared<State>(std::move(send))) {}

void DeadLetterQueue::Write(DeadLetterRange range, std::weak_ptr<const void> owner, Done done) {
  state_->Add({std::move(range), std::move(owner), std::move(done)});
}

void DeadLetterQueue::Stop() { state_->Stop(); }

std::map<std::string, DeadLetterCounters> DeadLetterQueue::counters() const {
  return state_->counters();
}

}  // namespace gneiss::server
