// SPDX-License-Identifier: Apache-2.0
//
// The state that a follower derives from the batches of its leader.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "engine/log/log_invariants.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/copy_live_directory.h"
#include "engine/testing/damage.h"
#include "engine/testing/log_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

// The fixture's log is the leader. Its records are of 1970.
class FollowerLogTest : public testing::LogFixture {
 protected:
  static constexpr LeaderEpoch kEpoch{1};

  FollowerLogTest() {
    EXPECT_TRUE(log_->BecomeLeader(kEpoch));
    EXPECT_TRUE(OpenFollower());
  }
  Status OpenFollower() {
    const Engine::PartitionToOpen wanted{replica_, topic_id_, config_, Replication::kReplicated};
    GNEISS_ASSIGN_OR_RETURN(follower_, std::move(engine_->OpenPartitions({&wanted, 1}).front()));
    return follower_->BecomeFollower(kEpoch);
  }
  void CatchUp() {
    ASSERT_TRUE(testing::CatchUp(*follower_, *log_, kEpoch, log_->offsets().log_end));
  }
  void AppendOfProducers(std::int64_t first, std::int64_t count) {
    for (std::int64_t i = 1; i < count; ++i) {
      StartAppend(testing::BatchOf({"a"}, {.producer_id = first + i}));
    }
    Append({"a"}, {.producer_id = first});
  }
  std::shared_ptr<Store> FollowerStore() const {
    return static_cast<RocksPartitionLog&>(*follower_).store().lock();
  }

  const TopicPartition replica_{"orders", PartitionId(1)};
  std::shared_ptr<PartitionLog> follower_;
};

TEST_F(FollowerLogTest, ProducersOfOldBatchesExpireWhileAFollowerCatchesUp) {
  AppendOfProducers(0, 12'000);
  follower_->ReplicatedTo(kEpoch, log_->offsets().high_watermark);
  CatchUp();
  EXPECT_EQ(follower_->ActiveProducers().size(), 0U);
  config_.producer_id_expiration_ms = Clock::System().WallMs();  // shows all that are in memory
  follower_->SetConfig(config_);
  EXPECT_LT(follower_->ActiveProducers().size(), 10'000U);
}

TEST_F(FollowerLogTest, InSyncFollowerKeepsAProducerThatWritesOldTimestamps) {
  AppendOfProducers(0, 1);
  CatchUp();
  EXPECT_EQ(follower_->ActiveProducers().size(), 1U);
}

TEST_F(FollowerLogTest, LongTruncationIsOneRangeDeletion) {
  Append({"kept"}, {.producer_id = 0});
  AppendOfProducers(1, 1);
  for (int i = 1; i < 11'000; ++i) {
    StartAppend(testing::BatchOf({"a"}, {.producer_id = 0, .sequence = i}));
  }
  AppendOfProducers(2, 1);
  CatchUp();
  const rocksdb::DB& db = FollowerStore()->db();
  const std::uint64_t writes = db.GetLatestSequenceNumber();
  ASSERT_TRUE(testing::TruncateAndWait(*follower_, kEpoch, Offset(2)));
  EXPECT_LT(db.GetLatestSequenceNumber() - writes, 100U);
  EXPECT_EQ(follower_->ActiveProducers().size(), 2U);

  log_ = std::move(follower_);
  tp_ = replica_;
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(2)));
  EXPECT_EQ(Append({"b", "c"}, {.producer_id = 0, .sequence = 1}), Offset(2));
  EXPECT_EQ(ReadAll(), (testing::Values{"kept", "a", "b", "c"}));
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), (testing::Values{"kept", "a", "b", "c"}));
}

TEST_F(FollowerLogTest, TruncationDoesNotReopenATransactionWhoseMarkerWasDeleted) {
  Append({"a"}, {.producer_id = 7, .transactional = true});
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(2),
                                 Replication::kReplicated));  // takes a snapshot of producers next
  Append(testing::MarkerOf(records::ControlType::kCommit, {.producer_id = 7}));
  Append({"b"});
  log_->ReplicatedTo(LeaderEpoch(2), Offset(3));
  ASSERT_TRUE(AdvanceLogStart(Offset(2)));
  Append({"c"}, {.producer_id = 7, .sequence = 1, .transactional = true});
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(3)));
  ASSERT_TRUE(testing::TruncateAndWait(*log_, LeaderEpoch(3), Offset(3)));
  EXPECT_EQ(log_->offsets().last_stable, Offset(3));
}

TEST_F(FollowerLogTest, ReplicaThatIsAssignedAgainAtOnceInheritsNoState) {
  Append({"aborted"}, {.producer_id = 7, .transactional = true});
  Append(testing::MarkerOf(records::ControlType::kAbort, {.producer_id = 7}));
  Append({"open"}, {.producer_id = 7, .sequence = 1, .transactional = true});
  CatchUp();
  Committer& committer = FollowerStore()->committer();
  ASSERT_TRUE(committer.Park());
  engine_->DropPartition(replica_, topic_id_);
  EXPECT_FALSE(OpenFollower());
  committer.Unpark();
  ASSERT_TRUE(testing::ComesTrue([&] { return OpenFollower().has_value(); }));
  EXPECT_TRUE(follower_->ActiveProducers().empty());
  CatchUp();
  const auto aborted = follower_->AbortedTransactions(Offset(0), Offset(3));
  ASSERT_EQ(aborted.size(), 1U);
  EXPECT_EQ(aborted[0].first_offset, Offset(0));
  EXPECT_TRUE(engine_->StoreOf(topic_id_, replica_.partition));
  EXPECT_TRUE(testing::TruncateAndWait(*follower_, kEpoch, Offset(2)));
}

TEST_F(FollowerLogTest, KillDuringAnErasureLeavesNoBatchesWithoutTheirState) {
  Append({"a"}, {.producer_id = 7, .transactional = true});
  CatchUp();
  const testing::TempDir killed;
  {
    // Completions run in order, so this one sees the erasure written and the family not dropped.
    Committer& committer = FollowerStore()->committer();
    ASSERT_TRUE(committer.Park());
    Commit commit;
    commit.admission = committer.AdmitAlways();
    commit.done = [&](const Status&) {
      EXPECT_TRUE(testing::CopyLiveDirectory(FollowerStore()->path(), killed.path()));
    };
    committer.Enqueue(std::move(commit));
    engine_->DropPartition(replica_, topic_id_);
    committer.Unpark();
  }
  const std::filesystem::path store = FollowerStore()->path();
  Close();
  follower_.reset();
  std::filesystem::remove_all(store);
  std::filesystem::copy(killed.path(), store, std::filesystem::copy_options::recursive);
  Open();
  ASSERT_TRUE(OpenFollower());
  EXPECT_EQ(follower_->offsets().log_end, Offset(0));
}

TEST(LogInvariantsDeathTest, DisorderedOffsetsEndTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const TopicPartition tp{"orders", PartitionId(0)};
  const LogOffsets watermark_beyond_end{Offset(0), Offset(0), Offset(2), Offset(1)};
  EXPECT_DEATH(CheckOffsetOrder(tp, watermark_beyond_end, Offset(1)), "high_watermark.*orders-0");
  const AppendResult batch{Offset(5), Offset(6), Offset(0)};
  EXPECT_DEATH(CheckContinuesLog(tp, batch, Offset(4)), "base_offset");
  EXPECT_DEATH(CheckContinuesLog(tp, batch, Offset(7)), "last_offset");
}

TEST_F(FollowerLogTest, ImpossibleLogStartOfALeaderIsRefused) {
  EXPECT_FALSE(testing::RestartAndWait(*follower_, kEpoch, Offset(INT64_MAX)));
  EXPECT_EQ(follower_->offsets().log_end, Offset(0));
}

TEST_F(FollowerLogTest, LongTruncationReopensTheTransactionOfAnExpiredProducer) {
  Append({"a"}, {.producer_id = 7, .transactional = true});
  Append(testing::MarkerOf(records::ControlType::kAbort, {.producer_id = 7}));
  AppendOfProducers(100, 11'000);
  follower_->ReplicatedTo(kEpoch, log_->offsets().high_watermark);
  CatchUp();
  ASSERT_TRUE(testing::TruncateAndWait(*follower_, kEpoch, Offset(1)));
  EXPECT_EQ(follower_->offsets().last_stable, Offset(0));
}

TEST_F(FollowerLogTest, LongTruncationInADamagedFileLeavesTheLogWritable) {
  Append({std::string(100'000, 'x')});
  for (int i = 0; i < 11'000; ++i) StartAppend(testing::BatchOf({"a"}));
  Append({"a"});
  Flush();
  testing::FlipByteAt(testing::FilesWith(store().path(), ".sst").back(), 50'000);
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
  EXPECT_TRUE(testing::TruncateAndWait(*log_, LeaderEpoch(2), Offset(500)));
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(3)));
  EXPECT_EQ(Append({"b"}), Offset(500));
}

}  // namespace
}  // namespace gneiss::engine
