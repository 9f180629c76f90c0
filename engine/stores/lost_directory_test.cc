// SPDX-License-Identifier: Apache-2.0
//
// A broker of a cluster whose disk was replaced by an empty one.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>

#include "engine/api/membership.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/store_directories.h"
#include "engine/rocks_engine.h"
#include "engine/stores/found_data.h"
#include "engine/testing/batches.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/set_aside.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

// Partition 0 has a record in directory a, beside the metadata store; partition 1 has one in b.
class LostDirectoryTest : public ::testing::Test {
 protected:
  enum class Leader { kNone, kOther };

  LostDirectoryTest() {
    options_.data_dirs = {dir_ / "a", dir_ / "b"};
    options_.metadata_dir = dir_ / "a";
    options_.is_in_cluster = true;
    Restart();
    for (const int i : {0, 1}) {
      engine_->PreferDirectory({"orders", PartitionId(i)}, static_cast<std::size_t>(i));
      Append(i);
    }
    EXPECT_TRUE(engine_->log_ends().RecordNow());
    engine_.reset();
  }
  void Restart() {
    engine_.reset();
    engine_ = RocksEngine::Open(options_, rocksdb::FileSystem::Default()).value();
  }
  Engine::OpenedPartition Open(int partition, Leader leader = Leader::kNone) {
    const Engine::PartitionToOpen wanted{{"orders", PartitionId(partition)},
                                         topic_id_,
                                         testing::kForEver,
                                         Replication::kReplicated,
                                         leader == Leader::kOther};
    return std::move(engine_->OpenPartitions({&wanted, 1}).front());
  }
  // -1: it is offline.
  std::int64_t EndOf(int partition, Leader leader = Leader::kNone) {
    const auto log = Open(partition, leader);
    return log ? (*log)->offsets().log_end.value() : -1;
  }
  void Append(int partition) {
    const auto log = Open(partition).value();
    ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(0)));
    ASSERT_TRUE(testing::AppendAndWait(*log, testing::BatchOf({"a"})));
  }

  const testing::TempDir dir_;
  const Uuid topic_id_ = Uuid::Random();
  EngineOptions options_;
  std::unique_ptr<RocksEngine> engine_;
};

TEST_F(LostDirectoryTest, ReplicaBeginsEmptyOnlyIfAnotherBrokerHasItsRecords) {
  std::filesystem::remove_all(dir_ / "b");
  Restart();
  EXPECT_EQ(EndOf(0, Leader::kOther), 1);
  EXPECT_EQ(EndOf(1), -1);
  ASSERT_EQ(EndOf(1, Leader::kOther), 0);
  EXPECT_TRUE(engine_->Snapshot(dir_ / "snapshot")) << "no store is offline any more";
  Append(1);
  Restart();
  EXPECT_EQ(EndOf(1), 1);
}

TEST_F(LostDirectoryTest, ReplicaOnAFailedDiskStaysOfflineUntilItIsReassigned) {
  std::filesystem::remove_all(dir_ / "b");
  std::ofstream(dir_ / "b") << "not a directory";
  Restart();
  EXPECT_EQ(EndOf(1, Leader::kOther), -1);
  engine_->DropPartition({"orders", PartitionId(1)}, topic_id_);
  EXPECT_EQ(EndOf(1, Leader::kOther), 0);
}

TEST_F(LostDirectoryTest, StoreIsNotLostIfASystemCallOfItsRepairFails) {
  const auto stores = ListStores(dir_ / "b").value();
  for (const std::filesystem::path& store : stores) {
    remove(ManifestsOf(store).value().back());
    const std::filesystem::path workplace = store.string() + ".repair";
    create_symlink(workplace, workplace);
  }
  Restart();
  EXPECT_EQ(EndOf(1, Leader::kOther), -1);
  engine_.reset();
  for (const std::filesystem::path& store : stores)
    std::filesystem::remove(store.string() + ".repair");
  Restart();
  EXPECT_EQ(EndOf(1), 1);
}

TEST_F(LostDirectoryTest, BrokerStartsWithoutItsMetadataStoreIfTheOtherDisksNameTheirOwner) {
  std::filesystem::remove_all(dir_ / "a");
  EXPECT_FALSE(FindData(options_.data_dirs, std::nullopt, MetadataOwner::kControllers));
  ASSERT_TRUE(WriteMembership(dir_ / "b", {Uuid::Random(), "cluster", "1"}));
  EXPECT_FALSE(FindData(options_.data_dirs, std::nullopt, MetadataOwner::kThisBroker));
  EXPECT_TRUE(FindData(options_.data_dirs, std::nullopt, MetadataOwner::kControllers));
  Restart();
  const PartitionPlaces::Partition lost{topic_id_, PartitionId(0)};
  ASSERT_TRUE(engine_->PlaceInLostDirectory({&lost, 1}));
  Restart();
  EXPECT_EQ(EndOf(1), 1);
  EXPECT_EQ(EndOf(0), -1);
  EXPECT_EQ(EndOf(0, Leader::kOther), 0);
}

TEST_F(LostDirectoryTest, CopyOfAnUnfinishedMoveIsNotTakenForTheReplica) {
  Restart();
  for (const auto& store : engine_->stores()) {
    Commit commit;  // leaves batches without state, as a move does before its end
    commit.erase_prefix = format::PartitionPrefix({topic_id_, PartitionId(1)});
    ASSERT_TRUE(CommitAndWait(store->committer(), std::move(commit)));
  }
  engine_.reset();
  std::filesystem::remove_all(dir_ / "a");
  Restart();
  ASSERT_TRUE(testing::ComesTrue([&] { return Open(1).has_value(); }));
  EXPECT_EQ(EndOf(1), 0);
}

TEST_F(LostDirectoryTest, MoveReplacesTheOldReplicaInADirectoryThatHasReturned) {
  options_.data_dirs.pop_back();
  Restart();
  ASSERT_EQ(EndOf(1, Leader::kOther), 0);
  Append(1);
  Append(1);
  options_.data_dirs.push_back(dir_ / "b");
  Restart();
  EXPECT_EQ(EndOf(1), 2);
  EXPECT_EQ(testing::SetAsideValues(dir_ / "b"), testing::Values{"a"});
  const PartitionPlaces::PartitionToMove move{{"orders", PartitionId(1)}, topic_id_, 1};
  ASSERT_TRUE(engine_->MovePartitions({&move, 1}).front());
  ASSERT_TRUE(testing::ComesTrue([&] { return engine_->move_stats().finished == 1; }));
  Restart();
  EXPECT_EQ(EndOf(1), 2);
}

TEST_F(LostDirectoryTest, ReplicaIsFetchedOntoTheDiskThatReplacesItsOwn) {
  std::filesystem::remove_all(dir_ / "b");
  Restart();
  for (const int partition : {2, 3}) {
    engine_->PreferDirectory({"orders", PartitionId(partition)}, 1);
    ASSERT_TRUE(Open(partition));
  }
  EXPECT_EQ(Open(1, Leader::kOther).value()->log_dir_index(), 1);
}

TEST_F(LostDirectoryTest, ReassignmentDoesNotReviveTheOldReplicaInADirectoryThatHasReturned) {
  options_.data_dirs.pop_back();
  Restart();
  ASSERT_EQ(EndOf(1, Leader::kOther), 0);
  Append(1);
  options_.data_dirs.push_back(dir_ / "b");
  Restart();
  engine_->DropPartition({"orders", PartitionId(1)}, topic_id_);
  ASSERT_TRUE(testing::ComesTrue([&] { return Open(1, Leader::kOther).has_value(); }));
  EXPECT_EQ(EndOf(1), 0);
}

}  // namespace
}  // namespace gneiss::engine
