// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <string>
#include <thread>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss {

// Worker runs blocking work in the background: a loop, or a bounded queue of tasks. It has no
// thread before its first task. Declare it after the members that its tasks use, so that it stops
// before they are destroyed.
//
//   worker_.Start([this] { while (worker_.WaitFor(5s)) Refresh(); });  // Wake() refreshes at once
//   GNEISS_RETURN_IF_ERROR(worker_.Post([request] { Send(request); }));
//
// Threads: any, also while holding a mutex that tasks take; but not Stop and the waits.
class Worker {
 public:
  using Task = std::move_only_function<void()>;  // must not throw
  using Duration = std::chrono::nanoseconds;

  struct Options {
    std::size_t threads_max = 1;  // with one, tasks run in order
    std::size_t queued_max = 1024;
    Duration idle_max = Duration::max();  // a thread without a task ends after this
  };

  // Linux shows the first 15 characters of `name` for each thread.
  explicit Worker(std::string name);
  Worker(std::string name, Options options);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Fails with kShuttingDown, or kResourceExhausted for a full queue or if no thread can start.
  // `task` is then not moved from. An accepted task runs exactly once, also during Stop.
  Status Post(Task&& task);
  // For work that the process cannot do without: ignores queued_max, and throws std::system_error
  // if no thread can start. After RequestStop it returns false, and `task` is not moved from.
  bool Start(Task&& task);

  // The waits of a task. Each returns false, at once, after RequestStop.
  bool Wait(TimePoint until = TimePoint::max());  // or until Wake
  bool WaitFor(Duration time);                    // or until Wake
  bool Sleep(Duration time);                      // ignores Wake
  // Ends the current Wait, or else the next one.
  void Wake();

  bool is_stopping() const { return is_stopping_; }
  // Refuses further tasks, and ends all waits.
  void RequestStop();
  // RequestStop, then waits for the running and the queued tasks. Not from a task.
  void Stop();

 private:
  using Threads = std::list<std::thread>;

  void Enqueue(Task&& task) REQUIRES(mutex_);
  void Run(Threads::iterator self);
  Task TakeTask() REQUIRES(mutex_);

  const std::string name_;
  const Options options_;

  Mutex mutex_;
  CondVar queue_changed_, interrupted_, thread_ended_;
  std::deque<Task> queue_ GUARDED_BY(mutex_);
  Threads threads_ GUARDED_BY(mutex_);
  std::thread ended_ GUARDED_BY(mutex_);  // the last one, not yet joined
  std::size_t busy_ GUARDED_BY(mutex_) = 0;
  bool is_woken_ GUARDED_BY(mutex_) = false;
  std::atomic<bool> is_stopping_ = false;  // set under mutex_
};

}  // namespace gneiss
