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
  if (!is_busy_ && charged_ >= kBulkSliceMin) Schedule();
}

void BulkQueue::Schedule() {
  asio::post(loop_, [this, since = Clock::System().Now()] {
    const TimePoint now = Clock::System().Now();
    const TimePoint end =
        now + std::clamp<TimePoint::duration>(now - since, kBulkSliceMin, limits::kLoopStretchMax);
    while (RunNext()) {
      if (Clock::System().Now() >= end) return Schedule();
    }
    is_busy_ = false;
    charged_ = {};
  });
  is_busy_ = true;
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
