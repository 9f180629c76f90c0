// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_memory_budget.h"

#include <optional>

#include <gtest/gtest.h>

#include "engine/testing/manual_clock.h"

namespace gneiss::server {
namespace {

// In a process with a limit of 512 MB. Sizes are in MB.
class FetchMemoryBudgetTest : public ::testing::Test {
 protected:
  using Grant = FetchMemoryBudget::Grant;
  using Share = FetchMemoryBudget::Share;

  static std::size_t PartitionsIn(std::size_t size) {
    return (size << 20) / FetchMemoryBudget::kBytesPerPartition;
  }
  void Use(std::size_t size) {
    used_ = size << 20;
    clock_.Advance(ProcessMemory::kMeasureInterval.count());
  }
  Grant Ask(std::size_t size) { return Share(room_, PartitionsIn(size)).grant(); }

  engine::testing::ManualClock clock_;
  std::size_t used_ = 0;
  ProcessMemory process_{
      {.limit = std::size_t{512} << 20, .measure = [this] { return used_; }, .clock = &clock_}};
  FetchMemoryBudget room_{process_, clock_};
};

TEST_F(FetchMemoryBudgetTest, FetchesTakeWhatTheProcessHasLeftAndOneMore) {
  Use(284);
  const Share first(room_, PartitionsIn(60));
  EXPECT_EQ(first.grant(), Grant::kWhole);
  EXPECT_EQ(Ask(40), Grant::kWhole);
  const Share beyond(room_, PartitionsIn(41));
  EXPECT_EQ(beyond.grant(), Grant::kBrief);
  clock_.Advance(FetchMemoryBudget::kOverdraftInterval.count());
  EXPECT_EQ(Ask(1), Grant::kNone);
  EXPECT_EQ(room_.refusals(), 1U);
  EXPECT_EQ(Share(room_, FetchMemoryBudget::kFewPartitions).grant(), Grant::kWhole);
}

TEST_F(FetchMemoryBudgetTest, NobodyStaysWhileOthersFindNoRoom) {
  Use(400);
  std::optional<Share> parked(std::in_place, room_, PartitionsIn(16));
  EXPECT_EQ(parked->grant(), Grant::kWhole);
  EXPECT_EQ(Ask(1), Grant::kBrief);
  EXPECT_EQ(Ask(1), Grant::kNone);
  parked.reset();
  EXPECT_EQ(Ask(16), Grant::kBrief);
  clock_.Advance(FetchMemoryBudget::kCrowdedTime.count());
  EXPECT_EQ(Ask(16), Grant::kWhole);
}

TEST_F(FetchMemoryBudgetTest, WithNothingToSpareOneAfterTheOtherIsServedWhateverItsSize) {
  Use(450);
  EXPECT_EQ(Ask(50), Grant::kBrief);
  EXPECT_EQ(Ask(1), Grant::kNone);
  clock_.Advance(FetchMemoryBudget::kOverdraftInterval.count());
  EXPECT_EQ(Ask(1), Grant::kBrief);
}

}  // namespace
}  // namespace gneiss::server
