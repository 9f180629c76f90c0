// SPDX-License-Identifier: Apache-2.0
//
// Threads that serve many partitions do not wait for one of them for ever.
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <latch>

#include "engine/testing/log_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

class DeadlinesTest : public testing::LogFixture {
 protected:
  static bool Ends(const auto& future) {
    return future.wait_for(std::chrono::seconds(20)) == std::future_status::ready;
  }
};

TEST_F(DeadlinesTest, ParkingAStalledCommitterTimesOut) {
  Committer& committer = store().committer();
  std::latch stalled(1), released(1);
  Commit commit;
  commit.admission = committer.AdmitAlways();
  commit.done = [&](const Status&) {
    stalled.count_down();
    released.wait();
  };
  committer.Enqueue(std::move(commit));
  stalled.wait();
  auto parked =
      std::async(std::launch::async, [&] { return committer.Park(std::chrono::milliseconds(10)); });
  EXPECT_TRUE(Ends(parked));
  released.count_down();
  if (parked.get()) {
    ADD_FAILURE() << "the committer counts as parked";
    committer.Unpark();
  }
  EXPECT_EQ(Append({"a"}), Offset(0));
}

TEST_F(DeadlinesTest, RetentionRoundEndsBesideAStalledStore) {
  Append({"expired"});
  Flush();
  ASSERT_TRUE(store().committer().Park());
  log_->SetConfig({.retention_ms = 1});
  const auto round = std::async(std::launch::async, [&] { engine_->housekeeper().LookAtAll(); });
  EXPECT_TRUE(Ends(round));
  store().committer().Unpark();
  EXPECT_EQ(log_->offsets().log_start, Offset(1));
}

TEST_F(DeadlinesTest, TruncationGivesWayWhileACompactionHoldsItsFiles) {
  Append({"a"});
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(1)));
  auto claim = FamilyClaim::Try(store().FindFamily({topic_id_, tp_.partition}));
  ASSERT_TRUE(claim);
  const auto truncate = [&] { return testing::TruncateAndWait(*log_, LeaderEpoch(1), Offset(0)); };
  auto first = std::async(std::launch::async, truncate);
  EXPECT_TRUE(Ends(first));
  claim.reset();
  EXPECT_FALSE(first.get());
  EXPECT_TRUE(truncate());
  EXPECT_EQ(log_->offsets().log_end, Offset(0));
}

}  // namespace
}  // namespace gneiss::engine
