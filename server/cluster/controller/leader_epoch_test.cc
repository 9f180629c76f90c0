// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/leader_epoch.h"

#include <string>

#include <gtest/gtest.h>

#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

constexpr TimestampMs kTen = 1'767'225'610'000;  // ten seconds into 2026

class LeaderEpochTest : public ::testing::Test {
 protected:
  // What a start at this time begins.
  int Start(TimestampMs now) { return BeginLeaderEpoch(log_, now).value().value(); }
  void AppendSomething() {
    const std::string record[] = {"a topic"};
    ASSERT_TRUE(log_.Append(record));
  }

  testing::MemoryMetadataLog log_;
};

TEST_F(LeaderEpochTest, TheFirstIsZeroAndEachStartBeginsANewerOne) {
  EXPECT_EQ(Start(kTen), 0);
  AppendSomething();
  EXPECT_EQ(Start(kTen), 10);
  EXPECT_EQ(Start(kTen), 11);
  EXPECT_EQ(Start(kTen + 5000), 15);
}

TEST_F(LeaderEpochTest, AClockThatIsWrongDoesNotTakeItBack) {
  AppendSomething();
  EXPECT_EQ(Start(0), 1);
  EXPECT_EQ(Start(kTen), 10);
  EXPECT_EQ(Start(0), 11);
  const int last = Start(kTen * 1000);
  EXPECT_EQ(Start(kTen * 1000), last + 1) << "there is room above any clock";
  EXPECT_EQ(Start(kTen), last + 2);
}

// Clients have seen the epochs of three starts that the backup knows nothing of.
TEST_F(LeaderEpochTest, ABackupThatIsBroughtBackBeginsWithOneThatNobodyHasSeen) {
  AppendSomething();
  Start(kTen);
  const std::string backup = log_.GetProperty("leader.epoch").value();
  Start(kTen + 1000);
  Start(kTen + 2000);
  const int seen = Start(kTen + 3000);
  ASSERT_TRUE(log_.SetProperty("leader.epoch", backup));
  EXPECT_GT(Start(kTen + 9000), seen);
}

TEST_F(LeaderEpochTest, AStartOnAFullDiskBeginsOne) {
  AppendSomething();
  log_.RefuseProperties();
  EXPECT_EQ(Start(kTen), 10);
  EXPECT_EQ(Start(kTen + 1000), 11);
}

TEST_F(LeaderEpochTest, WhatIsNoNumberStopsTheStart) {
  AppendSomething();
  for (const char* const text : {"", "7 ", "-3", "99999999999"}) {
    ASSERT_TRUE(log_.SetProperty("leader.epoch", text));
    EXPECT_EQ(BeginLeaderEpoch(log_, kTen).error().code, Errc::kCorrupt) << text;
  }
}

}  // namespace
}  // namespace gneiss::server
