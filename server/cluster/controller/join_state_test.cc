// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/join_state.h"

#include <set>

#include <gtest/gtest.h>

#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

TEST(JoinStateTest, WithoutAnythingNothingIsUnderWay) {
  testing::MemoryMetadataLog log;
  EXPECT_EQ(*ReadJoinState(log), JoinState());
}

TEST(JoinStateTest, WhatIsWrittenIsReadAgain) {
  testing::MemoryMetadataLog log;
  JoinState state{.step = JoinState::Step::kMakeTopics,
                  .cluster_id = "Z25laXNzLWNvbXBhdC0wMQ",
                  .node = BrokerId(7)};
  ASSERT_TRUE(WriteJoinState(log, state));
  EXPECT_EQ(*ReadJoinState(log), state);
  state.step = JoinState::Step::kMoveData;
  state.broker_epoch = 41;
  state.producers_from = ProducerId(5000);
  state.topics = {{Uuid::Random(), Uuid::Random()}, {Uuid::Random(), Uuid::Random()}};
  ASSERT_TRUE(WriteJoinState(log, state));
  EXPECT_EQ(*ReadJoinState(log), state);
  ASSERT_TRUE(WriteJoinState(log, {}));
  EXPECT_EQ(*ReadJoinState(log), JoinState());
}

TEST(JoinStateTest, TopicsThatWereLeftBehindStayOnRecord) {
  testing::MemoryMetadataLog log;
  EXPECT_TRUE(TopicsLeftBehind(log).empty());
  const std::set<Uuid> topics{Uuid::Random(), Uuid::Random()};
  ASSERT_TRUE(NoteTopicsLeftBehind(log, topics));
  ASSERT_TRUE(WriteJoinState(log, {}));
  EXPECT_EQ(TopicsLeftBehind(log), topics);
}

TEST(JoinStateTest, WhatIsDamagedIsNotTakenForNothing) {
  for (const char* const text :
       {"step", "step:9", "step:x", "step:2,node:99999999999", "other:1"}) {
    testing::MemoryMetadataLog log;
    ASSERT_TRUE(log.SetProperty("join", text));
    EXPECT_EQ(ReadJoinState(log).error().code, Errc::kCorrupt) << text;
  }
}

}  // namespace
}  // namespace gneiss::server
