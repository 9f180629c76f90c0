// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/bulk_queue.h"

#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>

#include "server/base/limits.h"

namespace gneiss::server {
namespace {

class BulkQueueTest : public ::testing::Test {
 protected:
  // Adds its lane to order_, or "-" if it is dropped. Each takes longer than a slice.
  boost::asio::awaitable<void> Transfer(Claim claim) {
    if (bulk_.is_busy() && !co_await bulk_.Wait(claim)) {
      order_ += '-';
      co_return;
    }
    const TimePoint began = Clock::System().Now();
    std::this_thread::sleep_for(limits::kLoopStretchMax);
    bulk_.ChargeSince(began);
    order_ += claim.lane;
    if (order_.size() == 2) boost::asio::post(loop_, [this] { order_ += '.'; });
  }
  void Spawn(const Claim& claim, int count = 1) {
    while (count-- > 0) boost::asio::co_spawn(loop_, Transfer(claim), boost::asio::detached);
  }

  boost::asio::io_context loop_{1};
  BulkQueue& bulk_ = BulkQueue::Of(loop_.get_executor());
  std::string order_;
};

TEST_F(BulkQueueTest, OtherHandlersAndOtherClientsPassACrowd) {
  Spawn({"c"}, 6);
  Spawn({"x"});
  loop_.run();
  EXPECT_EQ(order_, "cc.xcccc");
  EXPECT_FALSE(bulk_.is_busy());
  EXPECT_EQ(bulk_.Stats().started, 6U);
}

TEST_F(BulkQueueTest, AClientThatHasLeftGetsNoTurn) {
  Spawn({"c"});
  Spawn({"x", std::make_shared<ClientPresence>(-1)});
  loop_.run();
  EXPECT_EQ(order_, "c-");
}

TEST_F(BulkQueueTest, WaitersEndWithTheLoop) {
  Spawn({"c"}, 3);
  while (bulk_.Stats().waiting < 2) ASSERT_EQ(loop_.run_one(), 1U);
  EXPECT_EQ(order_, "c");
}

}  // namespace
}  // namespace gneiss::server
