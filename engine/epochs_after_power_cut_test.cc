// SPDX-License-Identifier: Apache-2.0
//
// Consumers that had read what a power cut took ask where the leader epoch of it has ended, and go
// on there (KIP-320). The broker begins a new epoch with each start.
#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "engine/testing/faulty_disk_fixture.h"

namespace gneiss::engine {
namespace {

using testing::Values;

class EpochsAfterPowerCutTest : public testing::FaultyDiskFixture {
 protected:
  EpochsAfterPowerCutTest() { BeginEpoch(0); }

  void BeginEpoch(std::int32_t epoch) {
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(epoch)).has_value());
  }
  void AppendSynced(const Values& values) { AppendWith(1, values); }
  void AppendUnsynced(const Values& values) { AppendWith(1'000'000, values); }

  void LosePowerAndStart(std::int32_t epoch) {
    LosePower();
    BeginEpoch(epoch);
  }

  // The epoch and the offset that who has read in `epoch` is told.
  std::pair<int, int> EndOf(std::int32_t epoch) const {
    const EpochEnd end = log_->EndOffsetForEpoch(LeaderEpoch(epoch));
    return {end.leader_epoch.value(), static_cast<int>(end.end_offset.value())};
  }

 private:
  void AppendWith(std::int64_t flush_messages, const Values& values) {
    SetFlushMessages(flush_messages);
    Append(values);
  }
};

TEST_F(EpochsAfterPowerCutTest, TheEpochOfLostRecordsEndsAtTheCut) {
  AppendSynced({"a"});
  AppendUnsynced({"b", "c"});
  LosePowerAndStart(1);
  AppendSynced({"d", "e", "f"});
  EXPECT_EQ(EndOf(0), std::pair(0, 1)) << "whoever stands at 3 has missed d and e";
  EXPECT_EQ(EndOf(1), std::pair(1, 4));
  EXPECT_EQ(log_->EpochAt(Offset(0)), LeaderEpoch(0));
  EXPECT_EQ(log_->EpochAt(Offset(1)), LeaderEpoch(1));
}

TEST_F(EpochsAfterPowerCutTest, AnEpochOfWhichNothingIsLeftEndsWhereItBegan) {
  AppendSynced({"a"});
  LosePowerAndStart(1);
  AppendUnsynced({"b", "c"});
  LosePowerAndStart(2);
  AppendSynced({"d"});
  EXPECT_EQ(EndOf(1), std::pair(0, 1));
  EXPECT_EQ(EndOf(0), std::pair(0, 1));
  Reopen();
  BeginEpoch(3);
  EXPECT_EQ(EndOf(1), std::pair(0, 1));
  EXPECT_EQ(EndOf(2), std::pair(2, 2));
}

// Offsets that are known to have been given are not given again, so the log goes on behind them.
TEST_F(EpochsAfterPowerCutTest, AKnownEndIsThatOfTheEpoch) {
  AppendSynced({"a"});
  AppendUnsynced({"b", "c"});
  ASSERT_TRUE(engine_->log_ends().RecordNow().has_value());
  AppendUnsynced({"d", "e"});
  LosePowerAndStart(1);
  EXPECT_EQ(EndOf(0), std::pair(0, 3));
  AppendSynced({"f"});
  EXPECT_EQ(ReadFrom(Offset(3)), Values{"f"});
}

}  // namespace
}  // namespace gneiss::engine
