// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/lookup_workers.h"

#include <system_error>
#include <utility>

#include <pthread.h>

namespace gneiss::server {
namespace {

constexpr std::size_t kLookupThreadsPerBroker = 3;  // as many as UpstreamClient pools connections
constexpr std::size_t kLookupBrokersMax = 1000;
constexpr std::size_t kQueuedLookupsMax = 1024;

}  // namespace

void LookupWorkers::Stop() {
  std::vector<std::thread> threads;
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    threads.swap(threads_);
    for (auto& [broker, queue] : queues_) {
      queue.tasks.clear();
      queue.changed.NotifyAll();
    }
  }
  for (std::thread& thread : threads) thread.join();
}

void LookupWorkers::Post(BrokerId broker, std::function<void()> lookup) {
  const TimePoint now = Clock::System().Now();
  const MutexLock lock(mutex_);
  if (is_stopped_ || (queues_.size() > kLookupBrokersMax && !queues_.contains(broker))) return;
  Queue& queue = queues_[broker];
  const std::size_t running = queue.running_since.size();
  const bool is_stalled = running == kLookupThreadsPerBroker &&
                          now - *queue.running_since.rbegin() > kUpstreamLookupWait;
  if (is_stalled || queue.tasks.size() >= kQueuedLookupsMax) return;
  if (queue.threads < kLookupThreadsPerBroker && running + queue.tasks.size() >= queue.threads) {
    try {
      threads_.emplace_back([this, &queue] { Run(queue); });
      ++queue.threads;
    } catch (const std::system_error&) {
      if (queue.threads == 0) return;
    }
  }
  queue.tasks.push_back({std::move(lookup), now + kUpstreamLookupWait});
  queue.changed.NotifyAll();
}

void LookupWorkers::Run(Queue& queue) {
  ::pthread_setname_np(::pthread_self(), "upstream-lookup");
  while (true) {
    Task task;
    TimePoint began;
    {
      const MutexLock lock(mutex_);
      while (!is_stopped_ && queue.tasks.empty()) queue.changed.Wait(mutex_);
      if (is_stopped_) return;
      task = std::move(queue.tasks.front());
      queue.tasks.pop_front();
      began = Clock::System().Now();
      queue.running_since.insert(began);
    }
    if (began < task.deadline) task.run();
    const MutexLock lock(mutex_);
    queue.running_since.erase(queue.running_since.find(began));
  }
}

}  // namespace gneiss::server
