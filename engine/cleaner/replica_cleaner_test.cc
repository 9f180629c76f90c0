// SPDX-License-Identifier: Apache-2.0
//
// What log compaction has to leave for other replicas.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "engine/api/log_gaps.h"
#include "engine/testing/cleaner_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

using ::testing::ElementsAre;

class ReplicaCleanerTest : public testing::CleanerFixture {
 protected:
  static records::ValidatedBatch Keyed(const std::string& key, std::int32_t sequence) {
    return testing::BatchOf({key}, {.producer_id = 7, .sequence = sequence, .keyed = true});
  }

  // A new replica that has fetched the whole log and was elected.
  std::shared_ptr<PartitionLog> ElectNewReplica() {
    tp_.partition = PartitionId(tp_.partition.value() + 1);
    auto replica = engine_->OpenPartition(tp_, topic_id_, config_).value();
    EXPECT_TRUE(replica->BecomeFollower(LeaderEpoch(8)));
    if (is_catching_up_) replica->ReplicatedTo(LeaderEpoch(8), log_->offsets().high_watermark);
    EXPECT_TRUE(testing::CatchUp(*replica, *log_, LeaderEpoch(8), log_->offsets().log_end));
    EXPECT_TRUE(replica->BecomeLeader(LeaderEpoch(9)));
    return replica;
  }

  // Often enough for a marker to lose its data, get its delete horizon, and pass it.
  void CleanPastDeleteRetention() {
    config_.delete_retention_ms = 10;
    log_->SetConfig(config_);
    for (int i = 0; i < 3; ++i) {
      Put({{"z", "1"}});
      ASSERT_TRUE(Clean());
      clock_.Advance(20);
    }
  }

  bool is_catching_up_ = false;  // the new replica goes by the timestamps of batches
};

TEST_F(ReplicaCleanerTest, NewReplicaKnowsTheSequenceOfAProducerWhoseLastRecordWasRemoved) {
  Append(Keyed("a", 0));
  Append(Keyed("b", 1));
  Put({{"b", "newer"}});
  ASSERT_TRUE(Clean());
  log_ = ElectNewReplica();
  EXPECT_EQ(Append(Keyed("b", 1)), Offset(1));
  EXPECT_EQ(Append(Keyed("c", 2)), Offset(3));
  EXPECT_THAT(Contents(), ElementsAre("0 a=a", "2 b=newer", "3 c=c"));
}

TEST_F(ReplicaCleanerTest, EmptyBatchIsRemovedWhenItsProducerHasExpired) {
  Append(Keyed("a", 0));
  Put({{"a", "1"}});
  ASSERT_TRUE(Clean());
  EXPECT_THAT(Batches(), ElementsAre("0-0", "1-1"));
  clock_.Advance(config_.producer_id_expiration_ms);
  Put({{"a", "2"}});
  ASSERT_TRUE(Clean());
  EXPECT_THAT(Batches(), ElementsAre("2-2"));
}

TEST_F(ReplicaCleanerTest, LastCommittedBatchStaysWhileTheNextOneMayBeTruncated) {
  Append(Keyed("a", 0));
  Put({{"a", "1"}});
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(1), Replication::kReplicated));
  Append(Keyed("b", 1));
  ASSERT_TRUE(Clean());
  EXPECT_THAT(Batches(), ElementsAre("0-0", "1-1", "2-2"));
}

TEST_F(ReplicaCleanerTest, NewReplicaFencesAProducerByItsEmptiedMarker) {
  Append({"a"}, {.producer_id = 7, .transactional = true, .keyed = true});
  PutMarker(records::ControlType::kAbort, {.producer_id = 7, .epoch = 1});
  CleanPastDeleteRetention();
  EXPECT_THAT(Contents(), ElementsAre("4 z=1"));
  log_ = ElectNewReplica();
  const auto zombie = TryAppend(Keyed("b", 1));
  ASSERT_FALSE(zombie);
  EXPECT_EQ(zombie.error().code, Errc::kFencedProducer);
}

TEST_F(ReplicaCleanerTest, ForConsumersAnEpochStartsWithItsFirstRealBatch) {
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(0)));
  Put({{"a", "1"}});
  for (int i = 1; i < 10; ++i) Put({{"b", "old"}});
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(1)));
  Put({{"b", "new"}});
  ASSERT_TRUE(Clean());
  log_ = ElectNewReplica();
  const auto end = [&] {
    return EndOfEpochForConsumer(*log_, LeaderEpoch(0), ReadTier::kAll)->end_offset;
  };
  EXPECT_EQ(end(), Offset(10));
  EXPECT_EQ(log_->EndOffsetForEpoch(LeaderEpoch(0)).end_offset, Offset(1));

  ReadView view = Read(Offset(0), {.bytes_max = 1 << 20, .upper_bound = Offset(11)}).value();
  RemoveGapBatches(view);
  EXPECT_THAT(testing::BaseOffsetsOf(view), ElementsAre(Offset(0), Offset(10)));
  view = {};  // it keeps the store open

  Put({{"b", "newest"}});
  ASSERT_TRUE(Clean());
  ReopenAll();
  EXPECT_EQ(end(), Offset(10)) << "after the replica's own compaction and a restart";
}

TEST_F(ReplicaCleanerTest, MarkersAndTombstonesStayWhileAReplicaIsOutOfTheIsr) {
  config_.keeps_tombstones = true;
  Append({"a"}, {.producer_id = 7, .transactional = true, .keyed = true});
  PutMarker(records::ControlType::kAbort, {.producer_id = 7, .epoch = 1});
  Put({{"b", "1"}});
  Put({{"b", std::nullopt}});
  CleanPastDeleteRetention();
  EXPECT_THAT(Contents(), ElementsAre("1 abort", "3 b=null", "6 z=1"));
  config_.keeps_tombstones = false;
  CleanPastDeleteRetention();
  EXPECT_THAT(Contents(), ElementsAre("9 z=1"));
}

TEST_F(ReplicaCleanerTest, NewReplicaAcceptsAnExpiredProducerWhoseLastBatchWasRemoved) {
  Append(Keyed("a", 0));
  Append(Keyed("b", 1));
  clock_.Advance(config_.producer_id_expiration_ms);
  Put({{"b", "newer"}});
  ASSERT_TRUE(Clean());
  is_catching_up_ = true;
  log_ = ElectNewReplica();
  EXPECT_EQ(Append(Keyed("c", 2)), Offset(3));
  EXPECT_FALSE(TryAppend(Keyed("d", 4))) << "it is active again";
}

TEST_F(ReplicaCleanerTest, TruncationDoesNotReopenATransactionWhoseMarkerWasCompactedAway) {
  Append({"a"}, {.producer_id = 7, .transactional = true, .keyed = true});
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(1),
                                 Replication::kReplicated));  // takes a snapshot of producers next
  log_->ReplicatedTo(LeaderEpoch(1), Offset(5));
  PutMarker(records::ControlType::kAbort, {.producer_id = 7, .epoch = 1});
  CleanPastDeleteRetention();
  Append({"b"}, {.producer_id = 7, .epoch = 1, .transactional = true, .keyed = true});
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
  ASSERT_TRUE(testing::TruncateAndWait(*log_, LeaderEpoch(2), Offset(5)));
  EXPECT_EQ(log_->offsets().last_stable, Offset(5));
}

}  // namespace
}  // namespace gneiss::engine
