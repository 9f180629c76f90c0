// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/transaction_shard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/sync_header.h"
#include "server/base/internal_topic_names.h"
#include "server/coordinator/group/testing/in_sync.h"
#include "server/coordinator/transaction/testing/transaction_shard_harness.h"

namespace gneiss::server {
namespace {

using enum TransactionPhase;
using enum TransactionResult;
using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

const TopicPartition kOrders0{"orders", PartitionId(0)};
const TopicPartition kOrders1{"orders", PartitionId(1)};

class TransactionShardTest : public TransactionShardHarness {
 protected:
  // An open transaction; who has it.
  ProducerIdentity Begin(const std::string& id,
                         std::vector<TopicPartition> partitions = {kOrders0}) {
    const ProducerIdentity producer = (**Init(id)).producer;
    EXPECT_EQ((**Add(id, producer, std::move(partitions))).error, ErrorCode::kNone);
    return producer;
  }
  TransactionPhase PhaseOf(const std::string& id) { return shard_->Describe(id).state.phase; }
  bool IsLastBatchSynced() {
    const auto view = log_->Read(Offset(0), {.bytes_max = 1 << 20, .upper_bound = Offset(100)});
    return engine::HasSyncHeader(kTransactionTopic, view.value().batches.back().text());
  }
};

TEST_F(TransactionShardTest, ATransactionWithoutASyncedTopicNeedsNoFsync) {
  const ProducerIdentity producer = Begin("t");
  EXPECT_FALSE(IsLastBatchSynced());
  EXPECT_EQ(End("t", producer, kCommit)->value().error, ErrorCode::kNone);
  EXPECT_FALSE(IsLastBatchSynced());
  EXPECT_FALSE(TakeEnding().marker.sync);
}

TEST_F(TransactionShardTest, ASyncedCommitFsyncsItsPartitionsThenTheDecisionThenTheMarkers) {
  const ProducerIdentity producer = Begin("t", {kOrders0, {"synced", PartitionId(0)}});
  EXPECT_TRUE(IsLastBatchSynced());
  const Answered failed = End("t", producer, kCommit);
  finish_sync_(Fail(Errc::kDiskFull, ""));
  EXPECT_EQ(failed->value().error, ErrorCode::kCoordinatorNotAvailable);

  const Answered ended = End("t", producer, kCommit);
  EXPECT_EQ(ReadLog().at("t").phase, kOngoing);
  finish_sync_({});
  EXPECT_EQ(ended->value().error, ErrorCode::kNone);
  EXPECT_TRUE(IsLastBatchSynced());

  Restart();
  RefuseEnding({ErrorCode::kNotEnoughReplicas, ErrorCode::kNone, ErrorCode::kNotEnoughReplicas});
  const Ending retry = TakeEnding();
  EXPECT_THAT(retry.partitions, ElementsAre(kOrders0));
  EXPECT_TRUE(retry.marker.sync);
}

TEST_F(TransactionShardTest, ASyncedAbortFsyncsTheDecisionAndTheMarkers) {
  const ProducerIdentity producer = Begin("t", {kOrders0, {"synced", PartitionId(0)}});
  EXPECT_EQ(End("t", producer, kAbort)->value().error, ErrorCode::kNone);
  EXPECT_TRUE(IsLastBatchSynced());
  EXPECT_TRUE(TakeEnding().marker.sync);
}

class SharedWalTest : public TransactionShardTest {
 protected:
  SharedWalTest() {
    shares_wal_ = [this](const auto&...) { return is_in_one_store_; };
    Restart();
  }
  ErrorCode Restore(const ProducerIdentity& caller) {
    const Answered answered = std::make_shared<std::optional<ProducerAnswer>>();
    shard_->RestorePartitions("t", caller, {synced_}, Into(answered));
    return answered->value().error;
  }

  const TopicPartition synced_{"synced", PartitionId(0)};
  bool is_in_one_store_ = true;
};

TEST_F(SharedWalTest, OnlyTheMarkersAreFsyncedAndTheEndIsAnsweredAfterThem) {
  const ProducerIdentity producer = Begin("t", {synced_});
  EXPECT_FALSE(IsLastBatchSynced());
  const Answered ended = End("t", producer, kCommit);
  finish_sync_({});
  EXPECT_FALSE(IsLastBatchSynced());
  EXPECT_FALSE(ended->has_value());
  EXPECT_TRUE(endings_.front().marker.sync);
  FinishEnding();
  EXPECT_EQ(ended->value().producer, (ProducerIdentity{producer.id, 1}));
  EXPECT_EQ(log_->syncs(), 0);
}

TEST_F(SharedWalTest, ADecisionWhoseMarkersFailGetsItsOwnFsync) {
  const Answered ended = End("t", Begin("t", {synced_}), kAbort);
  RefuseEnding({ErrorCode::kKafkaStorageError, ErrorCode::kNotEnoughReplicas});
  EXPECT_EQ(log_->syncs(), 1);
  EXPECT_EQ(ended->value().error, ErrorCode::kNone);
}

TEST_F(SharedWalTest, ClosingAnswersADecisionThatIsNotDurable) {
  const Answered ended = End("t", Begin("t", {synced_}), kAbort);
  shard_->Close(ErrorCode::kNotCoordinator);
  EXPECT_EQ(ended->value().error, ErrorCode::kNotCoordinator);
}

TEST_F(SharedWalTest, APartitionInAnotherStoreWaitsForTheFsync) {
  const ProducerIdentity producer = (**Init("t")).producer;
  SetAppends(Appends::kHeld);
  const Answered added = Add("t", producer, {synced_});
  is_in_one_store_ = false;
  log_->FinishAppend();
  EXPECT_EQ(log_->syncs(), 1);
  EXPECT_EQ(added->value().error, ErrorCode::kNone);
  SetAppends(Appends::kTaken);
  EXPECT_EQ(End("t", producer, kAbort)->value().error, ErrorCode::kNone);
  EXPECT_TRUE(IsLastBatchSynced());
}

TEST_F(SharedWalTest, AnAbortByTheCoordinatorIsFsynced) {
  Begin("t", {synced_});
  Init("t");
  EXPECT_TRUE(IsLastBatchSynced());
}

TEST_F(SharedWalTest, OnlyTheFirstTransactionAfterAStartGetsItsPartitionsBack) {
  const ProducerIdentity producer = (**Init("t")).producer;
  EXPECT_FALSE(shard_->MayLackPartitions("t"));
  Restart();
  EXPECT_TRUE(shard_->MayLackPartitions("t"));
  EXPECT_EQ(Restore({producer.id, 7}), ErrorCode::kProducerFenced);
  EXPECT_EQ(Restore(producer), ErrorCode::kNone);
  EXPECT_THAT(shard_->Describe("t").state.partitions, ElementsAre(synced_));
  End("t", producer, kAbort, kTransactionV0);
  FinishEnding();
  EXPECT_FALSE(shard_->MayLackPartitions("t"));
  EXPECT_EQ(Restore(producer), ErrorCode::kCoordinatorLoadInProgress);
  EXPECT_EQ(PhaseOf("t"), kCompleteAbort);
}

TEST_F(SharedWalTest, ABatchDoesNotRestoreATransactionThatWasLostAndThenAborted) {
  const ProducerIdentity producer = Begin("t", {synced_});
  End("t", producer, kAbort, kTransactionV0);
  FinishEnding();
  Restart();
  EXPECT_EQ(End("t", producer, kAbort, kTransactionV0)->value().error, ErrorCode::kNone);
  EXPECT_EQ(Restore(producer), ErrorCode::kCoordinatorLoadInProgress);
}

TEST_F(TransactionShardTest, OnlyInitMakesAnId) {
  EXPECT_EQ((**Add("t", {ProducerId(1), 0}, {kOrders0})).error,
            ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ((**End("t", {ProducerId(1), 0}, kAbort)).error, ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(shard_->Describe("t").error, ErrorCode::kTransactionalIdNotFound);
  EXPECT_EQ((**Init("t")).producer, (ProducerIdentity{ProducerId(100), 0}));
  EXPECT_EQ(PhaseOf("t"), kEmpty);
}

TEST_F(TransactionShardTest, ATransitionShowsWhenItIsDurable) {
  const ProducerIdentity producer = (**Init("t")).producer;
  SetAppends(Appends::kHeld);
  const Answered added = Add("t", producer, {kOrders0});
  EXPECT_FALSE(added->has_value());
  EXPECT_EQ(PhaseOf("t"), kEmpty);
  log_->FinishAppend();
  EXPECT_EQ((**added).error, ErrorCode::kNone);
  EXPECT_EQ(PhaseOf("t"), kOngoing);
}

TEST_F(TransactionShardTest, ACallWhoseWriteWaitsForTheIsrTimesOutAndTheWriteStillCounts) {
  settings_.write_timeout = milliseconds(5000);
  Restart();
  const ProducerIdentity producer = (**Init("t")).producer;
  clock_.Advance(milliseconds(1000));
  SetAppends(Appends::kHeld);
  const Answered added = Add("t", producer, {kOrders0});
  clock_.Advance(milliseconds(4000));
  shard_->Tick();
  EXPECT_FALSE(added->has_value());
  clock_.Advance(milliseconds(1000));
  shard_->Tick();
  log_->FinishAppend();
  EXPECT_EQ((**added).error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(PhaseOf("t"), kOngoing);
}

TEST_F(TransactionShardTest, AnEndIsAnsweredBeforeThePartitionsKnow) {
  const ProducerIdentity producer = Begin("t");
  const Answered ended = End("t", producer, kCommit);
  EXPECT_EQ((**ended).producer, (ProducerIdentity{producer.id, 1}));
  EXPECT_EQ(PhaseOf("t"), kPrepareCommit);
  ASSERT_THAT(endings_, SizeIs(1));
  const TransactionMarker& marker = endings_.front().marker;
  EXPECT_TRUE(marker.committed);
  EXPECT_EQ(marker.producer_id, producer.id);
  EXPECT_EQ(marker.producer_epoch, 1);
  EXPECT_EQ(marker.coordinator_epoch, 5);
  EXPECT_EQ(marker.transaction_version, 2);
  EXPECT_THAT(endings_.front().partitions, ElementsAre(kOrders0));
  FinishEnding();
  EXPECT_EQ(PhaseOf("t"), kCompleteCommit);
  EXPECT_EQ(ReadLog().at("t").phase, kCompleteCommit);
}

// Kafka sends the client away, which costs it its backoff with every transaction.
TEST_F(TransactionShardTest, TheNextTransactionWaitsForTheEndOfTheOneBefore) {
  const ProducerIdentity producer = Begin("t");
  const ProducerIdentity next = (**End("t", producer, kCommit)).producer;
  const Answered added = Add("t", next, {kOrders1});
  EXPECT_FALSE(added->has_value());
  FinishEnding();
  EXPECT_EQ((**added).error, ErrorCode::kNone);
  EXPECT_EQ(PhaseOf("t"), kOngoing);
}

// Another broker asks for many producers in one call, and the others would wait along.
TEST_F(TransactionShardTest, ABrokerThatAsksIsNotKeptWaiting) {
  const ProducerIdentity producer = Begin("t");
  const ProducerIdentity next = (**End("t", producer, kCommit)).producer;
  const auto add = [&] {
    const Answered answered = std::make_shared<std::optional<ProducerAnswer>>();
    shard_->AddPartitions("t", next, {kOrders1}, kTransactionV2, Into(answered),
                          TransactionShard::WhileBusy::kGiveUp);
    return answered;
  };
  EXPECT_EQ((**add()).error, ErrorCode::kConcurrentTransactions);
  FinishEnding();
  EXPECT_EQ((**add()).error, ErrorCode::kNone);
}

TEST_F(TransactionShardTest, WhoHasWaitedForTooLongIsToComeAgain) {
  const ProducerIdentity producer = Begin("t");
  const ProducerIdentity next = (**End("t", producer, kCommit)).producer;
  const Answered first = Add("t", next, {kOrders1});
  clock_.Advance(milliseconds(60));
  const Answered second = Add("t", next, {kOrders1});
  ASSERT_TRUE(alarm_.time.has_value());
  EXPECT_EQ(*alarm_.time - clock_.Now(), milliseconds(40));
  clock_.Advance(milliseconds(40));
  shard_->Tick();
  EXPECT_EQ((**first).error, ErrorCode::kConcurrentTransactions);
  EXPECT_FALSE(second->has_value());
  clock_.Advance(milliseconds(60));
  shard_->Tick();
  EXPECT_EQ((**second).error, ErrorCode::kConcurrentTransactions);
}

TEST_F(TransactionShardTest, AFailedWriteIsToldAndLeavesTheTransaction) {
  const ProducerIdentity producer = Begin("t");
  SetAppends(Appends::kHeld);
  const Answered ended = End("t", producer, kCommit);
  log_->FinishAppend(Fail(Errc::kDiskFull, ""));
  EXPECT_EQ((**ended).error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(PhaseOf("t"), kOngoing);
  EXPECT_THAT(endings_, IsEmpty());
}

// The answer would wait until the other replica is back.
TEST_F(TransactionShardTest, WithTooFewReplicasInSyncNothingIsTaken) {
  partition_ = WithInSync(*partition_, {BrokerId(1)});
  EXPECT_EQ((**Init("t")).error, ErrorCode::kCoordinatorNotAvailable);
  partition_ = WithInSync(*partition_, {BrokerId(1), BrokerId(2)});
  EXPECT_EQ((**Init("t")).error, ErrorCode::kNone);
}

TEST_F(TransactionShardTest, AnIdWhoseFirstWriteFailedIsNotThere) {
  SetAppends(Appends::kRefused);
  EXPECT_EQ((**Init("t")).error, ErrorCode::kNotCoordinator);
  EXPECT_EQ(shard_->Count(), 0U);
  EXPECT_THAT(shard_->List().transactions, IsEmpty());
}

TEST_F(TransactionShardTest, PartitionsThatCouldNotBeToldAreToldAgain) {
  const ProducerIdentity producer = Begin("t", {kOrders0, kOrders1});
  End("t", producer, kCommit);
  RefuseEnding({ErrorCode::kNone, ErrorCode::kNotEnoughReplicas, ErrorCode::kNotEnoughReplicas});
  ASSERT_THAT(endings_, SizeIs(1));
  EXPECT_THAT(endings_.front().partitions, ElementsAre(kOrders1));
  RefuseEnding({ErrorCode::kNotEnoughReplicas, ErrorCode::kNotEnoughReplicas});
  EXPECT_THAT(endings_, IsEmpty());  // not at once
  clock_.Advance(milliseconds(100));
  shard_->Tick();
  ASSERT_THAT(endings_, SizeIs(1));
  FinishEnding();
  EXPECT_EQ(PhaseOf("t"), kCompleteCommit);
}

// The markers of a store are written together when all others are. Where one is without a leader,
// nobody could read on in any of them.
TEST_F(TransactionShardTest, PartitionsDoNotWaitForLongForOneThatCannotBeTold) {
  const ProducerIdentity producer = Begin("t", {kOrders0, kOrders1});
  End("t", producer, kCommit);
  constexpr ErrorCode kWaits = ErrorCode::kNotEnoughReplicas;
  constexpr ErrorCode kAway = ErrorCode::kNotLeaderOrFollower;
  for (int i = 0; i < 10; ++i) {
    ASSERT_THAT(endings_, SizeIs(1));
    EXPECT_TRUE(endings_.front().completion.has_value());
    RefuseEnding({kWaits, kAway, kWaits});
    clock_.Advance(milliseconds(100));
    shard_->Tick();
  }
  ASSERT_THAT(endings_, SizeIs(1));
  EXPECT_FALSE(endings_.front().completion.has_value());
  EXPECT_TRUE(endings_.front().marker.committed);
  EXPECT_EQ(endings_.front().marker.coordinator_epoch, 5);
  EXPECT_THAT(endings_.front().partitions, ElementsAre(kOrders0, kOrders1));
  RefuseEnding({ErrorCode::kNone, kAway});
  ASSERT_THAT(endings_, SizeIs(1));
  EXPECT_THAT(endings_.front().partitions, ElementsAre(kOrders1));
  FinishEnding();
  EXPECT_EQ(PhaseOf("t"), kCompleteCommit);
}

TEST_F(TransactionShardTest, PartitionsThatAreGoneAreNotWaitedFor) {
  const ProducerIdentity producer = Begin("t", {kOrders0, kOrders1});
  End("t", producer, kAbort);
  deleted_ = {kOrders0};
  const ErrorCode unknown = ErrorCode::kUnknownTopicOrPartition;
  RefuseEnding({unknown, unknown, ErrorCode::kNotEnoughReplicas});
  ASSERT_THAT(endings_, SizeIs(1));
  EXPECT_THAT(endings_.front().partitions, ElementsAre(kOrders1));
  RefuseEnding({ErrorCode::kTransactionCoordinatorFenced, ErrorCode::kNotEnoughReplicas});
  ASSERT_THAT(endings_, SizeIs(1));
  EXPECT_THAT(endings_.front().partitions, IsEmpty());
  FinishEnding();
  EXPECT_EQ(PhaseOf("t"), kCompleteAbort);
}

TEST_F(TransactionShardTest, ARestartEndsWhatWasDecided) {
  const ProducerIdentity producer = Begin("t");
  Begin("open");
  End("t", producer, kCommit);
  Restart();
  EXPECT_EQ(PhaseOf("open"), kOngoing);
  ASSERT_THAT(endings_, SizeIs(1));
  EXPECT_TRUE(endings_.front().marker.committed);
  EXPECT_EQ(endings_.front().marker.producer_epoch, 1);
  FinishEnding();
  EXPECT_EQ(PhaseOf("t"), kCompleteCommit);
}

TEST_F(TransactionShardTest, AStartIsSettledWhenAllPartitionsKnowWhatWasDecided) {
  End("t", Begin("t"), kCommit);
  End("u", Begin("u"), kCommit);
  shard_->Close(ErrorCode::kNotCoordinator);
  endings_.clear();
  NewShard();
  bool settled = false;
  shard_->Start(ReadLog(), [&settled] { settled = true; });
  FinishEnding();
  EXPECT_FALSE(settled);
  FinishEnding();
  EXPECT_TRUE(settled);
}

TEST_F(TransactionShardTest, LateTransactionsAreAborted) {
  const ProducerIdentity producer = Begin("t");
  clock_.Advance(milliseconds(60'000));
  shard_->AbortLate();
  EXPECT_EQ(PhaseOf("t"), kOngoing);
  clock_.Advance(milliseconds(1));
  shard_->AbortLate();
  ASSERT_THAT(endings_, SizeIs(1));
  FinishEnding();
  EXPECT_EQ(PhaseOf("t"), kCompleteAbort);
  EXPECT_EQ((**Add("t", producer, {kOrders0})).error, ErrorCode::kProducerFenced);
}

TEST_F(TransactionShardTest, IdleIdsGoWithTheirRecords) {
  for (int i = 0; i < 250; ++i) Init("t" + std::to_string(i));
  Begin("open");
  clock_.Advance(std::chrono::hours(1));
  shard_->ExpireIdle();
  EXPECT_THAT(shard_->List().transactions, SizeIs(1));
  EXPECT_THAT(ReadLog(), SizeIs(1));
  EXPECT_EQ((**Init("t0")).producer.epoch, 0);
}

// A batch with all of them would be refused, each time.
TEST_F(TransactionShardTest, LongIdsGoAsWell) {
  for (int i = 0; i < 50; ++i) Init(std::string(30'000, 't') + std::to_string(i));
  EXPECT_EQ(shard_->Count(), 50U);
  clock_.Advance(std::chrono::hours(1));
  shard_->ExpireIdle();
  EXPECT_EQ(shard_->Count(), 0U);
}

TEST_F(TransactionShardTest, ClosingAnswersWhoeverWaits) {
  const ProducerIdentity producer = Begin("t");
  const ProducerIdentity next = (**End("t", producer, kCommit)).producer;
  const Answered waits = Add("t", next, {kOrders1});
  SetAppends(Appends::kHeld);
  const Answered writes = Init("u");
  shard_->Close(ErrorCode::kNotCoordinator);
  EXPECT_EQ((**waits).error, ErrorCode::kNotCoordinator);
  log_->FinishAppend();
  EXPECT_EQ((**writes).error, ErrorCode::kNotCoordinator);
  FinishEnding();
  EXPECT_EQ((**Init("t")).error, ErrorCode::kNotCoordinator);
  EXPECT_EQ(shard_->Describe("t").error, ErrorCode::kNotCoordinator);
}

TEST_F(TransactionShardTest, CallsAreToWaitWhileItLoads) {
  NewShard();
  EXPECT_TRUE(shard_->IsLoading());
  EXPECT_EQ((**Init("t")).error, ErrorCode::kCoordinatorLoadInProgress);
  EXPECT_EQ(shard_->List().error, ErrorCode::kCoordinatorLoadInProgress);
}

TEST_F(TransactionShardTest, MetricsNameWhatIsOpen) {
  Begin("a", {kOrders0, kOrders1});
  Init("b");
  TransactionMetrics metrics;
  shard_->AddMetrics(metrics);
  ASSERT_THAT(metrics.open, SizeIs(1));
  EXPECT_EQ(metrics.open[0].transactional_id, "a");
  EXPECT_EQ(metrics.open[0].started, clock_.WallMs());
  EXPECT_EQ(metrics.open[0].partitions, 2U);
  EXPECT_EQ(metrics.ids.at(kEmpty), 1U);
}

}  // namespace
}  // namespace gneiss::server
