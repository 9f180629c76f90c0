// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <exception>
#include <type_traits>
#include <utility>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/base/loops/await_callback.h"
#include "server/base/loops/fair_queue.h"

namespace gneiss::server {

// WorkQueue runs what an event loop must not, for one resource: on a bounded number of threads, in
// the order of a FairQueue. Threads: any.
class WorkQueue {
 public:
  // With a `spare`, threads end when they are idle, and jobs run there if none can be started.
  // REQUIRES: `spare` and the io_contexts of all callers outlive it.
  WorkQueue(FairQueue::Options options, std::size_t threads, WorkQueue* spare = nullptr);
  ~WorkQueue() { Join(); }
  WorkQueue(const WorkQueue&) = delete;
  WorkQueue& operator=(const WorkQueue&) = delete;

  // The caller continues on its own loop with what `work` returned or threw, or with WorkDropped.
  //   auto work = [log, from, limits] { return log->Read(from, limits); };
  //   Result<ReadView> view = co_await queue.Run(std::move(work), ClaimOf(ctx));
  template <class Work>
  asio::awaitable<std::invoke_result_t<Work&>> Run(Work work, Claim claim = {}) {
    std::invoke_result_t<Work&> result{};
    co_await Await([&result, job = std::move(work)]() mutable { result = job(); },
                   std::move(claim));
    co_return result;
  }

  // Nobody waits for `work`, which must not throw.
  void Post(Worker::Task work, Claim claim = {});
  void Submit(FairQueue::Job job) EXCLUDES(mutex_);

  void SetThreads(std::size_t threads) EXCLUDES(mutex_);
  QueueStats Stats() const EXCLUDES(mutex_);
  // The longest time for which a running job has waited for a disk without progress (DiskWait).
  TimePoint::duration Stall() const EXCLUDES(mutex_);
  // When such a wait last ended after kUncachedWait. The page cache may have served a shorter one.
  TimePoint disk_responded_at() const { return disk_responded_at_; }
  static constexpr std::chrono::milliseconds kUncachedWait{500};

  // Runs everything that is queued and ends the threads. Later work is destroyed, and with it a
  // coroutine that calls Run.
  void Join() EXCLUDES(mutex_);

 private:
  class Runner;

  asio::awaitable<void> Await(Worker::Task work, Claim claim);
  void StartRunners() REQUIRES(mutex_);
  void RunJobs(TimePoint::duration idle_max) EXCLUDES(mutex_);

  WorkQueue* const spare_;
  std::atomic<TimePoint> disk_responded_at_{};
  Worker threads_;
  mutable Mutex mutex_;
  CondVar work_, runner_ended_;
  FairQueue queue_ GUARDED_BY(mutex_);
  std::size_t threads_max_ GUARDED_BY(mutex_);
  std::size_t runner_count_ GUARDED_BY(mutex_) = 0;  // with those that are about to start
  Runner* runners_ GUARDED_BY(mutex_) = nullptr;     // a list
  bool is_joined_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
