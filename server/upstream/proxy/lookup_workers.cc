// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/lookup_workers.h"

#include <utility>

namespace gneiss::server {
namespace {

constexpr std::size_t kLookupBrokersMax = 1000;

}  // namespace

void LookupWorkers::Stop() {
  std::map<BrokerId, Queue> ending;  // joined after the mutex is released
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  ending.swap(queues_);
}

void LookupWorkers::Post(BrokerId broker, std::function<void()> lookup) {
  const TimePoint now = Clock::System().Now();
  const MutexLock lock(mutex_);
  if (is_stopped_ || (queues_.size() > kLookupBrokersMax && !queues_.contains(broker))) return;
  Queue& queue = queues_[broker];
  const std::size_t running = queue.running_since.size();
  const bool is_stalled =
      running == kThreadsPerBroker && now - *queue.running_since.rbegin() > kUpstreamLookupWait;
  if (is_stalled) return;
  (void)queue.worker.Post(
      [this, &queue, lookup, now] { Run(queue, lookup, now + kUpstreamLookupWait); });
}

void LookupWorkers::Run(Queue& queue, const std::function<void()>& lookup, TimePoint deadline) {
  const TimePoint began = Clock::System().Now();
  {
    const MutexLock lock(mutex_);
    if (is_stopped_ || began >= deadline) return;
    queue.running_since.insert(began);
  }
  lookup();
  const MutexLock lock(mutex_);
  queue.running_since.erase(queue.running_since.find(began));
}

}  // namespace gneiss::server
