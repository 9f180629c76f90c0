// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/node_identity.h"

#include <filesystem>
#include <fstream>
#include <memory>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/engine.h"
#include "engine/testing/temp_dir.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/member/lost_placements.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

class NodeIdentityTest : public ::testing::Test {
 protected:
  NodeIdentityTest() { Open({dir_ / "a", dir_ / "b"}, dir_ / "meta"); }

  void Open(const std::vector<std::filesystem::path>& log_dirs,
            const std::filesystem::path& metadata) {
    engine_.reset();
    engine::EngineOptions options;
    options.data_dirs = log_dirs_ = log_dirs;
    options.metadata_dir = metadata;
    engine_ = engine::Engine::Open(std::move(options)).value();
  }
  std::vector<Uuid> Ids() { return DirectoryIds(engine_->metadata_log(), log_dirs_).value(); }

  const engine::testing::TempDir dir_;
  std::vector<std::filesystem::path> log_dirs_;
  std::unique_ptr<engine::Engine> engine_;
};

TEST_F(NodeIdentityTest, OnlyTheDirectoryOfTheMetadataKeepsItsIdWithoutItsFile) {
  Open({dir_ / "c", dir_ / "d"}, dir_ / "c");
  const std::vector<Uuid> ids = Ids();
  ASSERT_TRUE(ClaimForMember(engine_->metadata_log(), log_dirs_, "cluster", BrokerId(1)));
  std::filesystem::remove(dir_ / "c" / "MEMBERSHIP");
  EXPECT_EQ(Ids(), ids);
  std::filesystem::remove(dir_ / "d" / "MEMBERSHIP");
  EXPECT_NE(Ids()[1], ids[1]);
}

TEST_F(NodeIdentityTest, FailedDirectoryKeepsItsIdWhenTheOrderHasChanged) {
  const std::vector<Uuid> ids = Ids();
  engine_.reset();
  std::filesystem::remove_all(dir_ / "b");
  std::ofstream(dir_ / "b") << "not a directory";
  Open({dir_ / "b", dir_ / "a"}, dir_ / "meta");
  EXPECT_THAT(engine_->FailedLogDirs(), ::testing::ElementsAre(true, false));
  EXPECT_THAT(Ids(), ::testing::ElementsAre(ids[1], ids[0]));
}

TEST_F(NodeIdentityTest, EmptiedDirectoryGetsANewId) {
  const std::vector<Uuid> ids = Ids();
  engine_.reset();
  std::filesystem::remove_all(dir_ / "b");
  Open({dir_ / "a", dir_ / "b"}, dir_ / "meta");
  EXPECT_THAT(Ids(), ::testing::ElementsAre(ids[0], ::testing::Ne(ids[1])));
}

TEST_F(NodeIdentityTest, UpgradeKeepsTheDirectoryIdsAndSnapshotsGetTheirOwn) {
  const std::vector<Uuid> ids{Uuid::Random(), Uuid::Random()};
  ASSERT_TRUE(engine_->metadata_log().SetProperty(kDirectoryIdsProperty,
                                                  ids[0].ToString() + "," + ids[1].ToString()));
  ASSERT_TRUE(engine_->Snapshot(dir_ / "before"));
  EXPECT_EQ(Ids(), ids);
  ASSERT_TRUE(engine_->Snapshot(dir_ / "after"));
  for (const auto& snapshot : {dir_ / "before", dir_ / "after"}) {
    Open({snapshot, snapshot / "log-dir-01"}, snapshot);
    const std::vector<Uuid> own = Ids();
    EXPECT_THAT(own, ::testing::Each(::testing::Not(::testing::AnyOfArray(ids))));
    EXPECT_EQ(Ids(), own);
  }
}

TEST_F(NodeIdentityTest, LogDirectoryOfAnotherBrokerIsRefused) {
  Ids();
  ASSERT_TRUE(ClaimForMember(engine_->metadata_log(), log_dirs_, "one", BrokerId(1)));
  Open({dir_ / "c", dir_ / "b"}, dir_ / "c");
  EXPECT_TRUE(CheckOwner(engine_->metadata_log(), log_dirs_, "one", BrokerId(1)));
  EXPECT_FALSE(CheckOwner(engine_->metadata_log(), log_dirs_, "one", BrokerId(2)));
  EXPECT_FALSE(CheckOwner(engine_->metadata_log(), log_dirs_, "two", BrokerId(1)));
}

TEST_F(NodeIdentityTest, RemovedDirectoryVoidsOneCleanShutdown) {
  EXPECT_TRUE(LacksDirectories(engine_->metadata_log(), log_dirs_)) << "a new metadata store";
  Ids();
  EXPECT_FALSE(LacksDirectories(engine_->metadata_log(), log_dirs_));
  Open({dir_ / "a"}, dir_ / "meta");
  EXPECT_TRUE(LacksDirectories(engine_->metadata_log(), log_dirs_));
  Ids();
  EXPECT_FALSE(LacksDirectories(engine_->metadata_log(), log_dirs_));
}

TEST_F(NodeIdentityTest, WithoutTheMetadataStoreReplicasOfAnOfflineStoreDoNotComeUpEmpty) {
  const std::vector<Uuid> ids = Ids();
  ASSERT_TRUE(ClaimForMember(engine_->metadata_log(), log_dirs_, "one", BrokerId(1)));
  engine_.reset();
  const auto lock = dir_ / "b" / "store-00" / "LOCK";
  std::filesystem::remove(lock);
  std::filesystem::create_directory(lock);  // the store does not open
  Open({dir_ / "a", dir_ / "b"}, dir_ / "new");
  ASSERT_TRUE(ClaimForMember(engine_->metadata_log(), log_dirs_, "one", BrokerId(1)));
  testing::FakeMetadata metadata;
  metadata.AddTopic("orders", {1});
  protocol::PartitionChangeRecord change;
  change.topic_id = metadata.image()->FindTopic("orders")->id;
  change.partition_id = 0;
  change.directories = std::vector{ids[1]};
  metadata.Apply({change});
  ASSERT_TRUE(RestorePlacements(*engine_, *metadata.image(), BrokerId(1), ids));
  EXPECT_FALSE(engine_->OpenPartition({"orders", PartitionId(0)}, change.topic_id, {}));
}

}  // namespace
}  // namespace gneiss::server
