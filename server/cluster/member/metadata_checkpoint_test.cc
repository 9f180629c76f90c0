// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/metadata_checkpoint.h"

#include <chrono>
#include <cstddef>
#include <string>

#include <gtest/gtest.h>

#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/log_replay.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

using std::chrono::seconds;

class MetadataCheckpointTest : public ::testing::Test {
 protected:
  bool HasTopic(const std::string& name) {
    return ReplayLog(log_)->image->FindTopic(name) != nullptr;
  }

  testing::MemoryMetadataLog log_;
  testing::FakeMetadata metadata_;
  MetadataCheckpoint kept_{log_};
  const TimePoint begin_ = Clock::System().Now();
};

TEST_F(MetadataCheckpointTest, ASmallImageIsWrittenEverySecondWithItsOffset) {
  for (const int second : {0, 1}) {
    metadata_.AddTopic("topic-" + std::to_string(second), {1});
    kept_.Note(metadata_.image(), begin_ + seconds(second));
    EXPECT_EQ(CheckpointOffset(log_, *ReplayLog(log_)->image), metadata_.image()->offset());
  }
}

TEST_F(MetadataCheckpointTest, ALargeImageIsWrittenOnceAMinuteAndAtTheEnd) {
  metadata_.AddTopic("first", std::vector<std::int32_t>(7000, 1));
  kept_.Note(metadata_.image(), begin_);
  EXPECT_TRUE(HasTopic("first"));
  metadata_.AddTopic("second", {1});
  kept_.Note(metadata_.image(), begin_ + seconds(59));
  EXPECT_FALSE(HasTopic("second"));
  kept_.Note(metadata_.image(), begin_ + seconds(60));
  EXPECT_TRUE(HasTopic("second"));
  metadata_.AddTopic("third", {1});
  kept_.Finish(metadata_.image());
  EXPECT_TRUE(HasTopic("third"));
}

// Records come twice a second that change nothing.
TEST_F(MetadataCheckpointTest, WhatIsAsBeforeIsNotWrittenAgain) {
  metadata_.AddTopic("first", {1});
  kept_.Note(metadata_.image(), begin_);
  const std::size_t writes = log_.appends();
  metadata_.Apply({protocol::NoOpRecord()});
  kept_.Note(metadata_.image(), begin_ + seconds(60));
  kept_.Finish(metadata_.image());
  EXPECT_EQ(log_.appends(), writes);
}

TEST_F(MetadataCheckpointTest, WhatABrokerKnewAloneStaysUntilItsGroupsHaveMoved) {
  ASSERT_TRUE(WriteJoinState(
      log_, {.step = JoinState::Step::kMoveGroups, .cluster_id = "c", .node = BrokerId(1)}));
  metadata_.AddTopic("first", {1});
  kept_.Note(metadata_.image(), begin_);
  EXPECT_FALSE(HasTopic("first"));
  ASSERT_TRUE(WriteJoinState(log_, {}));
  kept_.Finish(metadata_.image());
  EXPECT_TRUE(HasTopic("first"));
}

// Until then the log has topics of ids that the stores do not know any more.
TEST_F(MetadataCheckpointTest, AfterAJoinTheMetadataAreWrittenAtOnce) {
  JoinState joining{.step = JoinState::Step::kMoveGroups, .cluster_id = "c", .node = BrokerId(1)};
  ASSERT_TRUE(WriteJoinState(log_, joining));
  metadata_.AddTopic("first", {1});
  kept_.Note(metadata_.image(), begin_);
  joining.step = JoinState::Step::kKeepImage;
  ASSERT_TRUE(WriteJoinState(log_, joining));
  kept_.Note(metadata_.image(), begin_ + seconds(1));
  EXPECT_TRUE(HasTopic("first"));
  EXPECT_EQ(ReadJoinState(log_)->step, JoinState::Step::kNone);
}

TEST_F(MetadataCheckpointTest, AJoinEndsOnlyWithMetadataThatAreWritten) {
  const JoinState joining{
      .step = JoinState::Step::kKeepImage, .cluster_id = "c", .node = BrokerId(1)};
  ASSERT_TRUE(WriteJoinState(log_, joining));
  log_.FailAppends(true);
  metadata_.AddTopic("first", {1});
  kept_.Note(metadata_.image(), begin_);
  EXPECT_EQ(*ReadJoinState(log_), joining);
  log_.FailAppends(false);
  kept_.Note(metadata_.image(), begin_ + seconds(60));
  EXPECT_EQ(*ReadJoinState(log_), JoinState());
}

}  // namespace
}  // namespace gneiss::server
