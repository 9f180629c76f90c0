// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/state/transaction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/base/random_producer_id.h"
#include "server/coordinator/transaction/testing/driven_transaction.h"

namespace gneiss::server {
namespace {

using enum TransactionPhase;
using enum TransactionResult;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

const TopicPartition kOrders0{"orders", PartitionId(0)};
const TopicPartition kOrders1{"orders", PartitionId(1)};
constexpr std::int16_t kLastGivenEpoch = 32766;

class TransactionTest : public ::testing::Test, protected testing::DrivenTransaction {
 protected:
  TransactionPhase phase() const { return transaction.state().phase; }
  const ProducerIdentity& producer() const { return transaction.state().producer; }
  static ProducerIdentity Id(std::int64_t id, std::int16_t epoch) {
    return {ProducerId(id), epoch};
  }
  // From an ongoing transaction of {100, 0} on.
  void Begin(std::int16_t version = kTransactionV2) {
    ASSERT_EQ(Init().producer, Id(100, 0));
    ASSERT_EQ(Add(producer(), {kOrders0}, version), ErrorCode::kNone);
  }
  void Commit(TransactionResult result = kCommit, std::int16_t version = kTransactionV2) {
    ASSERT_EQ(End(producer(), result, version).error, ErrorCode::kNone);
    Complete();
  }
  void SetProducer(const ProducerIdentity& producer, TransactionPhase phase = kEmpty) {
    TransactionSnapshot snapshot = transaction.state();
    snapshot.producer = producer;
    snapshot.phase = phase;
    transaction = Transaction(snapshot);
  }
};

// --- InitProducerId ---

TEST_F(TransactionTest, TheFirstProducerGetsAnIdOfItsOwnAndEpochZero) {
  EXPECT_TRUE(transaction.is_new());
  const ProducerAnswer answer = Init();
  EXPECT_EQ(answer.error, ErrorCode::kNone);
  EXPECT_EQ(answer.producer, Id(100, 0));
  EXPECT_EQ(phase(), kEmpty);
  EXPECT_EQ(transaction.state().started, kNoTimestamp);
  EXPECT_EQ(transaction.state().timeout, testing::kTestTimeout);
}

TEST_F(TransactionTest, ASequentialIdIsReplacedByARandomOneOnce) {
  ASSERT_EQ(Init().producer, Id(100, 0));
  context.uses_random_ids = true;
  next_id = RandomProducerId();
  const std::int64_t id = next_id.value();
  EXPECT_EQ(Init(Id(100, 0)).producer, Id(id, 0));
  EXPECT_EQ(Init(Id(100, 0)).producer, Id(id, 0)) << "a retry after a lost response";
  EXPECT_EQ(Init().producer, Id(id, 1));
}

TEST_F(TransactionTest, ARandomIdFencesTheProducerWithTheSequentialOne) {
  ASSERT_EQ(Init().producer, Id(100, 0));
  context.uses_random_ids = true;
  next_id = RandomProducerId();
  ASSERT_GE(Init().producer.id, kRandomProducerIdMin);
  EXPECT_EQ(Init(Id(100, 0)).error, ErrorCode::kProducerFenced);
}

TEST_F(TransactionTest, ANewIdTakesAnyProducerThatSaysWhatItHad) {
  EXPECT_EQ(Init(Id(7, 3)).producer, Id(100, 0));
}

TEST_F(TransactionTest, TheNextProducerFencesTheOneBefore) {
  Init();
  EXPECT_EQ(Init().producer, Id(100, 1));
  EXPECT_EQ(Add(Id(100, 0), {kOrders0}), ErrorCode::kProducerFenced);
  EXPECT_EQ(Init(Id(100, 0)).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(Init(Id(55, 0)).error, ErrorCode::kProducerFenced);
}

TEST_F(TransactionTest, AProducerThatRaisesItsEpochMayAskAgain) {
  Init();
  EXPECT_EQ(Init(Id(100, 0)).producer, Id(100, 1));
  EXPECT_EQ(Init(Id(100, 0)).producer, Id(100, 1));
  EXPECT_EQ(Init(Id(100, 1)).producer, Id(100, 2));
}

TEST_F(TransactionTest, AnOpenTransactionIsAbortedBeforeANewProducerBegins) {
  Begin();
  EXPECT_EQ(Init().error, ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(phase(), kPrepareAbort);
  EXPECT_EQ(producer(), Id(100, 1));  // of the markers
  EXPECT_EQ(Init().error, ErrorCode::kConcurrentTransactions);
  Complete();
  EXPECT_EQ(Init().producer, Id(100, 2));
}

TEST_F(TransactionTest, WhenEpochsAreUsedUpTheProducerGetsAnotherId) {
  SetProducer(Id(7, kLastGivenEpoch));
  EXPECT_EQ(Init(Id(7, kLastGivenEpoch)).producer, Id(100, 0));
  // It did not get the answer, twice.
  EXPECT_EQ(Init(Id(7, kLastGivenEpoch)).producer, Id(100, 0));
  EXPECT_EQ(Init(Id(7, kLastGivenEpoch)).producer, Id(100, 0));
  EXPECT_EQ(Init(Id(7, 5)).error, ErrorCode::kProducerFenced);
}

TEST_F(TransactionTest, FencingTheLastEpochLeavesOneForTheMarkers) {
  SetProducer(Id(7, kLastGivenEpoch), kOngoing);
  EXPECT_EQ(Init().error, ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(producer(), Id(7, 32767));
  Complete();
  EXPECT_EQ(Init().producer, Id(100, 0));
}

// Markers have to carry a higher epoch than the transaction that they end. In the last epoch there
// is none, and what was written would never have been readable by read_committed consumers.
TEST_F(TransactionTest, WhoWasLateInTheLastGivenEpochGoesOnWithAnotherId) {
  const ProducerIdentity late = Id(7, kLastGivenEpoch);
  const auto abort_late = [&] {
    transaction = Transaction();
    SetProducer(late, kOngoing);
    ASSERT_TRUE(transaction.AbortIfLate(context));
    transaction.Written();
    Complete();
    EXPECT_EQ(producer(), Id(7, 32767));
  };
  abort_late();
  EXPECT_EQ(Init(late).producer, Id(100, 0));
  EXPECT_EQ(Init(late).producer, Id(100, 0));  // it did not get the answer

  abort_late();
  EXPECT_EQ(End(late, kCommit).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(End(late, kAbort).producer, Id(101, 0));
  Complete();
  EXPECT_EQ(End(late, kAbort).producer, Id(101, 0));
  EXPECT_EQ(Init(late).producer, Id(101, 0));
  EXPECT_EQ(Add(Id(101, 0), {kOrders0}), ErrorCode::kNone);
}

// --- partitions ---

TEST_F(TransactionTest, TheFirstPartitionBeginsTheTransaction) {
  Init();
  context.now = 2000;
  EXPECT_EQ(Add(producer(), {kOrders0}), ErrorCode::kNone);
  context.now = 3000;
  EXPECT_EQ(Add(producer(), {kOrders1}), ErrorCode::kNone);
  EXPECT_EQ(phase(), kOngoing);
  EXPECT_EQ(transaction.state().started, 2000);
  EXPECT_EQ(transaction.state().updated, 3000);
  EXPECT_THAT(transaction.state().partitions, ElementsAre(kOrders0, kOrders1));
}

TEST_F(TransactionTest, PartitionsThatAreInItNeedNoWrite) {
  Begin();
  const std::vector<TopicPartition> known{kOrders0};
  const TransactionStep step =
      transaction.AddPartitions(producer(), known, kTransactionV2, context);
  EXPECT_EQ(step.next, TransactionStep::Next::kAnswer);
  EXPECT_EQ(step.answer.error, ErrorCode::kNone);
}

TEST_F(TransactionTest, StrangersAddNothing) {
  Begin();
  EXPECT_EQ(Add(Id(99, 0), {kOrders1}), ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(Add(Id(100, 1), {kOrders1}), ErrorCode::kProducerFenced);
  EXPECT_THAT(transaction.state().partitions, ElementsAre(kOrders0));
}

TEST_F(TransactionTest, VerifyingTellsWhichPartitionsAreInIt) {
  Begin();
  const std::vector<TopicPartition> both{kOrders0, kOrders1};
  EXPECT_THAT(transaction.Verify(Id(100, 0), both),
              ElementsAre(ErrorCode::kNone, ErrorCode::kTransactionAbortable));
  EXPECT_THAT(transaction.Verify(Id(100, 3), both),
              ElementsAre(ErrorCode::kProducerFenced, ErrorCode::kProducerFenced));
  End(producer(), kCommit);
  EXPECT_EQ(transaction.Verify(producer(), both).front(), ErrorCode::kConcurrentTransactions);
}

// --- the end, by the first protocol ---

TEST_F(TransactionTest, TheFirstProtocolKeepsTheEpoch) {
  Begin(kTransactionV0);
  EXPECT_EQ(End(Id(100, 0), kCommit, kTransactionV0).error, ErrorCode::kNone);
  EXPECT_EQ(phase(), kPrepareCommit);
  EXPECT_EQ(producer(), Id(100, 0));
  EXPECT_THAT(transaction.state().partitions, ElementsAre(kOrders0));
  Complete();
  EXPECT_EQ(phase(), kCompleteCommit);
  EXPECT_EQ(producer(), Id(100, 0));
  EXPECT_THAT(transaction.state().partitions, IsEmpty());
  EXPECT_EQ(Add(Id(100, 0), {kOrders0}, kTransactionV0), ErrorCode::kNone);
}

TEST_F(TransactionTest, TheFirstProtocolAnswersARepeatedEndAsTheFirstOne) {
  Begin(kTransactionV0);
  Commit(kCommit, kTransactionV0);
  EXPECT_EQ(End(Id(100, 0), kCommit, kTransactionV0).error, ErrorCode::kNone);
  EXPECT_EQ(End(Id(100, 0), kAbort, kTransactionV0).error, ErrorCode::kInvalidTxnState);
  ASSERT_EQ(Add(Id(100, 0), {kOrders0}, kTransactionV0), ErrorCode::kNone);
  Commit(kAbort, kTransactionV0);
  EXPECT_EQ(End(Id(100, 0), kAbort, kTransactionV0).error, ErrorCode::kNone);
  EXPECT_EQ(End(Id(100, 0), kCommit, kTransactionV0).error, ErrorCode::kInvalidTxnState);
}

TEST_F(TransactionTest, TheFirstProtocolEndsOnlyWhatHasBegun) {
  Init();
  EXPECT_EQ(End(Id(100, 0), kCommit, kTransactionV0).error, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(End(Id(100, 0), kAbort, kTransactionV0).error, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(End(Id(100, 1), kAbort, kTransactionV0).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(End(Id(99, 0), kAbort, kTransactionV0).error, ErrorCode::kInvalidProducerIdMapping);
}

// --- the end, by KIP-890 ---

TEST_F(TransactionTest, EveryEndRaisesTheEpoch) {
  Begin();
  EXPECT_EQ(End(Id(100, 0), kCommit).producer, Id(100, 1));
  EXPECT_EQ(producer(), Id(100, 1));  // of the markers too
  Complete();
  EXPECT_EQ(phase(), kCompleteCommit);
  EXPECT_EQ(Add(Id(100, 0), {kOrders0}), ErrorCode::kProducerFenced);
  EXPECT_EQ(Add(Id(100, 1), {kOrders0}), ErrorCode::kNone);
}

TEST_F(TransactionTest, AnEndThatIsRepeatedIsKnownByTheEpochBefore) {
  Begin();
  Commit(kCommit);
  const ProducerAnswer again = End(Id(100, 0), kCommit);
  EXPECT_EQ(again.error, ErrorCode::kNone);
  EXPECT_EQ(again.producer, Id(100, 1));
  EXPECT_EQ(End(Id(100, 0), kAbort).error, ErrorCode::kInvalidTxnState);
  ASSERT_EQ(Add(Id(100, 1), {kOrders0}), ErrorCode::kNone);
  Commit(kAbort);
  EXPECT_EQ(End(Id(100, 1), kAbort).producer, Id(100, 2));
  EXPECT_EQ(End(Id(100, 1), kCommit).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(End(Id(100, 0), kAbort).error, ErrorCode::kProducerFenced);
}

// It was given the other one's epoch, and both wrote into one transaction.
TEST_F(TransactionTest, WhoWasFencedByTheFirstProtocolDoesNotRepeatItsEnd) {
  Init();
  const ProducerIdentity other = Init().producer;
  ASSERT_EQ(Add(other, {kOrders0}, kTransactionV0), ErrorCode::kNone);
  Commit(kAbort, kTransactionV0);
  EXPECT_EQ(End(Id(100, 0), kAbort).error, ErrorCode::kProducerFenced);
}

// A producer cannot know whether its partitions have joined, and aborts to be sure.
TEST_F(TransactionTest, NothingCanBeAbortedButNotCommitted) {
  Init();
  EXPECT_EQ(End(Id(100, 0), kCommit).error, ErrorCode::kInvalidTxnState);
  context.now = 5000;
  EXPECT_EQ(End(Id(100, 0), kAbort).producer, Id(100, 1));
  EXPECT_EQ(transaction.state().started, 5000);
  Complete();
  EXPECT_EQ(End(Id(100, 1), kCommit).error, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(End(Id(100, 1), kAbort).producer, Id(100, 2));
  Complete();
  EXPECT_EQ(phase(), kCompleteAbort);
}

TEST_F(TransactionTest, ALostAnswerOfAnEmptyProducerIsNoRetry) {
  Init();
  Init();
  EXPECT_EQ(End(Id(100, 0), kAbort).error, ErrorCode::kProducerFenced);
}

TEST_F(TransactionTest, TheLastEpochEndsInANewProducerId) {
  SetProducer(Id(7, kLastGivenEpoch));
  ASSERT_EQ(Add(producer(), {kOrders0}), ErrorCode::kNone);
  EXPECT_EQ(End(Id(7, kLastGivenEpoch), kCommit).producer, Id(100, 0));
  EXPECT_EQ(producer(), Id(7, 32767));  // the markers' epoch
  Complete();
  EXPECT_EQ(producer(), Id(100, 0));
  EXPECT_EQ(End(Id(7, kLastGivenEpoch), kCommit).producer, Id(100, 0));
  EXPECT_EQ(Init(Id(7, kLastGivenEpoch)).producer, Id(100, 0));
}

TEST_F(TransactionTest, WhileAnEndIsCarriedOutEveryoneIsToComeAgain) {
  Begin();
  ASSERT_EQ(End(Id(100, 0), kCommit).error, ErrorCode::kNone);
  EXPECT_TRUE(transaction.is_busy());
  EXPECT_EQ(Add(Id(100, 1), {kOrders0}), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(End(Id(100, 0), kCommit).error, ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(Init().error, ErrorCode::kConcurrentTransactions);
  Complete();
  EXPECT_FALSE(transaction.is_busy());
}

// --- time ---

TEST_F(TransactionTest, ATransactionThatIsOpenForTooLongIsAborted) {
  Begin();
  context.now += testing::kTestTimeout.count();
  EXPECT_FALSE(transaction.AbortIfLate(context));
  ++context.now;
  ASSERT_TRUE(transaction.AbortIfLate(context));
  transaction.Written();
  EXPECT_EQ(phase(), kPrepareAbort);
  Complete();
  EXPECT_EQ(Add(Id(100, 0), {kOrders0}), ErrorCode::kProducerFenced);
  EXPECT_EQ(End(Id(100, 0), kCommit).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(End(Id(100, 0), kAbort).producer, Id(100, 1));
}

TEST_F(TransactionTest, BelowVersionTwoALateProducerIsFencedForGood) {
  context.cluster_version = 1;
  Begin(kTransactionV0);
  context.now += 10'000;
  ASSERT_TRUE(transaction.AbortIfLate(context));
  transaction.Written();
  EXPECT_EQ(transaction.state().client_version, kTransactionV0);
  Complete();
  EXPECT_EQ(End(Id(100, 0), kAbort, kTransactionV0).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(Init(Id(100, 0)).error, ErrorCode::kProducerFenced);
}

TEST_F(TransactionTest, AnIdleIdIsForgottenButNoOpenTransaction) {
  Begin();
  const std::chrono::milliseconds idle_max(500);
  EXPECT_FALSE(transaction.ExpireIfIdle(idle_max, context.now + 10'000));
  End(producer(), kCommit);
  EXPECT_FALSE(transaction.ExpireIfIdle(idle_max, context.now + 10'000));
  Complete();
  EXPECT_FALSE(transaction.ExpireIfIdle(idle_max, context.now + 499));
  ASSERT_TRUE(transaction.ExpireIfIdle(idle_max, context.now + 500));
  EXPECT_EQ(transaction.pending()->phase, kDead);
}

// --- writes ---

TEST_F(TransactionTest, AFailedWriteLeavesAllAsItWas) {
  Begin();
  const TransactionSnapshot before = transaction.state();
  const TransactionStep step = transaction.End(producer(), kCommit, kTransactionV2, context);
  ASSERT_EQ(step.next, TransactionStep::Next::kWrite);
  EXPECT_EQ(transaction.state(), before);
  EXPECT_EQ(Add(producer(), {kOrders1}), ErrorCode::kConcurrentTransactions);
  transaction.NotWritten();
  EXPECT_EQ(transaction.state(), before);
  EXPECT_EQ(End(producer(), kCommit).error, ErrorCode::kNone);
}

TEST_F(TransactionTest, PartitionsThatWereToldAreLeftOutOfTheNextAttempt) {
  Begin();
  ASSERT_EQ(Add(producer(), {kOrders1}), ErrorCode::kNone);
  End(producer(), kAbort);
  transaction.BeginCompletion(context.now);
  transaction.NotWritten();
  const std::vector<TopicPartition> told{kOrders0};
  transaction.ForgetPartitions(told);
  EXPECT_THAT(transaction.state().partitions, ElementsAre(kOrders1));
  Complete();
  EXPECT_EQ(phase(), kCompleteAbort);
}

}  // namespace
}  // namespace gneiss::server
