// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/bulk_queue.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/base/limits.h"

namespace gneiss::server {

namespace asio = boost::asio;

constexpr std::chrono::microseconds kBulkSliceMin{300};
// It is read, handled, committed and written by different handlers.
constexpr int kRoundsOfSmallRequest = 5;

BulkQueue& BulkQueue::Of(const asio::any_io_executor& executor) {
  asio::execution_context& context = asio::query(executor, asio::execution::context);
  return asio::use_service<BulkQueue>(static_cast<asio::io_context&>(context));
}

asio::awaitable<bool> BulkQueue::Wait(Claim claim) {
  auto enqueue = [this](auto caller, Claim own) {
    auto resume = [caller = std::move(caller)](bool is_dropped) mutable { caller(!is_dropped); };
    const MutexLock lock(mutex_);
    queue_.Push({std::move(own), std::move(resume)}, Clock::System().Now(), dropped_);
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void(bool)>(
      enqueue, asio::use_awaitable, std::move(claim));
}

void BulkQueue::ChargeSince(TimePoint began) {
  charged_ += Clock::System().Now() - began;
  if (!is_scheduled_ && charged_ >= kBulkSliceMin) Schedule(Clock::System().Now(), 1);
}

// Lets the loop's other handlers run so many times.
void BulkQueue::Schedule(TimePoint since, int rounds) {
  asio::post(loop_, [this, since, rounds] {
    const TimePoint::duration paused = Clock::System().Now() - since;
    if (rounds > 1 && paused < limits::kLoopStretchMax) return Schedule(since, rounds - 1);
    RunSlice(std::clamp<TimePoint::duration>(paused, kBulkSliceMin, limits::kLoopStretchMax));
  });
  is_scheduled_ = true;
}

void BulkQueue::RunSlice(TimePoint::duration time) {
  const TimePoint end = Clock::System().Now() + time;
  while (RunNext()) {
    if (const TimePoint now = Clock::System().Now(); now >= end)
      return Schedule(now, kRoundsOfSmallRequest);
  }
  is_scheduled_ = false;
  charged_ = {};
}

bool BulkQueue::RunNext() {
  const TimePoint began = Clock::System().Now();
  std::optional<FairQueue::Job> job;
  {
    const MutexLock lock(mutex_);
    job = queue_.Pop(began, dropped_);
  }
  if (job) job->run(/*is_dropped=*/false);
  dropped_.Report();
  const MutexLock lock(mutex_);
  if (job) queue_.Finish(job->claim.lane, Clock::System().Now() - began);
  return queue_.waiting() > 0;
}

bool BulkQueue::is_crowded() const {
  constexpr std::size_t kCrowd = 8;
  const MutexLock lock(mutex_);
  return queue_.waiting() >= kCrowd;
}

QueueStats BulkQueue::Stats() const {
  const MutexLock lock(mutex_);
  QueueStats stats = queue_.Stats(Clock::System().Now());
  stats.threads_max = 1;
  return stats;
}

// The callers own sockets, which must not outlive the loop's other services.
void BulkQueue::shutdown() {
  FairQueue::Dropped all = std::exchange(dropped_, {});
  const MutexLock lock(mutex_);
  while (auto job = queue_.Pop(Clock::System().Now(), all)) all.jobs.push_back(std::move(*job));
}

}  // namespace gneiss::server
