// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/net/client/interrupter.h"

namespace gneiss::server::proxy {

// Gives all later threads of the process a stack of which thousands are affordable.
void UseSmallThreadStacks();
// By the limits of the process on memory and on threads.
std::size_t ConnectorThreadsMax();
// Whether as many TLS handshakes with upstream are being computed as there are processors.
bool AreHandshakesCpuBound();

// ConnectorPool runs the blocking steps of opening a connection, each on a thread of its own. If
// all of a storm's handshakes shared the processors, none would end before its client gives up. So
// tasks wait while threads or processors are short or their broker falls behind, and the newest
// comes first. Threads: any.
class ConnectorPool {
 public:
  // Each broker gets this many beyond the limit, so one that hangs cannot block the others.
  static constexpr std::size_t kThreadsPerNodeMin = 8;
  // A broker is behind if so many tasks have taken a second more than twice its best time.
  static constexpr std::size_t kOverdueMax = 128;

  struct Task {
    const Interrupter* interrupter;  // once it is interrupted, `work` is skipped
    std::function<Status()> work;
    std::move_only_function<void(Status)> done;  // called once, on any thread
    bool is_continuation = false;  // of a connection that is open; those precede new ones
  };

  ConnectorPool(std::size_t threads_max, std::function<bool()> is_cpu_short, const Clock& clock)
      : threads_max_(threads_max), is_cpu_short_(std::move(is_cpu_short)), clock_(clock) {}

  void Submit(std::optional<BrokerId> node, Task task) EXCLUDES(mutex_);
  std::size_t busy() const EXCLUDES(mutex_);  // threads

 private:
  struct Lane {
    std::deque<Task> waiting;
    std::deque<Task> continuations;
    std::multiset<TimePoint> running;  // when each began
    Worker::Duration fastest{0};       // of its recent connections

    bool IsBehind(TimePoint now) const;
  };
  struct Taken {
    Task task;
    Lane& lane;
    TimePoint at;
  };

  // One thread at a time takes a task, and then has another thread take the next.
  void StartTaker() EXCLUDES(mutex_);
  void TakeAndRun() EXCLUDES(mutex_);
  std::optional<Taken> Take() EXCLUDES(mutex_);
  void Finish(Taken& taken, Status outcome) EXCLUDES(mutex_);

  const std::size_t threads_max_;
  const std::function<bool()> is_cpu_short_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::map<std::optional<BrokerId>, Lane> lanes_ GUARDED_BY(mutex_);
  std::size_t threads_ GUARDED_BY(mutex_) = 0;
  std::size_t queued_ GUARDED_BY(mutex_) = 0;
  bool has_taker_ GUARDED_BY(mutex_) = false;
  Worker worker_{
      "proxy-connect",
      {.threads_max = SIZE_MAX, .queued_max = SIZE_MAX, .idle_max = std::chrono::seconds(2)}};
};

}  // namespace gneiss::server::proxy
