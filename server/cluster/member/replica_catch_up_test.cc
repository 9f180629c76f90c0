// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/replica_catch_up.h"
#include <gtest/gtest.h>
#include "server/metadata/lost_replicas.h"
#include "server/metadata/recovery_plan.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

// Broker 1 has a replica of a partition that broker 2 leads.
class ReplicaCatchUpTest : public ::testing::Test {
 protected:
  using enum ReplicaCatchUp::Stored;

  ReplicaCatchUpTest() {
    metadata_.AddTopic("t", {2});
    replica_.topic_id = change_.topic_id = metadata_.image()->FindTopic("t")->id;
    change_.partition_id = 0;
    change_.replicas = {1, 2};
    unassigned_ = metadata_.image();
    RecordDirectory(metadata_.RegisterWithNewDisk(1));
  }
  void RecordDirectory(const Uuid& directory) {
    change_.directories = {directory, Uuid()};
    metadata_.Apply({change_});
  }
  bool StartsBlank(const MetadataImage& previous, ReplicaCatchUp::Stored stored) {
    catch_up_.emplace(log_, BrokerId(1));
    EXPECT_TRUE(
        catch_up_->Begin(*metadata_.image(), previous, [=](const auto&) { return stored; }));
    EXPECT_EQ(catch_up_->pending().size(), 1U);
    return catch_up_->IsBlank(replica_);
  }

  testing::FakeMetadata metadata_;
  testing::MemoryMetadataLog log_;
  MetadataImagePtr unassigned_;
  protocol::PartitionChangeRecord change_;
  ReplicaCatchUp::Replica replica_{.topic_id = {}, .partition = PartitionId(0)};
  std::optional<ReplicaCatchUp> catch_up_;
};

TEST_F(ReplicaCatchUpTest, AReplicaThatNeverHadARecordIsNotBlank) {
  EXPECT_FALSE(StartsBlank(MetadataImage(), kNothing));
  metadata_.RegisterWithNewDisk(1);
  EXPECT_FALSE(StartsBlank(*metadata_.image(), kNothing)) << "a snapshot";
}

TEST_F(ReplicaCatchUpTest, ANewDiskIsBlankAcrossRestartsUntilItIsInTheIsr) {
  const Uuid disk = metadata_.RegisterWithNewDisk(1);
  EXPECT_TRUE(StartsBlank(MetadataImage(), kNothing));
  catch_up_->Follow(*metadata_.image());
  EXPECT_TRUE(StartsBlank(*metadata_.image(), kOnline));
  change_.isr = {1, 2};
  RecordDirectory(disk);
  catch_up_->Follow(*metadata_.image());
  EXPECT_TRUE(catch_up_->pending().empty());
  EXPECT_FALSE(StartsBlank(*metadata_.image(), kOnline));
}

TEST_F(ReplicaCatchUpTest, TheSuccessorOfAFailedDiskIsBlank) {
  RecordDirectory(kLostDirectory);
  EXPECT_FALSE(StartsBlank(MetadataImage(), kOnline));
  EXPECT_TRUE(StartsBlank(MetadataImage(), kNothing));
}

TEST_F(ReplicaCatchUpTest, AReplicaThatOnlyRecoveredMetadataAssignHereIsBlank) {
  EXPECT_FALSE(StartsBlank(*unassigned_, kNothing));
  change_.last_known_elr = std::vector{kUnknownIsr.value()};
  metadata_.Apply({change_});
  EXPECT_TRUE(StartsBlank(*unassigned_, kNothing));
}

TEST_F(ReplicaCatchUpTest, AReplicaOfOneMissingDiskIsBlankOnceItCanBeFetchedAgain) {
  change_.leader = -1;
  RecordDirectory(Uuid::Random());
  EXPECT_FALSE(StartsBlank(*metadata_.image(), kOffline));
  change_.leader = 2;
  metadata_.Apply({change_});
  catch_up_->Follow(*metadata_.image());
  EXPECT_TRUE(StartsBlank(*metadata_.image(), kOnline));
}

}  // namespace
}  // namespace gneiss::server
