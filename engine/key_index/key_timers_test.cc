// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <string>

#include "engine/state/timer_cursor.h"
#include "engine/testing/keyed_fixture.h"

namespace gneiss::engine::testing {
namespace {

class KeyTimersTest : public KeyedFixture {
 protected:
  KeyTimersTest() : KeyedFixture(KeyUse::kTimers) {}

  // The keys, joined.
  std::string DueIn(TimestampMs ms) {
    std::string keys;
    const DueTimers due = index_->ReadDue(*log_, clock_.WallMs() + ms).value();
    for (const Timer& timer : due.timers) keys += timer.key;
    return keys;
  }
  // Often enough to remove tombstones.
  void CleanRepeatedly(bool indexes) {
    for (int i = 0; i < 3; ++i) {
      Write({{"later", {}, "value", 1'000'000}});
      if (indexes) Index();
      clock_.Advance(1000);
      Clean();
    }
  }
};

TEST_F(KeyTimersTest, AreDueByTimeThenOffsetAndFollowTheirKeys) {
  Write({{"a", {}, "1", 20}, {"c", {}, "2", 10}, {"b", {}, "3", 10}});
  Index();
  EXPECT_EQ(DueIn(9), "");
  EXPECT_FALSE(index_->MayHaveDueTimers(*log_, clock_.WallMs() + 9));
  EXPECT_EQ(DueIn(20), "cba");
  Write({{"a", {}, "4", 7}, {"a", {}, "5", 5}, {"c", {}, std::nullopt}});
  EXPECT_EQ(DueIn(20), "b");  // the tail has the others' keys
  Index();
  EXPECT_EQ(index_->ListTimers(*log_, 9).value().at(0).offset, Offset(4));
  EXPECT_EQ(DueIn(20), "ab");
  EXPECT_EQ(index_->CountTimers(*log_).value().pending, 2);
}

TEST_F(KeyTimersTest, OnlyCommittedRecordsScheduleOrCancel) {
  Write({{"a"}});
  Write({{"a", {}, std::nullopt}, {"b"}}, InTransaction(7));
  Index();
  EXPECT_EQ(DueIn(0), "");
  Abort(7);
  Index();
  EXPECT_EQ(DueIn(0), "a");
}

TEST_F(KeyTimersTest, CleanerStopsWhereTheIndexEnds) {
  Write({{"a"}});
  Index();
  Write({{"a", {}, std::nullopt}});
  CleanRepeatedly(/*indexes=*/false);
  EXPECT_EQ(std::ranges::count(Contents(), "1 a=null"), 1);
}

TEST_F(KeyTimersTest, IndexThatTheCleanerHasPassedIsRebuilt) {
  Write({{"a"}});
  Index();
  RestartIndex();
  std::filesystem::copy(index_path_, dir_ / "before");
  Index();
  Write({{"a", {}, std::nullopt}});
  CleanRepeatedly(/*indexes=*/true);
  ASSERT_EQ(std::ranges::count(Contents(), "1 a=null"), 0);
  RestartIndex();
  std::filesystem::remove_all(index_path_);
  std::filesystem::rename(dir_ / "before", index_path_);  // as after a power cut
  Index();
  EXPECT_EQ(DueIn(0), "");
}

TEST(TimerCursorTest, KeepsATimerThatIsAddedDuringAScan) {
  TimerCursor cursor;
  cursor.BeginScan();
  cursor.OnAdded({5, Offset(1)});
  cursor.EndScan({9, Offset(0)});
  EXPECT_EQ(cursor.position().first, 5);
}

}  // namespace
}  // namespace gneiss::engine::testing
