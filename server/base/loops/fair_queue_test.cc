// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/fair_queue.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;

class FairQueueTest : public ::testing::Test {
 protected:
  void Push(char name, Claim claim) {
    FairQueue::Dropped dropped;
    queue_->Push({std::move(claim),
                  [this, name](bool is_dropped) { (is_dropped ? dropped_ : ran_) += name; }},
                 now_, dropped);
    dropped.Report();
  }
  // Runs up to `count` jobs, each for `cost`, and returns their names.
  std::string Run(int count, milliseconds cost = milliseconds(1)) {
    for (int i = 0; i < count; ++i) {
      FairQueue::Dropped dropped;
      auto job = queue_->Pop(now_, dropped);
      dropped.Report();
      if (!job) break;
      job->run(/*is_dropped=*/false);
      now_ += cost;
      queue_->Finish(job->claim.lane, cost);
    }
    return std::exchange(ran_, "");
  }
  std::shared_ptr<ClientPresence> Connect() {
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends_.data()), 0);
    return std::make_shared<ClientPresence>(ends_[0]);
  }
  void TearDown() override { std::ranges::for_each(ends_, ::close); }

  std::optional<FairQueue> queue_{FairQueue::Options{"test"}};
  TimePoint now_{};
  std::string ran_, dropped_;
  std::array<int, 2> ends_{-1, -1};
};

TEST_F(FairQueueTest, ALaneWithLittleToDoPassesACrowd) {
  for (const char name : std::string("abcde")) Push(name, {"crowd"});
  EXPECT_EQ(Run(2), "ab");
  Push('X', {"other"});
  EXPECT_EQ(Run(9), "Xcde");
}

TEST_F(FairQueueTest, LanesGetEqualTimeAndNotEqualTurns) {
  for (int i = 0; i < 9; ++i) {
    Push('h', {"heavy"});
    Push('l', {"light"});
  }
  EXPECT_EQ(Run(1, milliseconds(9)), "h");
  EXPECT_EQ(Run(6, milliseconds(2)), "lllllh");
}

TEST_F(FairQueueTest, EverNewLanesDoNotStarveAnOldOne) {
  Push('a', {"old"});
  Push('b', {"old"});
  std::string ran;
  for (int i = 0; i < 20; ++i) {
    Push('n', {std::to_string(i)});
    ran += Run(1);
  }
  EXPECT_TRUE(ran.contains('b')) << ran;
}

TEST_F(FairQueueTest, InOverloadContinuationsComeFirstAndThenTheNewest) {
  queue_.emplace(FairQueue::Options{.name = "test", .serves_newest_in_overload = true});
  for (const char name : std::string("abcd")) Push(name, {});
  EXPECT_EQ(Run(1, FairQueue::kOverloadWait), "a");
  Push('A', {.is_continuation = true});
  Push('e', {});
  EXPECT_EQ(Run(9), "Aedcb");
}

TEST_F(FairQueueTest, AHalfClosedClientIsServedOnlyWithoutALongWait) {
  const auto client = Connect();
  Push('a', {"", client});
  Push('b', {"", client});
  Push('k', {});
  ::shutdown(ends_[1], SHUT_WR);
  now_ += milliseconds(5);
  EXPECT_EQ(Run(9, milliseconds(1000)), "ak");
  EXPECT_EQ(dropped_, "b");
}

TEST_F(FairQueueTest, JobsOfClosedConnectionsGoAlthoughNoThreadIsFree) {
  const auto client = Connect();
  Push('a', {"", client});
  client->Close();
  now_ += FairQueue::kSweepInterval;
  Push('b', {});
  EXPECT_EQ(dropped_, "a");
  const QueueStats stats = queue_->Stats(now_ + milliseconds(3));
  EXPECT_EQ(stats.waiting, 1U);
  EXPECT_EQ(stats.dropped, 1U);
  EXPECT_EQ(stats.oldest_wait_ns, 3'000'000U);
}

TEST_F(FairQueueTest, AtItsBoundTheLongestLaneLosesAJob) {
  queue_.emplace(FairQueue::Options{.name = "test", .waiting_max = 3});
  const auto client = Connect();
  Push('X', {"other", client});
  for (const char name : std::string("abc")) Push(name, {"crowd", client});
  EXPECT_EQ(dropped_, "a");
  EXPECT_EQ(Run(9), "Xbc");
}

}  // namespace
}  // namespace gneiss::server
