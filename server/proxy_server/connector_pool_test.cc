// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/connector_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <future>
#include <string>
#include <vector>

#include "engine/testing/manual_clock.h"

namespace gneiss::server::proxy {
namespace {

// All threads of the lane without a node are busy.
class ConnectorPoolTest : public ::testing::Test {
 protected:
  explicit ConnectorPoolTest(std::size_t threads_max = 1,
                             std::size_t hung = ConnectorPool::kThreadsPerNodeMin)
      : pool_(threads_max, [this] { return is_cpu_short_.load(); }, clock_), releases_(hung) {
    for (std::promise<void>& release : releases_) {
      const auto hanging = std::make_shared<std::promise<void>>();
      const std::future<void> hangs = hanging->get_future();
      const auto hang = [hanging, released = release.get_future().share()] {
        hanging->set_value();
        released.wait();
        return Status();
      };
      pool_.Submit(std::nullopt, {&present_, hang, [](const Status&) {}});
      hangs.wait();
    }
  }

  std::future<Status> Add(char name, const Interrupter& client, std::optional<BrokerId> node = {}) {
    std::packaged_task<Status(Status)> done([](Status outcome) { return outcome; });
    std::future<Status> outcome = done.get_future();
    const auto work = [this, name] {
      served_ += name;
      return Status();
    };
    pool_.Submit(node, {&client, work, std::move(done)});
    return outcome;
  }

  Interrupter present_, leaving_;
  std::string served_;
  std::atomic<bool> is_cpu_short_ = false;
  engine::testing::ManualClock clock_;
  ConnectorPool pool_;
  std::vector<std::promise<void>> releases_;
};

TEST_F(ConnectorPoolTest, TheNewestComesFirstAndNothingIsDoneForAClientThatHasLeft) {
  auto oldest = Add('a', present_);
  auto left = Add('b', leaving_);
  Add('c', present_);
  leaving_.Interrupt();
  releases_[0].set_value();
  EXPECT_TRUE(oldest.get());
  EXPECT_FALSE(left.get());
  EXPECT_EQ(served_, "ca");
}

TEST_F(ConnectorPoolTest, AnAbandonedTaskEndsWithoutAThread) {
  auto left = Add('a', leaving_);
  leaving_.Interrupt();
  Add('b', present_);
  EXPECT_FALSE(left.get());
}

TEST_F(ConnectorPoolTest, NothingStartsWhileTheProcessorsAreBusy) {
  is_cpu_short_ = true;
  auto waiting = Add('a', present_, BrokerId(1));
  EXPECT_EQ(waiting.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
  is_cpu_short_ = false;
  EXPECT_TRUE(waiting.get());
}

class SlowBrokerPoolTest : public ConnectorPoolTest {
 protected:
  SlowBrokerPoolTest() : ConnectorPoolTest(1000, ConnectorPool::kOverdueMax) {}
};

TEST_F(SlowBrokerPoolTest, ABrokerThatFallsBehindGetsNoFurtherConnection) {
  EXPECT_TRUE(Add('a', present_).get());
  clock_.Advance(2000);
  auto waiting = Add('b', present_);
  EXPECT_TRUE(Add('c', present_, BrokerId(1)).get());
  EXPECT_EQ(waiting.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
  releases_[0].set_value();
  EXPECT_TRUE(waiting.get());
}

TEST_F(ConnectorPoolTest, ABrokerThatHangsBlocksNoOther) {
  EXPECT_TRUE(Add('a', present_, BrokerId(1)).get());
}

}  // namespace
}  // namespace gneiss::server::proxy
