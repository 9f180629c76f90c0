// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/producer_id_allocator.h"

#include <functional>
#include <new>
#include <optional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include "server/base/loops/await_callback.h"
#include "server/cluster/controller/controller.h"

namespace gneiss::server {
namespace {

// A controller that answers AllocateProducerIds when the test says so, and nothing else.
class FakeController final : public Controller {
 public:
  asio::awaitable<Result<std::int64_t>> AllocateProducerIds() override {
    ++fetches;
    if (std::exchange(throws, false)) throw std::bad_alloc();
    auto start = [this](auto done) { answer = std::move(done); };
    co_return co_await AwaitCallback<Result<std::int64_t>>(std::move(start));
  }
  void Serve(ControllerCall, Resume) override { std::abort(); }

  int fetches = 0;
  bool throws = false;  // once
  std::move_only_function<void(Result<std::int64_t>)> answer;
};

class ProducerIdAllocatorTest : public ::testing::Test {
 protected:
  void Ask(int times = 1) {
    auto done = [this](std::exception_ptr, Result<ProducerId> id) {
      results_.push_back(std::move(id));
    };
    for (int i = 0; i < times; ++i) boost::asio::co_spawn(loop_, ids_.Next(), done);
    Poll();
  }
  void Answer(Result<std::int64_t> first) {
    std::exchange(controller_.answer, {})(std::move(first));
    Poll();
  }
  void Poll() {
    loop_.restart();
    loop_.poll();
  }

  boost::asio::io_context loop_{1};
  FakeController controller_;
  ProducerIdAllocator ids_{controller_};
  std::vector<Result<ProducerId>> results_;
};

TEST_F(ProducerIdAllocatorTest, OneFetchServesAllWhoWait) {
  Ask(3);
  EXPECT_EQ(controller_.fetches, 1);
  EXPECT_TRUE(results_.empty());
  Answer(5000);
  ASSERT_EQ(results_.size(), 3u);
  EXPECT_EQ(results_[0], ProducerId(5000));
  EXPECT_EQ(results_[1], ProducerId(5001));
  EXPECT_EQ(results_[2], ProducerId(5002));
}

TEST_F(ProducerIdAllocatorTest, ABlockIsUsedUpBeforeTheNextIsFetched) {
  Ask();
  Answer(0);
  Ask(kProducerIdBlockLength - 1);
  EXPECT_EQ(controller_.fetches, 1);
  EXPECT_EQ(results_.back(), ProducerId(999));
  Ask();
  EXPECT_EQ(controller_.fetches, 2);
  Answer(1000);
  EXPECT_EQ(results_.back(), ProducerId(1000));
}

TEST_F(ProducerIdAllocatorTest, MoreWaitersThanABlockHasFetchAgain) {
  Ask(kProducerIdBlockLength + 2);
  Answer(0);
  EXPECT_EQ(results_.size(), std::size_t{kProducerIdBlockLength});
  EXPECT_EQ(controller_.fetches, 2);
  Answer(7000);
  ASSERT_EQ(results_.size(), std::size_t{kProducerIdBlockLength} + 2);
  EXPECT_EQ(results_.back(), ProducerId(7001));
}

TEST_F(ProducerIdAllocatorTest, AFailedFetchFailsAllAndTheNextCallTriesAgain) {
  Ask(2);
  Answer(Fail(Errc::kStorage, "no disk"));
  ASSERT_EQ(results_.size(), 2u);
  EXPECT_FALSE(results_[0].has_value());
  EXPECT_FALSE(results_[1].has_value());
  Ask();
  EXPECT_EQ(controller_.fetches, 2);
  Answer(0);
  EXPECT_EQ(results_.back(), ProducerId(0));
}

TEST_F(ProducerIdAllocatorTest, AFetchThatThrowsIsOneThatFailed) {
  controller_.throws = true;
  Ask();
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_FALSE(results_[0].has_value());
  Ask();
  EXPECT_EQ(controller_.fetches, 2);
  Answer(0);
  EXPECT_EQ(results_.back(), ProducerId(0));
}

}  // namespace
}  // namespace gneiss::server
