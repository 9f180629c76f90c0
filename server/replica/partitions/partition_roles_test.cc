// SPDX-License-Identifier: Apache-2.0
// The table of a broker of a cluster: which part it has in each partition, and who is told of it.
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include "engine/api/engine.h"
#include "engine/rocks_engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/set_aside.h"
#include "engine/testing/temp_dir.h"
#include "server/config/broker_config.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/partitions/replica_roles.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::int32_t kOwnId = 1;

// Writes down what it is told: "lead orders-0 of 3", "follow orders-0 by 2", "forget orders-0".
class NotedRoles final : public ReplicaRoles {
 public:
  std::shared_ptr<ReplicaSet> BecomeLeader(const Partition& partition,
                                           const PartitionImage& image) override {
    notes_.push_back("lead " + partition.tp.ToString() + " of " +
                     std::to_string(image.replicas.size()));
    return nullptr;
  }
  void BecomeFollower(const PartitionPtr& partition, const PartitionImage& image) override {
    notes_.push_back("follow " + partition->tp.ToString() + " by " +
                     std::to_string(image.leader.value()));
  }
  void Forget(const TopicPartition& tp, const Uuid&) override {
    notes_.push_back("forget " + tp.ToString());
  }
  std::vector<std::string> Take() { return std::exchange(notes_, {}); }

 private:
  std::vector<std::string> notes_;
};

class PartitionRolesTest : public ::testing::Test {
 protected:
  PartitionRolesTest() {
    config_.node_id = BrokerId(kOwnId);
    engine::EngineOptions options;
    options.data_dirs = {dir_.path()};
    options.metadata_dir = dir_.path();
    engine_ = engine::Engine::Open(std::move(options)).value();
    table_ = PartitionTable::Open(*engine_, metadata_, config_, &roles_);
  }
  ~PartitionRolesTest() override { EXPECT_EQ(engine_->Close().has_value(), !disk_is_gone_); }

  // A topic whose partitions have replicas on the brokers 1 to 3.
  void MakeTopic(const std::vector<std::int32_t>& leaders) {
    protocol::TopicRecord topic;
    topic.name = "orders";
    topic.topic_id = topic_id_;
    std::vector<MetadataRecord> records{topic};
    for (const std::int32_t leader : leaders) {
      protocol::PartitionRecord partition;
      partition.topic_id = topic_id_;
      partition.partition_id = static_cast<std::int32_t>(records.size() - 1);
      partition.replicas = partition.isr = {1, 2, 3};
      partition.leader = leader;
      partition.leader_epoch = partition.partition_epoch = 0;
      records.emplace_back(partition);
    }
    metadata_.Apply(records);
  }
  protocol::PartitionChangeRecord ChangeOf(std::int32_t partition) const {
    protocol::PartitionChangeRecord change;
    change.topic_id = topic_id_;
    change.partition_id = partition;
    return change;
  }
  void Elect(std::int32_t partition, std::int32_t leader) {
    protocol::PartitionChangeRecord change = ChangeOf(partition);
    change.leader = leader;
    metadata_.Apply({change});
  }
  PartitionPtr Find(std::int32_t partition) const {
    return table_->Find("orders", PartitionId(partition));
  }
  PartitionPtr FindReplica(std::int32_t partition) const {
    return table_->FindReplica("orders", PartitionId(partition));
  }

  const engine::testing::TempDir dir_;
  const Uuid topic_id_ = Uuid::Random();
  bool disk_is_gone_ = false;
  BrokerConfig config_;
  NotedRoles roles_;
  testing::FakeMetadata metadata_;
  std::unique_ptr<engine::Engine> engine_;
  std::unique_ptr<PartitionTable> table_;
};

TEST_F(PartitionRolesTest, ClientsFindOnlyWhatIsLedHere) {
  MakeTopic({1, 2});
  EXPECT_THAT(roles_.Take(), ElementsAre("lead orders-0 of 3", "follow orders-1 by 2"));
  EXPECT_NE(Find(0), nullptr);
  EXPECT_EQ(Find(1), nullptr);
  EXPECT_FALSE(FindReplica(1)->leads);
  EXPECT_FALSE(
      engine::testing::AppendAndWait(*FindReplica(1)->log, engine::testing::BatchOf({"a"})));
}

TEST_F(PartitionRolesTest, AnElectionChangesTheRoleAndKeepsTheLog) {
  MakeTopic({1, 2});
  const auto log = FindReplica(1)->log;
  const PartitionPtr other = Find(0);
  roles_.Take();
  Elect(1, kOwnId);
  EXPECT_THAT(roles_.Take(), ElementsAre("lead orders-1 of 3")) << "the other one has not changed";
  EXPECT_EQ(Find(0), other);
  EXPECT_EQ(Find(1)->log, log);
  EXPECT_EQ(Find(1)->leader_epoch, LeaderEpoch(1));
  ASSERT_TRUE(engine::testing::AppendAndWait(*log, engine::testing::BatchOf({"a"})));
  EXPECT_EQ(log->offsets().high_watermark, Offset(0)) << "the others do not have it yet";
  Elect(1, 3);
  EXPECT_THAT(roles_.Take(), ElementsAre("follow orders-1 by 3"));
}

TEST_F(PartitionRolesTest, AReplicaThatGoesToOtherBrokersIsDropped) {
  MakeTopic({2});
  const auto log = FindReplica(0)->log;
  roles_.Take();
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.replicas = change.isr = {2, 3};
  metadata_.Apply({change});
  EXPECT_THAT(roles_.Take(), ElementsAre("forget orders-0"));
  EXPECT_EQ(FindReplica(0), nullptr);
  EXPECT_EQ(log->BecomeFollower(LeaderEpoch(5)).error().code, Errc::kNotFound);
}

// Consumers that wait for records look for the partition anew when they are called.
TEST_F(PartitionRolesTest, WhoWaitsIsCalledWhenThePartitionIsNotFoundHereAnyMore) {
  MakeTopic({1});
  bool is_found_here = true;
  const auto log = Find(0)->log;
  const auto look = [&] { is_found_here = Find(0) != nullptr; };
  EXPECT_NE(log->WatchHighWatermark(Offset(0), look), 0U);
  Elect(0, 3);
  EXPECT_FALSE(is_found_here);
}

TEST_F(PartitionRolesTest, AProducerThatWaitsWhenTheReplicaGoesIsSentToTheNewLeader) {
  MakeTopic({1});
  const auto log = Find(0)->log;
  std::promise<Errc> answer;
  log->Append(engine::testing::BatchOf({"a"}), engine::AppendTerms{.acks = engine::Acks::kInSync},
              [&answer](const Result<engine::AppendResult>& appended) {
                answer.set_value(appended ? Errc::kInternal : appended.error().code);
              });
  while (log->offsets().log_end < Offset(1)) std::this_thread::yield();
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.replicas = change.isr = {2, 3};
  change.leader = 2;
  metadata_.Apply({change});
  EXPECT_EQ(answer.get_future().get(), Errc::kNotLeader);
}

// Its leader would take it for in sync as long as nobody writes.
TEST_F(PartitionRolesTest, NothingIsFetchedForAStoreThatHasFailed) {
  MakeTopic({2});
  roles_.Take();
  disk_is_gone_ = true;
  for (const auto& store : static_cast<engine::RocksEngine&>(*engine_).stores()) {
    store->committer().ReportFailure(rocksdb::Status::IOError("the disk was pulled"));
  }
  Elect(0, 3);
  EXPECT_THAT(roles_.Take(), ElementsAre("forget orders-0"));
  EXPECT_FALSE(FindReplica(0)->leads);
}

TEST_F(PartitionRolesTest, PartitionsOfOtherBrokersAreNotOpened) {
  metadata_.AddTopic("bills", {2, 3});
  EXPECT_THAT(roles_.Take(), IsEmpty());
  EXPECT_EQ(table_->FindReplica("bills", PartitionId(0)), nullptr);
}

TEST_F(PartitionRolesTest, ReplicaThatComesBackIsFollowedOnceTheEarlierOneIsErased) {
  MakeTopic({1});
  ASSERT_TRUE(engine::testing::AppendAndWait(*Find(0)->log, engine::testing::BatchOf({"a"})));
  const auto store = static_cast<engine::RocksPartitionLog&>(*Find(0)->log).store().lock();
  Elect(0, 2);
  roles_.Take();
  ASSERT_TRUE(store->committer().Park());
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.replicas = change.isr = {2, 3};
  metadata_.Apply({change});
  change.replicas = {1, 2, 3};
  metadata_.Apply({change});
  EXPECT_THAT(roles_.Take(), ElementsAre("forget orders-0"));
  EXPECT_FALSE(table_->IsOffline("orders", PartitionId(0)));
  store->committer().Unpark();
  ASSERT_TRUE(engine::testing::ComesTrue([&] { return table_->OpenDeferred() > 0; }));
  EXPECT_THAT(roles_.Take(), ElementsAre("follow orders-0 by 2"));
  EXPECT_EQ(FindReplica(0)->log->offsets().log_end, Offset(0));
}

TEST_F(PartitionRolesTest, LeadersAndFollowersKeepTombstonesWhileTheIsrIsIncomplete) {
  config_.static_values["log.cleanup.policy"] = "compact";
  MakeTopic({1, 2});
  for (const std::int32_t partition : {0, 1}) {
    const auto& log = static_cast<engine::RocksPartitionLog&>(*FindReplica(partition)->log);
    protocol::PartitionChangeRecord change = ChangeOf(partition);
    change.isr = {1, 2};
    metadata_.Apply({change});
    EXPECT_TRUE(log.cleaning_view().config.keeps_tombstones);
    change.isr = {1, 2, 3};
    metadata_.Apply({change});
    EXPECT_FALSE(log.cleaning_view().config.keeps_tombstones);
  }
}

TEST_F(PartitionRolesTest, StrayOfACompactedPartitionIsNotReusedByAReassignment) {
  config_.static_values["log.cleanup.policy"] = "compact";
  MakeTopic({2});
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.replicas = change.isr = {2, 3};
  metadata_.Apply({change});
  const auto stray = engine_->OpenPartition({"orders", PartitionId(0)}, topic_id_, {}).value();
  ASSERT_TRUE(engine::testing::AppendAndWait(*stray, engine::testing::BatchOf({"old"})));
  change.replicas = {1, 2, 3};
  change.adding_replicas = {1};
  metadata_.Apply({change});
  ASSERT_TRUE(engine::testing::ComesTrue([&] {
    table_->OpenDeferred();
    return FindReplica(0) != nullptr;
  }));
  EXPECT_EQ(FindReplica(0)->log->offsets().log_end, Offset(0));
}

// As on a restored snapshot, or on a disk that was not mounted for a while.
TEST_F(PartitionRolesTest, OutdatedCompactedReplicaIsDiscardedOnceThereIsALeader) {
  config_.static_values["log.cleanup.policy"] = "compact";
  protocol::RegisterBrokerRecord self;
  self.broker_id = kOwnId;
  self.log_dirs = {Uuid::Random()};
  metadata_.Apply({self});
  MakeTopic({-1});
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.replicas = change.isr = {2, 3};
  metadata_.Apply({change});
  const auto old = engine_->OpenPartition({"orders", PartitionId(0)}, topic_id_, {}).value();
  ASSERT_TRUE(engine::testing::AppendAndWait(*old, engine::testing::BatchOf({"old"})));
  change.replicas = {1, 2, 3};
  change.directories = std::vector(3, Uuid::Random());
  metadata_.Apply({change});
  EXPECT_EQ(FindReplica(0)->log->offsets().log_end, Offset(1)) << "it may be the last one";
  Elect(0, 2);
  ASSERT_TRUE(engine::testing::ComesTrue([&] {
    table_->OpenDeferred();
    return FindReplica(0) != nullptr;
  }));
  EXPECT_EQ(FindReplica(0)->log->offsets().log_end, Offset(0));
}

// The disk has a replica of orders-0, with one record of epoch 5, before the metadata name it.
class EarlierReplicaTest : public PartitionRolesTest {
 protected:
  EarlierReplicaTest() {
    const auto log =
        engine_->OpenPartition({"orders", PartitionId(0)}, topic_id_, engine::testing::kForEver)
            .value();
    EXPECT_TRUE(log->BecomeLeader(LeaderEpoch(5)));
    EXPECT_TRUE(engine::testing::AppendAndWait(
        *log, engine::testing::BatchOf({"old"}, {.keyed = true}, {Clock::System().WallMs()})));
  }
  void Assign(const std::vector<std::int32_t>& replicas) {
    protocol::PartitionChangeRecord change = ChangeOf(0);
    change.replicas = replicas;
    metadata_.Apply({change});
  }
  engine::testing::Values SetAside() const { return engine::testing::SetAsideValues(dir_.path()); }
};

TEST_F(EarlierReplicaTest, ItDoesNotLeadInAnEarlierEpoch) {
  MakeTopic({1});
  EXPECT_EQ(Find(0), nullptr);
}

TEST_F(EarlierReplicaTest, ItIsSetAsideIfItIsRemovedFromAnOfflinePartition) {
  MakeTopic({-1});
  Assign({2, 3});
  EXPECT_THAT(SetAside(), ElementsAre("old"));
}

TEST_F(EarlierReplicaTest, ItIsSetAsideIfItsRemovalElectsAReplicaFromOutsideTheIsr) {
  MakeTopic({2});
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.isr = {1, 2};
  metadata_.Apply({change});
  change.replicas = change.isr = std::vector{3};
  change.leader = 3;
  metadata_.Apply({change});
  EXPECT_THAT(SetAside(), ElementsAre("old"));
}

TEST_F(EarlierReplicaTest, ACompletedReassignmentDeletesIt) {
  MakeTopic({2});
  Assign({2, 3});
  EXPECT_THAT(SetAside(), IsEmpty());
}

TEST_F(EarlierReplicaTest, ItIsSetAsideIfOnlyOneOldReplicaStays) {
  MakeTopic({2});
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.replicas = change.isr = std::vector{2};
  metadata_.Apply({change});
  EXPECT_THAT(SetAside(), ElementsAre("old"));
}

TEST_F(EarlierReplicaTest, ItIsDeletedIfTheOnlyReplicaThatStaysIsANewCopy) {
  MakeTopic({2});
  protocol::PartitionChangeRecord change = ChangeOf(0);
  change.adding_replicas = std::vector{2};
  metadata_.Apply({change});
  change.adding_replicas->clear();
  change.replicas = change.isr = std::vector{2};
  metadata_.Apply({change});
  EXPECT_THAT(SetAside(), IsEmpty());
}

TEST_F(EarlierReplicaTest, ACompactedOneDoesNotFetchBeforeItIsSetAside) {
  std::ofstream(dir_ / "set-aside") << "in the way";
  protocol::TopicRecord topic;
  topic.name = "orders";
  protocol::PartitionRecord partition;
  partition.topic_id = topic.topic_id = topic_id_;
  partition.partition_id = 0;
  partition.replicas = {1, 2};
  partition.adding_replicas = {1};
  partition.isr = {2};
  partition.leader = 2;
  partition.leader_epoch = 6;
  metadata_.Apply(
      {topic, partition, protocol::ConfigRecord{2, "orders", "cleanup.policy", "compact"}});
  EXPECT_THAT(roles_.Take(), ElementsAre("forget orders-0"));

  std::filesystem::remove(dir_ / "set-aside");
  ASSERT_TRUE(engine::testing::ComesTrue([&] { return table_->OpenDeferred() > 0; }));
  EXPECT_THAT(SetAside(), ElementsAre("old"));
  EXPECT_EQ(FindReplica(0)->log->offsets().log_end, Offset(0));
  EXPECT_EQ(roles_.Take().back(), "follow orders-0 by 2");
}

TEST_F(PartitionRolesTest, AReplicaThatIsElectedDuringATruncationLeadsAfterIt) {
  int notified = 0;
  table_->SubscribeToDeferred([&notified] { ++notified; });
  MakeTopic({kOwnId});
  const auto log = Find(0)->log;
  while (Find(0) != nullptr) {  // until an election meets the truncation's write
    ASSERT_TRUE(engine::testing::AppendAndWait(*log, engine::testing::BatchOf({"a"})));
    Elect(0, 2);
    auto truncated = std::async(std::launch::async, [&log, epoch = FindReplica(0)->leader_epoch] {
      return engine::testing::TruncateAndWait(*log, epoch, Offset(0));
    });
    while (!log->offsets().has_earlier_writes && log->offsets().log_end > Offset(0))
      std::this_thread::yield();
    Elect(0, kOwnId);
    ASSERT_TRUE(truncated.get());
  }
  EXPECT_EQ(notified, 0);
  table_->OpenDeferred();
  EXPECT_NE(Find(0), nullptr);
  EXPECT_EQ(notified, 1);
}

}  // namespace
}  // namespace gneiss::server
