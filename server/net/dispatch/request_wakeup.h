// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// RequestWakeup lets a request wait for work on other threads, which may outlast the request and
// its loop. Threads: Wait the request's loop, the rest any.
class RequestWakeup : public std::enable_shared_from_this<RequestWakeup> {
 public:
  // Ends the current Wait, or else the next one.
  void Notify() EXCLUDES(mutex_);
  std::function<void()> Notifier();

  // False: the deadline has passed, or the connection was closed. Uses RequestContext::OnClose.
  boost::asio::awaitable<bool> Wait(RequestContext& ctx, TimePoint deadline);

 private:
  bool Attach(boost::asio::steady_timer& timer) EXCLUDES(mutex_);  // false: already notified
  bool Detach() EXCLUDES(mutex_);                                  // takes the notification
  void CancelIfNotified() EXCLUDES(mutex_);

  Mutex mutex_;
  boost::asio::steady_timer* timer_ GUARDED_BY(mutex_) = nullptr;
  bool is_notified_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
