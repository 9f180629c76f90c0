// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// A position beyond a leader's log may come from its successor, of which it has not heard yet. So
// before it resets a consumer, it waits until the controllers confirm its metadata, or fail to.
inline boost::asio::awaitable<void> ConfirmMetadata(const RequestContext& ctx) {
  for (const auto is_done = ctx.broker().metadata().AwaitConfirmation(); !is_done();) {
    boost::asio::steady_timer timer(ctx.executor(), std::chrono::milliseconds(20));
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
}

}  // namespace gneiss::server
