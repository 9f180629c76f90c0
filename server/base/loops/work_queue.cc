// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/work_queue.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <system_error>

#include "protocol/base/disk_wait.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kRunnerIdleMax{10};

}  // namespace

class WorkQueue::Runner final : public DiskWait::Observer {
 public:
  explicit Runner(WorkQueue& owner) : queue(owner) {}
  void OnBegin() override { waits_since = Clock::System().Now(); }
  void OnProgress() override {
    const TimePoint now = Clock::System().Now();
    if (now - waits_since.exchange(now) >= kUncachedWait) queue.disk_responded_at_ = now;
  }
  void OnEnd() override {
    OnProgress();
    waits_since = TimePoint::max();
  }

  WorkQueue& queue;
  std::atomic<TimePoint> waits_since = TimePoint::max();
  Runner* next = nullptr;
};

WorkQueue::WorkQueue(FairQueue::Options options, std::size_t threads, WorkQueue* spare)
    : spare_(spare),
      threads_(options.name,
               {.threads_max = SIZE_MAX,
                .idle_max = spare != nullptr ? Worker::Duration(0) : Worker::Duration::max()}),
      queue_(std::move(options)),
      threads_max_(threads) {
  if (spare == nullptr) threads_.Start([] {});  // with one thread running, no later Start throws
}

asio::awaitable<void> WorkQueue::Await(Worker::Task work, Claim claim) {
  std::exception_ptr thrown;
  bool was_dropped = false;
  co_await Suspend([&](Resume resume) {
    Submit({std::move(claim), [&thrown, &was_dropped, job = std::move(work),
                               resume = std::move(resume)](bool is_dropped) mutable {
              try {
                was_dropped = is_dropped;
                if (!is_dropped) job();
              } catch (...) {
                thrown = std::current_exception();
              }
              resume();
            }});
  });
  if (was_dropped) throw WorkDropped();
  if (thrown) std::rethrow_exception(thrown);
}

void WorkQueue::Post(Worker::Task work, Claim claim) {
  Submit({std::move(claim), [work = std::move(work)](bool is_dropped) mutable {
            if (!is_dropped) work();
          }});
}

void WorkQueue::Submit(FairQueue::Job job) {
  FairQueue::Dropped dropped;
  {
    const MutexLock lock(mutex_);
    if (is_joined_) return;
    queue_.Push(std::move(job), Clock::System().Now(), dropped);
    StartRunners();
    work_.NotifyOne();
  }
  dropped.Report();
}

void WorkQueue::StartRunners() {
  // Concurrent jobs get spare threads, so that the next burst does not wait for their start.
  const std::size_t jobs = queue_.waiting() + queue_.running();
  for (; runner_count_ < std::min(threads_max_, jobs > 1 ? 3 * jobs : jobs); ++runner_count_) {
    try {
      threads_.Start([this] { RunJobs(kRunnerIdleMax); });
    } catch (const std::system_error&) {
      if (runner_count_ > 0) return;
      spare_->Post([this] { RunJobs({}); });
    }
  }
}

void WorkQueue::RunJobs(TimePoint::duration idle_max) {
  Runner self(*this);
  const DiskWait::Observation observation(self);
  mutex_.lock();
  self.next = std::exchange(runners_, &self);
  while (runner_count_ <= threads_max_) {
    if (queue_.waiting() == 0) {
      if (is_joined_ || (!work_.WaitFor(mutex_, idle_max) && queue_.waiting() == 0)) break;
      continue;
    }
    FairQueue::Dropped dropped;
    std::optional<FairQueue::Job> job = queue_.Pop(Clock::System().Now(), dropped);
    mutex_.unlock();
    dropped.Report();
    const TimePoint began = Clock::System().Now();
    if (job) std::exchange(job->run, nullptr)(/*is_dropped=*/false);
    const TimePoint ended = Clock::System().Now();
    mutex_.lock();
    if (job) queue_.Finish(job->claim.lane, ended - began);
  }
  Runner** link = &runners_;
  while (*link != &self) link = &(*link)->next;
  *link = self.next;
  --runner_count_;
  runner_ended_.NotifyAll();
  mutex_.unlock();
}

void WorkQueue::SetThreads(std::size_t threads) {
  const MutexLock lock(mutex_);
  threads_max_ = threads;
  if (!is_joined_) StartRunners();
  work_.NotifyAll();
}

TimePoint::duration WorkQueue::Stall() const {
  const TimePoint now = Clock::System().Now();
  TimePoint oldest = now;
  const MutexLock lock(mutex_);
  for (const Runner* runner = runners_; runner != nullptr; runner = runner->next)
    oldest = std::min(oldest, runner->waits_since.load());
  return now - oldest;
}

QueueStats WorkQueue::Stats() const {
  const TimePoint::duration stall = Stall();
  const MutexLock lock(mutex_);
  QueueStats stats = queue_.Stats(Clock::System().Now());
  stats.threads_max = threads_max_;
  stats.stall_ns = static_cast<std::uint64_t>(stall.count());
  return stats;
}

void WorkQueue::Join() {
  {
    const MutexLock lock(mutex_);
    is_joined_ = true;
    work_.NotifyAll();
    while (runner_count_ > 0) runner_ended_.Wait(mutex_);
  }
  threads_.Stop();
}

}  // namespace gneiss::server
