// SPDX-License-Identifier: Apache-2.0
#include "server/broker/join/leave_cluster.h"

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/local_controller.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

constexpr BrokerId kLeaver{2};

// A member of a cluster with two brokers.
class LeaveClusterTest : public ::testing::Test {
 protected:
  LeaveClusterTest() {
    metadata_.AddBroker(1, 9092);
    metadata_.AddBroker(2, 9092);
    metadata_.AddTopic("both", {2, 1, 2});
    metadata_.AddTopic("elsewhere", {1});
    metadata_.AddTopic("__consumer_offsets", {1, 1});
    config_.node_id = kLeaver;
    config_.log_dirs = {dir_.path()};
  }

  engine::EngineOptions EngineOptions() const {
    engine::EngineOptions options;
    options.data_dirs = config_.log_dirs;
    options.metadata_dir = dir_.path();
    return options;
  }
  std::unique_ptr<engine::Engine> Open() const {
    auto engine = engine::Engine::Open(EngineOptions());
    EXPECT_TRUE(engine.has_value()) << engine.error().detail;
    return std::move(*engine);
  }
  void BecomeMember(const MetadataImage& image) const {
    const auto engine = Open();
    engine::MetadataLog& log = engine->metadata_log();
    ASSERT_TRUE(log.SetProperty(kNodeIdProperty, std::to_string(kLeaver.value())));
    ASSERT_TRUE(log.SetProperty(kClusterIdProperty, "the-cluster"));
    ASSERT_TRUE(ReplaceLog(log, image));
    ASSERT_TRUE(engine->Close());
  }
  Status Leave() const { return LeaveCluster({.config = config_, .engine = EngineOptions()}); }

  engine::testing::TempDir dir_;
  testing::FakeMetadata metadata_;
  BrokerConfig config_;
};

TEST_F(LeaveClusterTest, ItLeadsWhatItHasAndTheRestIsLeftOut) {
  const MetadataImagePtr cluster = metadata_.image();
  const MetadataImagePtr alone = ImageOfOneAlone(*cluster, kLeaver).value();
  EXPECT_EQ(alone->brokers().size(), 1U);
  EXPECT_EQ(alone->FindTopic("elsewhere"), nullptr);
  const auto both = alone->FindTopic("both");
  ASSERT_NE(both, nullptr);
  EXPECT_EQ(both->id, cluster->FindTopic("both")->id);
  EXPECT_EQ(both->partitions.at(0).leader, kLeaver);
  EXPECT_EQ(both->partitions.at(0).leader_epoch, LeaderEpoch(1));
  EXPECT_EQ(both->partitions.at(1).leader, BrokerId(-1));
  EXPECT_EQ(both->partitions.at(2).replicas, std::vector{kLeaver});
  // Groups that began there have to find a coordinator.
  EXPECT_EQ(alone->FindTopic("__consumer_offsets")->partitions.at(1).leader, kLeaver);
}

TEST_F(LeaveClusterTest, ABrokerThatRunsAloneFindsItsTopics) {
  BecomeMember(*metadata_.image());
  {
    const auto engine = Open();
    EXPECT_THAT(LocalController::Open(engine->metadata_log(), config_).error().detail,
                HasSubstr("gneiss run --standalone"));
    ASSERT_TRUE(engine->Close());
  }
  const Status left = Leave();
  ASSERT_TRUE(left) << left.error().detail;
  ASSERT_TRUE(Leave());  // it is alone already
  const auto engine = Open();
  {
    const auto controller = LocalController::Open(engine->metadata_log(), config_);
    ASSERT_TRUE(controller.has_value()) << controller.error().detail;
    EXPECT_EQ((*controller)->cluster_id(), "the-cluster");
    const auto topic = (*controller)->image()->FindTopic("both");
    ASSERT_NE(topic, nullptr);
    EXPECT_EQ(topic->id, metadata_.image()->FindTopic("both")->id);
    EXPECT_GT(topic->partitions.at(0).leader_epoch, LeaderEpoch(1));
  }
  ASSERT_TRUE(engine->Close());
}

TEST_F(LeaveClusterTest, TheFormattedClusterIdIsRemoved) {
  BecomeMember(*metadata_.image());
  const std::filesystem::path file = config_.log_dirs.front() / "BOOTSTRAP";
  ASSERT_TRUE(std::ofstream(file) << "cluster.id=the-cluster\n");
  ASSERT_TRUE(Leave());
  EXPECT_FALSE(std::filesystem::exists(file));
}

TEST_F(LeaveClusterTest, WithoutACopyOfTheMetadataThereIsNoWay) {
  BecomeMember(MetadataImage());
  EXPECT_THAT(Leave().error().detail, HasSubstr("no checkpoint of the cluster metadata"));
}

// The log has the topics as they were alone, with ids of that time.
TEST_F(LeaveClusterTest, RightAfterAJoinThereIsNoWayEither) {
  BecomeMember(*metadata_.image());
  {
    const auto engine = Open();
    ASSERT_TRUE(
        WriteJoinState(engine->metadata_log(),
                       {.step = JoinState::Step::kKeepImage, .cluster_id = "c", .node = kLeaver}));
    ASSERT_TRUE(engine->Close());
  }
  EXPECT_THAT(Leave().error().detail, HasSubstr("no checkpoint yet of the metadata of cluster c"));
}

TEST_F(LeaveClusterTest, AnotherNodesDataStayWhereTheyAre) {
  BecomeMember(*metadata_.image());
  config_.node_id = BrokerId(1);
  EXPECT_THAT(Leave().error().detail, HasSubstr("set node.id=2"));
}

TEST_F(LeaveClusterTest, AWayIntoAClusterIsGivenUpWhileTheDataAreItsOwn) {
  const auto write = [this](const JoinState& state) {
    const auto engine = Open();
    ASSERT_TRUE(WriteJoinState(engine->metadata_log(), state));
    ASSERT_TRUE(engine->Close());
  };
  write({.step = JoinState::Step::kMakeTopics, .cluster_id = "c", .node = kLeaver});
  EXPECT_TRUE(Leave());
  write({.step = JoinState::Step::kMoveData, .cluster_id = "c", .node = kLeaver});
  EXPECT_THAT(Leave().error().detail, HasSubstr("gneiss run --join"));
}

}  // namespace
}  // namespace gneiss::server
