// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/request_wakeup.h"

#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace gneiss::server {

void RequestWakeup::Notify() {
  const MutexLock lock(mutex_);
  if (std::exchange(is_notified_, true) || timer_ == nullptr) return;
  boost::asio::post(timer_->get_executor(),
                    [self = shared_from_this()] { self->CancelIfNotified(); });
}

std::function<void()> RequestWakeup::Notifier() {
  return [self = shared_from_this()] { self->Notify(); };
}

boost::asio::awaitable<bool> RequestWakeup::Wait(RequestContext& ctx, TimePoint deadline) {
  boost::asio::steady_timer timer(ctx.executor(), deadline);
  if (!ctx.closed() && Attach(timer)) {
    ctx.OnClose([&timer] { timer.cancel(); });
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    ctx.OnClose({});
  }
  co_return Detach();
}

bool RequestWakeup::Attach(boost::asio::steady_timer& timer) {
  const MutexLock lock(mutex_);
  timer_ = &timer;
  return !is_notified_;
}

bool RequestWakeup::Detach() {
  const MutexLock lock(mutex_);
  timer_ = nullptr;
  return std::exchange(is_notified_, false);
}

void RequestWakeup::CancelIfNotified() {
  const MutexLock lock(mutex_);
  if (timer_ != nullptr && is_notified_) timer_->cancel();
}

}  // namespace gneiss::server
