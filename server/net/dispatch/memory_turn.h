// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include <boost/asio/awaitable.hpp>

#include "server/base/response_memory.h"
#include "server/net/dispatch/request_wakeup.h"

namespace gneiss::server {

// MemoryTurn lets a request wait for response memory that it has been refused. If the wait
// ends first, a fetch returns no records, and the connection's next one has the same place.
class MemoryTurn {
 public:
  explicit MemoryTurn(RequestContext& ctx)
      : ctx_(ctx), account_(ctx.connection().response_account.get()) {}

  bool is_needed() const { return account_ != nullptr && account_->must_wait(); }

  // Takes the connection's place in the queue. `wake` runs when it has the memory, perhaps at once.
  void Enqueue(std::function<void()> wake) { turn_.emplace(*account_, std::move(wake)); }
  void Release() { turn_.reset(); }
  // Whether it has the memory. REQUIRES: is_needed().
  boost::asio::awaitable<bool> Wait(TimePoint deadline) {
    constexpr std::chrono::milliseconds kWaitMin{500};  // or some clients would spin
    const auto wakeup = std::make_shared<RequestWakeup>();
    Enqueue(wakeup->Notifier());
    co_return co_await wakeup->Wait(ctx_, std::max(deadline, Clock::System().Now() + kWaitMin));
  }

 private:
  RequestContext& ctx_;
  ResponseAccount* const account_;
  std::optional<ResponseMemory::Turn> turn_;
};

}  // namespace gneiss::server
