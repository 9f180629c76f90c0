// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_waiter.h"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include "server/testing/fake_partition_log.h"
#include "server/testing/fake_request.h"

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using testing::FakePartitionLog;
using Wake = FetchWaiter::Wake;

class FetchWaiterTest : public ::testing::Test {
 protected:
  // Parks a fetch that saw the log's present end, and runs until it waits.
  void Park(std::size_t bytes, std::chrono::nanoseconds time) {
    const TimePoint deadline = Clock::System().Now() + time;
    auto done = [this](std::exception_ptr, Wake wake) { wake_ = wake; };
    boost::asio::co_spawn(loop_, Run(*this, bytes, deadline), std::move(done));
    loop_.poll();
  }
  static boost::asio::awaitable<Wake> Run(FetchWaiterTest& test, std::size_t bytes,
                                          TimePoint deadline) {
    FetchWaiter waiter(test.ctx_, Clock::System());
    waiter.Watch(test.log_, test.log_->offsets().high_watermark);
    waiter.Watch(test.other_, test.other_->offsets().high_watermark);
    co_return co_await waiter.Wait(bytes, deadline);
  }
  // Sees the end of the log before a batch comes and begins to watch after it.
  static boost::asio::awaitable<Wake> RunLate(FetchWaiterTest& test) {
    FetchWaiter waiter(test.ctx_, Clock::System());
    const Offset seen = test.log_->offsets().high_watermark;
    test.log_->Put();
    waiter.Watch(test.log_, seen);
    co_return co_await waiter.Wait(1, Clock::System().Now() + minutes(10));
  }
  // A read_committed fetch that has read up to `stable`.
  void ParkCommitted(Offset stable, std::size_t bytes = 1) {
    auto done = [this](std::exception_ptr, Wake wake) { wake_ = wake; };
    boost::asio::co_spawn(loop_, RunCommitted(*this, stable, bytes), std::move(done));
    loop_.poll();
  }
  static boost::asio::awaitable<Wake> RunCommitted(FetchWaiterTest& test, Offset stable,
                                                   std::size_t bytes) {
    FetchWaiter waiter(test.ctx_, Clock::System());
    waiter.Watch(test.log_, test.log_->offsets().high_watermark, stable);
    co_return co_await waiter.Wait(bytes, Clock::System().Now() + minutes(10));
  }
  std::optional<Wake> Poll() {
    loop_.restart();
    loop_.poll();
    return wake_;
  }

  boost::asio::io_context loop_{1};
  testing::FakeRequest ctx_{loop_.get_executor(), ApiKey::kFetch, 12};
  std::shared_ptr<FakePartitionLog> log_ =
      std::make_shared<FakePartitionLog>(TopicPartition{"t", PartitionId(0)});
  std::shared_ptr<FakePartitionLog> other_ =
      std::make_shared<FakePartitionLog>(TopicPartition{"t", PartitionId(1)});
  std::optional<Wake> wake_;
};

TEST_F(FetchWaiterTest, AnyRecordWakesAFetchOfOneByte) {
  Park(1, minutes(10));
  EXPECT_EQ(Poll(), std::nullopt);
  other_->Put();
  EXPECT_EQ(Poll(), Wake::kRead);
  EXPECT_EQ(log_->watchers() + other_->watchers(), 0u) << "the logs have forgotten it";
}

TEST_F(FetchWaiterTest, BatchesAreAddedUpOverPartitionsUntilThereAreEnough) {
  Park(1000, minutes(10));
  log_->Put(1, 300);
  EXPECT_EQ(Poll(), std::nullopt);
  other_->Put(1, 300);
  EXPECT_EQ(Poll(), std::nullopt);
  log_->Put(1, 300);
  EXPECT_EQ(Poll(), Wake::kRead);
}

// The limit of a count is a batch border, too: what did not fit is counted next.
TEST_F(FetchWaiterTest, BatchesThatComeTogetherAreAllCounted) {
  Park(1000, minutes(10));
  log_->Put(1, 600);
  log_->Put(1, 600);
  EXPECT_EQ(Poll(), Wake::kRead);
}

TEST_F(FetchWaiterTest, RecordsThatCameBeforeTheWatchEndTheWaitAtOnce) {
  auto done = [this](std::exception_ptr, Wake wake) { wake_ = wake; };
  boost::asio::co_spawn(loop_, RunLate(*this), std::move(done));
  EXPECT_EQ(Poll(), Wake::kRead);
}

// Else it would look through all its partitions with every batch of the transaction.
TEST_F(FetchWaiterTest, OpenTransactionsDoNotWakeAReadCommittedFetch) {
  log_->SetLastStable(Offset(0));
  log_->Put();
  ParkCommitted(Offset(0));
  log_->Put();
  EXPECT_EQ(Poll(), std::nullopt);
  EXPECT_EQ(log_->watchers(), 1u);
  log_->SetLastStable(Offset(3));
  log_->Put();  // the marker
  EXPECT_EQ(Poll(), Wake::kRead);
}

TEST_F(FetchWaiterTest, RecordsThatHaveBecomeStableAreCounted) {
  log_->SetLastStable(Offset(0));
  ParkCommitted(Offset(0), 1000);
  log_->Put(1, 600);
  log_->Put(1, 600);
  EXPECT_EQ(Poll(), std::nullopt);
  log_->SetLastStable(Offset(1));
  log_->Put(1, 10);
  EXPECT_EQ(Poll(), std::nullopt);
  log_->SetLastStable(Offset(4));
  log_->Put(1, 10);
  EXPECT_EQ(Poll(), Wake::kRead);
}

// Its records would have been read only when somebody wrote more, or when the time was over.
TEST_F(FetchWaiterTest, ATransactionThatEndedBeforeTheWatchEndsTheWaitAtOnce) {
  log_->Put();
  ParkCommitted(Offset(0));
  EXPECT_EQ(Poll(), Wake::kRead);
}

TEST_F(FetchWaiterTest, WhatIsInAFileIsForANewPassToCount) {
  Park(1000, minutes(10));
  log_->SetMemoryFrom(Offset(1));
  log_->Put(1, 10);
  EXPECT_EQ(Poll(), Wake::kRead);
}

TEST_F(FetchWaiterTest, TheDeadlineEndsTheWait) {
  Park(1, milliseconds(1));
  loop_.restart();
  loop_.run();  // returns when nothing is left to wait for
  EXPECT_EQ(wake_, Wake::kTimeUp);
}

TEST_F(FetchWaiterTest, ADeletedLogEndsTheWait) {
  Park(1, minutes(10));
  log_->Close();
  EXPECT_EQ(Poll(), Wake::kLost);
}

TEST_F(FetchWaiterTest, APartitionThatIsLedElsewhereEndsTheWait) {
  Park(1000, minutes(10));
  other_->WakeAll();
  EXPECT_EQ(Poll(), Wake::kLost);
}

TEST_F(FetchWaiterTest, AClosedConnectionReleasesItsFetch) {
  Park(1, minutes(10));
  ctx_.Close();
  EXPECT_EQ(Poll(), Wake::kTimeUp);
  EXPECT_EQ(log_->watchers() + other_->watchers(), 0u);
}

TEST_F(FetchWaiterTest, ACallFromAnotherThreadIsPostedToTheLoop) {
  Park(1, minutes(10));
  std::thread writer([this] { log_->Put(); });
  loop_.restart();
  loop_.run();
  writer.join();
  EXPECT_EQ(wake_, Wake::kRead);
}

}  // namespace
}  // namespace gneiss::server
