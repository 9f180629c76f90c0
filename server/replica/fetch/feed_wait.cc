// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/feed_wait.h"

#include <memory>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/net/counters/loop_metrics.h"

namespace gneiss::server {

namespace asio = boost::asio;

asio::awaitable<void> WaitForNews(RequestContext& ctx, ReplicaFeed& feed, ReplicaFeed::Turn turn,
                                  std::chrono::nanoseconds time, ReplicaFeed::Interest interest) {
  auto timer = std::make_shared<asio::steady_timer>(ctx.executor());
  timer->expires_after(time);
  auto wake = [timer] { asio::post(timer->get_executor(), [timer] { timer->cancel(); }); };
  if (!feed.Listen(turn, std::move(wake), interest)) co_return;
  // Between here and the wait the loop runs nothing else: no call is missed.
  ctx.metrics().parked_fetches.Add();
  ctx.OnClose([timer] { timer->cancel(); });
  co_await timer->async_wait(asio::as_tuple(asio::use_awaitable));
  ctx.OnClose({});
  ctx.metrics().parked_fetches.Subtract(1);
  feed.StopListening(turn);
}

}  // namespace gneiss::server
