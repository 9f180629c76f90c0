// SPDX-License-Identifier: Apache-2.0
#include "server/net/write_backlogs.h"

#include <optional>

#include <gtest/gtest.h>

#include "engine/testing/manual_clock.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kLimit = 100;

TEST(WriteBacklogsTest, ADirectoryLeavesMemoryForTheOthers) {
  const engine::testing::ManualClock clock;
  WriteBacklogs backlogs(2, clock);
  const WriteBacklogs::Entry first(backlogs, 0, 60);
  EXPECT_TRUE(backlogs.HasShare(0, /*is_pipelined=*/true, kLimit));
  EXPECT_FALSE(backlogs.HasShare(0, /*is_pipelined=*/false, kLimit));
  const WriteBacklogs::Entry second(backlogs, 0, 60);
  EXPECT_TRUE(backlogs.HasShare(0, /*is_pipelined=*/false, kLimit));
  EXPECT_FALSE(backlogs.HasShare(1, /*is_pipelined=*/true, kLimit));
  EXPECT_FALSE(backlogs.IsOverfull(0, kLimit)) << "it is only busy";
}

TEST(WriteBacklogsTest, AStalledDirectoryCountsOnlyAgainstItself) {
  engine::testing::ManualClock clock;
  WriteBacklogs backlogs(2, clock);
  std::optional<WriteBacklogs::Entry> stalled(std::in_place, backlogs, 1, 120);
  clock.Advance(2000);
  const WriteBacklogs::Entry healthy(backlogs, 0, 40);
  EXPECT_FALSE(backlogs.HasShare(0, /*is_pipelined=*/true, kLimit));
  EXPECT_EQ(backlogs.StalledBytes(0), 120U);
  EXPECT_EQ(backlogs.StalledBytes(1), 0U);
  EXPECT_TRUE(backlogs.IsOverfull(1, kLimit));
  EXPECT_EQ(backlogs.Expect(0b11, /*is_pipelined=*/false), 1);
  clock.Advance(8000);
  EXPECT_EQ(backlogs.Expect(0b10, /*is_pipelined=*/false), WriteBacklogs::kUnknown);
  stalled.reset();
  EXPECT_FALSE(backlogs.IsOverfull(1, kLimit));
}

TEST(WriteBacklogsTest, TheOnlyDirectoryMakesProducersWaitAndRefusesNone) {
  engine::testing::ManualClock clock;
  WriteBacklogs backlogs(1, clock);
  const WriteBacklogs::Entry stalled(backlogs, 0, 120);
  clock.Advance(60'000);
  EXPECT_EQ(backlogs.Expect(0, /*is_pipelined=*/false), 0);
  EXPECT_FALSE(backlogs.IsOverfull(0, kLimit));
  EXPECT_EQ(backlogs.StalledBytes(WriteBacklogs::kUnknown), 120U) << "other requests go on";
}

}  // namespace
}  // namespace gneiss::server
