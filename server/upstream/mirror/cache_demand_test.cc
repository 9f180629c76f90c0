// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/cache_demand.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

class CacheDemandTest : public ::testing::Test {
 protected:
  void Hold(int start, int end) { log_ = {Offset(start), Offset(end), Offset(end), Offset(end)}; }
  bool Read(int from) { return demand_.OnRead(Offset(from), log_.log_end, log_, now_); }
  std::optional<Offset> RestartFor(int from, const CacheDemand::Options& options = {}) {
    Read(from);
    return demand_.TakeRestart(log_, options, now_);
  }

  CacheDemand demand_;
  engine::LogOffsets log_{};
  TimePoint now_{std::chrono::hours(1)};
};

TEST_F(CacheDemandTest, AColdCacheStartsAtItsLowestReader) {
  Hold(0, 0);
  EXPECT_TRUE(Read(40));
  EXPECT_EQ(RestartFor(70), Offset(40));
}

TEST_F(CacheDemandTest, AReaderFarAheadTakesOverOnlyAnIdleLogThatCannotCatchUp) {
  Hold(0, 10);
  EXPECT_TRUE(Read(5));
  EXPECT_FALSE(Read(900));
  EXPECT_EQ(RestartFor(900), std::nullopt);
  now_ += CacheDemand::kIdleAfter;
  EXPECT_EQ(RestartFor(900, {.has_room = true}), std::nullopt);
  EXPECT_EQ(RestartFor(900), Offset(900));
}

TEST_F(CacheDemandTest, RecordsAreGivenUpForOlderOnesOnlyIfAllFit) {
  Hold(50, 60);
  EXPECT_FALSE(Read(49));
  EXPECT_EQ(RestartFor(7, {.may_rewind = true}), std::nullopt);
  EXPECT_EQ(RestartFor(7, {.fits_whole = true}), std::nullopt);
  EXPECT_EQ(RestartFor(7, {.may_rewind = true, .fits_whole = true}), Offset(0));
}

TEST_F(CacheDemandTest, OnlyAReaderThatKeepsUpAsksForMore) {
  Hold(0, 10);
  Read(0);
  demand_.OnAppend(100);
  Hold(0, 20);
  Read(9);
  EXPECT_EQ(demand_.unread_bytes(), 100);
  Read(10);
  EXPECT_EQ(demand_.unread_bytes(), 0);
}

}  // namespace
}  // namespace gneiss::server
