// SPDX-License-Identifier: Apache-2.0
#include "engine/state/pending_transactions.h"

#include <gtest/gtest.h>

namespace gneiss::engine {
namespace {

constexpr ProducerId kPendingProducer(7);

records::BatchHeader Transactional(std::int32_t sequence, std::int16_t epoch = 0) {
  records::BatchHeader header;
  header.attributes = records::kTransactionalBit;
  header.producer_id = kPendingProducer;
  header.producer_epoch = epoch;
  header.base_sequence = sequence;
  return header;
}

class PendingTransactionsTest : public ::testing::Test {
 protected:
  TransactionTicket Begin(std::int32_t sequence, FirstSequence first = FirstSequence::kAny) {
    return pending_.Begin(Transactional(sequence), first, 1000);
  }
  std::optional<Errc> Check(std::int32_t sequence, TransactionTicket ticket, bool known = true) {
    const Status checked = pending_.Check(Transactional(sequence), ticket, known);
    return checked ? std::nullopt : std::optional(checked.error().code);
  }

  PendingTransactions pending_;
};

TEST_F(PendingTransactionsTest, ATicketHoldsForTheBatchThatItWasGivenFor) {
  const TransactionTicket ticket = Begin(5);
  EXPECT_NE(ticket, kNoTicket);
  EXPECT_EQ(Check(5, ticket), std::nullopt);
  EXPECT_EQ(Check(5, kNoTicket), Errc::kInvalidTransactionState);
  EXPECT_EQ(Check(5, ticket + 1), Errc::kInvalidTransactionState);
}

// The coordinator may have spoken of the transaction that the marker has ended.
TEST_F(PendingTransactionsTest, AMarkerVoidsTheTicket) {
  const TransactionTicket ticket = Begin(5);
  pending_.End(kPendingProducer);
  EXPECT_EQ(Check(5, ticket), Errc::kInvalidTransactionState);
  EXPECT_NE(Begin(5), ticket);
}

// The first of two batches on their way may be refused, for nobody could reach the coordinator, and
// the second let in.
TEST_F(PendingTransactionsTest, ABatchThatOvertakesTheFirstIsOutOfOrder) {
  Begin(5);
  const TransactionTicket ticket = Begin(8);
  EXPECT_EQ(Check(8, ticket, false), Errc::kOutOfOrderSequence);
  EXPECT_EQ(Check(5, ticket, false), std::nullopt);
}

TEST_F(PendingTransactionsTest, ANewEpochForgetsTheSequencesOfTheOld) {
  Begin(5);
  const TransactionTicket ticket = pending_.Begin(Transactional(9, 1), FirstSequence::kAny, 1000);
  EXPECT_TRUE(pending_.Check(Transactional(9, 1), ticket, false).has_value());
}

TEST_F(PendingTransactionsTest, WhereEachTransactionHasAnEpochAnUnknownProducerBeginsAtZero) {
  const TransactionTicket ticket = Begin(5, FirstSequence::kZero);
  EXPECT_EQ(Check(5, ticket, true), std::nullopt);
  EXPECT_EQ(Check(5, ticket, false), Errc::kOutOfOrderSequence);
  const TransactionTicket again = Begin(0, FirstSequence::kZero);
  EXPECT_EQ(Check(0, again, false), std::nullopt);
}

TEST_F(PendingTransactionsTest, TicketsThatNobodyUsesAreForgotten) {
  Begin(5);
  pending_.ForgetOlderThan(999);
  EXPECT_EQ(pending_.size(), 1u);
  pending_.ForgetOlderThan(1000);
  EXPECT_EQ(pending_.size(), 0u);
}

}  // namespace
}  // namespace gneiss::engine
