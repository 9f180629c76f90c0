// SPDX-License-Identifier: Apache-2.0
// FetchPass on a replica whose log changes during the read, or has deleted what a follower has.
#include <functional>
#include <memory>

#include <gtest/gtest.h>

#include "engine/testing/batches.h"
#include "server/replica/fetch/fetch_pass.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

// Offset 0 is a record of a transaction and 1 its abort marker, both of epoch 1. Offset 2 is of
// epoch 2, in which broker 0 leads. Broker 1 is not in the ISR.
class FetchPassReplicaTest : public ::testing::Test {
 protected:
  static constexpr LeaderEpoch kEpoch{2};

  FetchPassReplicaTest() {
    const engine::testing::From producer{.producer_id = 7, .transactional = true};
    EXPECT_TRUE(log_->BecomeLeader(LeaderEpoch(1), engine::Replication::kReplicated));
    log_->Put(engine::testing::BatchOf({"aborted"}, producer));
    log_->Put(engine::testing::MarkerOf(records::ControlType::kAbort, producer));
    EXPECT_TRUE(log_->BecomeLeader(kEpoch, engine::Replication::kReplicated));
    PartitionImage image;
    image.leader_epoch = kEpoch;
    image.replicas = {BrokerId(0), BrokerId(1)};
    image.isr = {BrokerId(0)};
    replicas_ = ReplicaSet::Create({{}, {}, log_, {BrokerId(0)}, [](const auto&) {}}, image, 2,
                                   Clock::System().Now());
    log_->Put();
  }

  FetchedPartition Fetch(FetchTarget target, FetchLimits limits) {
    target.current_leader_epoch = kEpoch;
    limits.bytes_max = 1;
    const FetchItem item{
        &target,
        std::make_shared<Partition>(Partition{
            {}, {}, kEpoch, log_, std::make_shared<TopicConfig>(), nullptr, true, replicas_})};
    FetchPass pass({&item, 1}, limits);
    pass.Run();
    return std::move(pass.TakeAnswers().front());
  }
  FetchedPartition FetchAsFollower(int offset, int last_epoch, int log_start) {
    const ReplicaSet::Fetcher who{.id = BrokerId(1), .may_join = true};
    return Fetch({.topic = nullptr,
                  .fetch_offset = Offset(offset),
                  .last_fetched_epoch = LeaderEpoch(last_epoch),
                  .log_start = Offset(log_start)},
                 {.bound = FetchBound::kLogEnd, .replica = &who, .follower = who.id});
  }
  void DuringNextRead(std::function<void()> change) {
    log_->SetReadHook([change = std::move(change)](Offset) mutable {
      if (change) std::exchange(change, nullptr)();
      return Status();
    });
  }
  void DeleteFirstEpoch() {
    log_->ReplicatedTo(kEpoch, Offset(2));
    log_->AdvanceLogStart(Offset(2), [](const Result<Offset>& moved) { EXPECT_TRUE(moved); });
  }

  const std::shared_ptr<testing::MemoryPartitionLog> log_ =
      std::make_shared<testing::MemoryPartitionLog>(TopicPartition{"t", PartitionId(0)});
  std::shared_ptr<ReplicaSet> replicas_;
};

TEST_F(FetchPassReplicaTest, ARecordIsNotServedIfItsAbortMarkerIsTruncatedDuringTheRead) {
  log_->ReplicatedTo(kEpoch, Offset(2));
  DuringNextRead([this] {
    EXPECT_TRUE(log_->BecomeFollower(kEpoch + 1));
    log_->Truncate(kEpoch + 1, Offset(1), [](const Status& status) { EXPECT_TRUE(status); });
  });
  const FetchedPartition fetched = Fetch({}, {.bound = FetchBound::kLastStableOffset});
  EXPECT_EQ(fetched.view.bytes, 0U);
  EXPECT_EQ(fetched.last_stable_offset, Offset(0));
}

TEST_F(FetchPassReplicaTest, RecordsThatAreDeletedDuringTheReadAreNoGap) {
  DuringNextRead([this] { DeleteFirstEpoch(); });
  EXPECT_EQ(FetchAsFollower(0, -1, 0).error, ErrorCode::kOffsetOutOfRange);
}

TEST_F(FetchPassReplicaTest, AFollowerThatCannotBeComparedJoinsOnceItHasDeletedItsRecords) {
  DeleteFirstEpoch();
  EXPECT_EQ(FetchAsFollower(2, 0, 0).log_start_offset, Offset(2));
  EXPECT_FALSE(replicas_->proposal());
  FetchAsFollower(2, 0, 2);
  EXPECT_TRUE(replicas_->proposal());
}

TEST_F(FetchPassReplicaTest, AFollowerWithAHoleDoesNotJoin) {
  EXPECT_GT(FetchAsFollower(2, 1, 3).view.bytes, 0U);
  EXPECT_FALSE(replicas_->proposal());
  FetchAsFollower(2, 1, 0);
  EXPECT_TRUE(replicas_->proposal());
}

TEST_F(FetchPassReplicaTest, AFollowerGetsNothingIfTheLeadershipEndsDuringTheRead) {
  DuringNextRead([this] { replicas_->Close(); });
  EXPECT_EQ(FetchAsFollower(2, 1, 0).error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(FetchPassReplicaTest, AFollowerDoesNotTruncateWhatTheLeaderHasYetToWrite) {
  log_->SetEarlierWrites(true);
  EXPECT_EQ(FetchAsFollower(5, 1, 0).error, ErrorCode::kNotLeaderOrFollower);
  log_->SetEarlierWrites(false);
  EXPECT_TRUE(FetchAsFollower(5, 1, 0).diverging_epoch);
}

TEST_F(FetchPassReplicaTest, AReloadDoesNotEndATransactionWhoseMarkerIsNotReplicated) {
  log_->ReplicatedTo(kEpoch, Offset(1));
  log_->ResumeStore();
  EXPECT_EQ(Fetch({}, {.bound = FetchBound::kLastStableOffset}).last_stable_offset, Offset(0));
  log_->ReplicatedTo(kEpoch, Offset(2));
  EXPECT_EQ(Fetch({}, {.bound = FetchBound::kLastStableOffset}).last_stable_offset, Offset(2));
}

}  // namespace
}  // namespace gneiss::server
