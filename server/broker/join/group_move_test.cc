// SPDX-License-Identifier: Apache-2.0
#include "server/broker/join/group_move.h"

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "engine/testing/batches.h"
#include "engine/testing/temp_dir.h"
#include "server/base/loops/work_queues.h"
#include "server/broker/cluster_node.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/fake_quorum.h"

namespace gneiss::server {
namespace {

using engine::testing::BatchOf;
using testing::FakeQuorum;

constexpr BrokerId kMover{7};

// A broker whose records are the cluster's already, but not the offsets of its groups.
class GroupMoveTest : public ::testing::Test {
 protected:
  GroupMoveTest() {
    config_.node_id = kMover;
    config_.log_dirs = {dir_.path()};
    testing::FakeMetadata alone;
    alone.AddBroker(1, 9092);
    alone.AddTopic(kOffsetsTopic, {1});
    old_id_ = alone.image()->FindTopic(kOffsetsTopic)->id;
    Open();
    engine::MetadataLog& log = engine_->metadata_log();
    EXPECT_TRUE(ReplaceLog(log, *alone.image()));
    EXPECT_TRUE(log.SetProperty(kNodeIdProperty, std::to_string(kMover.value())));
    EXPECT_TRUE(log.SetProperty(kClusterIdProperty, FakeQuorum::kClusterId));
    EXPECT_TRUE(WriteJoinState(log, {.step = JoinState::Step::kMoveGroups,
                                     .cluster_id = FakeQuorum::kClusterId,
                                     .node = kMover}));
  }
  ~GroupMoveTest() override { EXPECT_TRUE(engine_->Close()); }

  void Open() {
    engine::EngineOptions options;
    options.data_dirs = config_.log_dirs;
    options.metadata_dir = dir_.path();
    auto engine = engine::Engine::Open(options);
    ASSERT_TRUE(engine.has_value()) << engine.error().detail;
    engine_ = std::move(*engine);
  }
  void Reopen() {
    ASSERT_TRUE(engine_->Close());
    engine_.reset();
    Open();
  }
  std::shared_ptr<engine::PartitionLog> OldLog() {
    const auto log =
        engine_->OpenPartition({kOffsetsTopic, PartitionId(0)}, old_id_, engine::testing::kForEver);
    EXPECT_TRUE(log.has_value());
    return *log;
  }
  void Move() {
    const auto move = GroupMove::Begin(*engine_);
    ASSERT_TRUE(move.has_value()) << move.error().detail;
    ASSERT_NE(*move, nullptr);
    PeerCalls brokers({.metadata = cluster_, .listener = "PLAINTEXT", .options = {}});
    ASSERT_TRUE((*move)->Finish({.metadata = cluster_, .brokers = brokers, .self = kMover}));
  }

  engine::testing::TempDir dir_;
  BrokerConfig config_;
  testing::FakeMetadata cluster_;
  Uuid old_id_;
  std::unique_ptr<engine::Engine> engine_;
};

TEST_F(GroupMoveTest, ATopicThatIsTheClustersOwnStays) {
  protocol::TopicRecord same;
  same.name = kOffsetsTopic;
  same.topic_id = old_id_;
  cluster_.Apply({same});
  const auto log = OldLog();
  Move();
  EXPECT_TRUE(engine::testing::AppendAndWait(*log, BatchOf({"a commit"})));
}

// The old topic has more partitions than the cluster's metadata have for this broker, which would
// pass for a loss of metadata.
TEST_F(GroupMoveTest, WhatACrashLeavesOfTheOldTopicGoesAtTheNextStart) {
  Move();
  EXPECT_EQ(ReadJoinState(engine_->metadata_log())->step, JoinState::Step::kKeepImage);
  Reopen();
  ASSERT_TRUE(engine::testing::AppendAndWait(*OldLog(), BatchOf({"not erased yet"})));
  Reopen();

  FakeQuorum quorum;
  quorum.Write({protocol::NoOpRecord()});
  config_.quorum.emplace();
  config_.quorum->servers = {quorum.address()};
  config_.quorum->heartbeat_interval = std::chrono::milliseconds(10);
  {
    WorkQueues queues;
    const auto node = ClusterNode::Join({.config = config_,
                                         .log = engine_->metadata_log(),
                                         .queues = queues,
                                         .listeners = {{"PLAINTEXT", {}, "127.0.0.1", 4711}},
                                         .settings = [] { return ConfigMap(); }});
    ASSERT_TRUE(node.has_value()) << node.error().detail;
    (*node)->DropLeft(*engine_);
    EXPECT_FALSE((*node)->lacks_most());
  }
  Reopen();
  EXPECT_EQ(OldLog()->offsets().log_end, Offset(0));
}

}  // namespace
}  // namespace gneiss::server
