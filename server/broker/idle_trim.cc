// SPDX-License-Identifier: Apache-2.0
#include "server/broker/idle_trim.h"

#include <cstdint>
#include <utility>

#include <malloc.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "protocol/base/process_memory.h"
#include "server/base/limits.h"

namespace gneiss::server {

bool FreedMemory::HasGrown() const { return FreeHeapBytes() > left_ + kWorthwhileBytes; }

void FreedMemory::GiveBack() {
  ::malloc_trim(0);
  left_ = FreeHeapBytes();  // still counts what was given back
}

IdleTrim::IdleTrim(asio::io_context& loop, LiveTasks& tasks, WorkQueue& queue)
    : loop_(loop), tasks_(tasks), queue_(queue), timer_(loop) {}

void IdleTrim::Start() { Supervise(tasks_, loop_.get_executor(), "idle trim", Run(this)); }

void IdleTrim::Stop() {
  stopping_ = true;
  timer_.cancel();
}

asio::awaitable<void> IdleTrim::Run(IdleTrim* self) {
  std::uint64_t seen = self->tasks_.started();
  std::uint64_t trimmed = seen;
  while (!self->stopping_) {
    self->timer_.expires_after(limits::kIdleTrimInterval);
    co_await self->timer_.async_wait(asio::as_tuple(asio::use_awaitable));
    const std::uint64_t now = self->tasks_.started();
    const bool calm = now - seen < limits::kIdleTrimRequestsMax;
    seen = now;
    if (self->stopping_ || !calm) continue;
    // Waiting consumers keep polling; only a burst since the last time is worth the work.
    const bool was_burst = now - trimmed >= limits::kIdleTrimRequestsMax;
    if (was_burst) trimmed = now;
    auto work = [freed = &self->freed_, was_burst] {
      const bool is_worth_it = was_burst || freed->HasGrown();
      if (is_worth_it) freed->GiveBack();
      return is_worth_it;
    };
    co_await self->queue_.Run(std::move(work));
  }
}

}  // namespace gneiss::server
