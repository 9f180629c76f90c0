// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/storage_pool.h"

#include <future>
#include <new>
#include <utility>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include "server/base/loops/event_loop.h"

namespace gneiss::server {
namespace {

asio::awaitable<int> Double(StoragePool& pool, int number) {
  auto work = [number] {
    if (number < 0) throw std::bad_alloc();
    return 2 * number;
  };
  co_return co_await pool.Run(std::move(work));
}

TEST(StoragePoolTest, WhoWaitsGetsWhatTheWorkReturnsOrThrows) {
  EventLoop loop("loop");
  loop.Start();
  StoragePool pool(1);
  const auto run = [&](int number) {
    return asio::co_spawn(loop.context(), Double(pool, number), asio::use_future);
  };
  EXPECT_EQ(run(2).get(), 4);
  EXPECT_THROW(run(-1).get(), std::bad_alloc);
  EXPECT_EQ(run(3).get(), 6) << "the thread goes on";
  loop.Stop();
}

}  // namespace
}  // namespace gneiss::server
