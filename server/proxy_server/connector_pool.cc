// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/connector_pool.h"

#include <pthread.h>
#include <sys/resource.h>
#include <algorithm>
#include <thread>
#include <utility>
#include <vector>

#include "protocol/base/process_limits.h"
#include "protocol/base/process_memory.h"
#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/net/client/handshake_load.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::size_t kConnectorStackBytes = std::size_t{512} << 10;

Status OutcomeOf(const ConnectorPool::Task& task) try {
  return task.interrupter->is_interrupted() ? Fail(Errc::kShuttingDown, "interrupted")
                                            : task.work();
} catch (const std::bad_alloc&) {
  return Fail(Errc::kResourceExhausted, "out of memory");
}

}  // namespace

void UseSmallThreadStacks() {
  pthread_attr_t attributes;
  if (::pthread_getattr_default_np(&attributes) != 0) return;
  ::pthread_attr_setstacksize(&attributes, kConnectorStackBytes);
  ::pthread_setattr_default_np(&attributes);
  ::pthread_attr_destroy(&attributes);
}

// Half of each limit is left for the rest of the process.
std::size_t ConnectorThreadsMax() {
  constexpr std::size_t kMost = 16'384;
  rlimit processes{kMost, kMost};
  ::getrlimit(RLIMIT_NPROC, &processes);
  const auto of_container =
      ParseNumber<std::size_t>(Trim(ReadFileBytes("/sys/fs/cgroup/pids.max").value_or("")));
  return std::min<std::size_t>({kMost, processes.rlim_cur, of_container.value_or(kMost),
                                AvailableMemory() / kConnectorStackBytes}) /
         2;
}

bool AreHandshakesCpuBound() {
  static const auto processors = static_cast<unsigned>(UsableCores());
  return ComputingTlsHandshakes() >= processors;
}

void ConnectorPool::Submit(std::optional<BrokerId> node, Task task) {
  std::vector<Task> abandoned;  // they would keep their sockets for as long as newer ones come
  {
    const MutexLock lock(mutex_);
    Lane& lane = lanes_[node];
    for (; !lane.waiting.empty() && lane.waiting.front().interrupter->is_interrupted();
         lane.waiting.pop_front())
      abandoned.push_back(std::move(lane.waiting.front()));
    std::deque<Task>& queue = task.is_continuation ? lane.continuations : lane.waiting;
    queue.push_back(std::move(task));
    ++queued_;
    queued_ -= abandoned.size();
  }
  for (Task& one : abandoned) one.done(OutcomeOf(one));
  StartTaker();
}

std::size_t ConnectorPool::busy() const {
  const MutexLock lock(mutex_);
  return threads_;
}

void ConnectorPool::StartTaker() {
  if (const MutexLock lock(mutex_); queued_ == 0 || std::exchange(has_taker_, true)) return;
  const Status posted = worker_.Post([this] { TakeAndRun(); });
  if (posted) return;
  while (auto taken = Take()) Finish(*taken, posted);
}

void ConnectorPool::TakeAndRun() {
  while (is_cpu_short_() && worker_.Sleep(std::chrono::milliseconds(1))) {
  }
  std::optional<Taken> taken = Take();
  if (!taken) return;
  StartTaker();
  Finish(*taken, OutcomeOf(taken->task));
  StartTaker();
}

bool ConnectorPool::Lane::IsBehind(TimePoint now) const {
  return running.size() >= kOverdueMax &&
         now - *std::next(running.begin(), kOverdueMax - 1) > std::chrono::seconds(1) + 2 * fastest;
}

// Of the lane that has the fewest threads.
std::optional<ConnectorPool::Taken> ConnectorPool::Take() {
  const TimePoint now = clock_.Now();
  const MutexLock lock(mutex_);
  has_taker_ = false;
  Lane* lane = nullptr;
  for (auto& [node, one] : lanes_) {
    const bool has_task =
        !one.continuations.empty() || (!one.waiting.empty() && !one.IsBehind(now));
    if (has_task && (lane == nullptr || one.running.size() < lane->running.size())) lane = &one;
  }
  if (lane == nullptr || (threads_ >= threads_max_ && lane->running.size() >= kThreadsPerNodeMin))
    return std::nullopt;
  lane->running.insert(now);
  --queued_;
  ++threads_;
  std::deque<Task>& queue = lane->continuations.empty() ? lane->waiting : lane->continuations;
  Taken taken{std::move(queue.back()), *lane, now};
  queue.pop_back();
  return taken;
}

void ConnectorPool::Finish(Taken& taken, Status outcome) {
  {
    const auto time = clock_.Now() - taken.at;
    const MutexLock lock(mutex_);
    Lane& lane = taken.lane;
    --threads_;
    lane.running.erase(lane.running.find(taken.at));
    // An undisturbed one also shows that the network has become slower.
    const bool is_best = time < lane.fastest || lane.fastest.count() == 0 || lane.running.empty();
    if (outcome && !taken.task.is_continuation && is_best) lane.fastest = time;
  }
  taken.task.done(std::move(outcome));
}

}  // namespace gneiss::server::proxy
