// SPDX-License-Identifier: Apache-2.0
#include "server/net/memory_budget.h"

#include <chrono>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

constexpr std::size_t kMegabyte = std::size_t{1} << 20;

// A budget of 100 MB in a process that has no headroom, can spare 50 MB, and can lend 75.
class ShortOfMemoryTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(holder_.TryGrowTo(2 * kMegabyte)); }

  const TimePoint long_ago_ = Clock::System().Now() - std::chrono::minutes(1);
  const TimePoint not_yet_ = Clock::System().Now() + std::chrono::hours(1);
  ProcessMemory process_{{.limit = 500 * kMegabyte, .measure = [] { return 375 * kMegabyte; }}};
  const std::shared_ptr<MemoryBudget> budget_ =
      std::make_shared<MemoryBudget>(100 * kMegabyte, process_);
  Reservation holder_{budget_};
  Reservation other_{budget_};
};

TEST_F(ShortOfMemoryTest, OnlySmallReservationsAreGiven) {
  EXPECT_EQ(budget_->limit(), 2 * kMegabyte);
  EXPECT_TRUE(other_.TryGrowTo(MemoryBudget::kSmallBytes));
  EXPECT_FALSE(other_.TryGrowTo(MemoryBudget::kSmallBytes + 1));
}

TEST_F(ShortOfMemoryTest, OneGoesOnWhenThoseWhoWaitHoldTheMemory) {
  budget_->BeginWait(holder_.bytes());
  EXPECT_FALSE(holder_.TryOverdrawTo(80 * kMegabyte, not_yet_)) << "more than there is";
  EXPECT_TRUE(holder_.TryOverdrawTo(70 * kMegabyte, not_yet_));
  EXPECT_FALSE(other_.TryOverdrawTo(kMegabyte, not_yet_));
}

// Each whole request becomes many times its size.
TEST_F(ShortOfMemoryTest, MoreOfThoseWhoWaitLetNoMoreWholeRequestsIn) {
  std::vector<Reservation> half_read;
  for (int i = 0; i < 500; ++i) {
    ASSERT_TRUE(half_read.emplace_back(budget_).TryGrowTo(MemoryBudget::kSmallBytes));
    budget_->BeginWait(MemoryBudget::kSmallBytes);
  }
  EXPECT_FALSE(other_.TryOverdrawTo(kMegabyte, not_yet_));
}

TEST_F(ShortOfMemoryTest, OneGoesOnWhenNothingComesBack) {
  budget_->BeginWait(0);
  EXPECT_FALSE(other_.TryOverdrawTo(kMegabyte, not_yet_));
  EXPECT_TRUE(other_.TryOverdrawTo(kMegabyte, long_ago_));
}

TEST_F(ShortOfMemoryTest, OthersThatGetThroughGiveHopeOnlyToWhatFits) {
  const TimePoint hours_ago = long_ago_ - std::chrono::hours(2);
  budget_->BeginWait(0);
  ASSERT_TRUE(Reservation(budget_).TryGrowTo(1));
  EXPECT_FALSE(budget_->IsHopeless(40 * kMegabyte, hours_ago, std::chrono::hours(1)));
  EXPECT_TRUE(budget_->IsHopeless(80 * kMegabyte, hours_ago, std::chrono::hours(1)));
}

}  // namespace
}  // namespace gneiss::server
