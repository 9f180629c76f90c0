// SPDX-License-Identifier: Apache-2.0
// Log compaction of logs whose end is cut off, also below the high watermark: an unclean election
// does that.
#include <functional>
#include <future>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "engine/cleaner/log_cleaner.h"
#include "engine/testing/cleaner_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

class CutLogCleanerTest : public testing::CleanerFixture {
 protected:
  using Contained = std::vector<std::string>;

  // Another broker leads for a moment, and has nothing from `to` on.
  void CutAt(Offset to) {
    ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(++epoch_)));
    ASSERT_TRUE(testing::TruncateAndWait(*log_, LeaderEpoch(epoch_), to));
    std::promise<void> files_are_cut;
    store().RunInBackground([&] { files_are_cut.set_value(); });
    files_are_cut.get_future().wait();
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(++epoch_)));
  }

  // Runs the hook whenever the cleaner asks what its next bytes cost.
  struct HookClock final : Clock {
    TimestampMs WallMs() const override { return 0; }
    TimePoint Now() const override {
      hook();
      return {};
    }
    std::function<void()> hook;
  };

  int epoch_ = 0;
};

TEST_F(CutLogCleanerTest, WhatComesBehindACutIsCleanedLikeAllElse) {
  Put({{"a", "1"}});
  Put({{"b", "1"}});
  Put({{"a", "2"}});
  Put({{"c", "1"}});
  ASSERT_TRUE(Clean());
  ASSERT_EQ(FirstDirty(), Offset(4));
  ASSERT_NO_FATAL_FAILURE(CutAt(Offset(3)));
  EXPECT_EQ(FirstDirty(), Offset(3));
  Put({{"b", "2"}});
  Put({{"d", "1"}});
  ASSERT_TRUE(Clean());
  EXPECT_EQ(Contents(), (Contained{"2 a=2", "3 b=2", "4 d=1"}));
  ReopenAll();
  EXPECT_EQ(Contents(), (Contained{"2 a=2", "3 b=2", "4 d=1"}));
}

TEST_F(CutLogCleanerTest, NoRecordGoesForANewerOneThatIsCutOffMeanwhile) {
  Put({{"a", "1"}});
  Put({{"b", "1"}});
  Put({{"a", "2"}});
  Put({{"c", "1"}});
  Flush();
  const auto view = rocks_log().cleaning_view();
  const auto range = FindCleanable(view.family, view.config, view.offsets, view.first_dirty,
                                   view.arrivals, clock_);
  ASSERT_TRUE(range.has_value());
  HookClock clock;
  bool is_cut = false;
  clock.hook = [&] {
    // The keys are being read.
    if (!std::exchange(is_cut, true)) CutAt(Offset(2));
  };
  Throttle throttle(1e18, clock);
  EXPECT_FALSE(LogCleaner(1 << 20, throttle, clock).Clean(rocks_log(), *range).has_value());
  ASSERT_TRUE(is_cut);
  EXPECT_EQ(Contents(), (Contained{"0 a=1", "1 b=1"}));
  Put({{"a", "3"}});
  ASSERT_TRUE(Clean());
  EXPECT_EQ(Contents(), (Contained{"1 b=1", "2 a=3"}));
}

}  // namespace
}  // namespace gneiss::engine
