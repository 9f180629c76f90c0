// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/sequence_gate.h"

#include <limits>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

class SequenceGateTest : public ::testing::Test {
 protected:
  using enum SequenceGate::Outcome;

  std::optional<SequenceGate::Ticket> Admit(std::int32_t sequence, int leader = 1) {
    return gate_.Admit(stream_, sequence, BrokerId(leader), now_);
  }
  void Finish(const std::optional<SequenceGate::Ticket>& ticket, SequenceGate::Outcome outcome) {
    gate_.Finish(ticket.value(), outcome, now_);
  }

  SequenceGate gate_;
  ProducerStream stream_;
  TimePoint now_;
};

TEST_F(SequenceGateTest, AFailureHoldsLaterBatchesUntilItIsRetried) {
  const auto first = Admit(0);
  const auto queued = Admit(1);
  Finish(first, kRetriable);
  EXPECT_FALSE(Admit(2));
  const auto retry = Admit(0);
  EXPECT_FALSE(gate_.MaySend(queued.value()));  // it is ahead of the retry
  Finish(queued, kRetriable);
  EXPECT_TRUE(gate_.MaySend(retry.value()));
  EXPECT_TRUE(Admit(1));
  EXPECT_TRUE(Admit(2));
}

TEST_F(SequenceGateTest, SequencesWrapAroundAndANewEpochStartsOver) {
  Finish(Admit(std::numeric_limits<std::int32_t>::max()), kRetriable);
  EXPECT_FALSE(Admit(0));
  ++stream_.producer_epoch;
  EXPECT_TRUE(Admit(0));
}

// librdkafka does not retry a batch that has timed out if the next one is acknowledged.
TEST_F(SequenceGateTest, ALaterSuccessSettlesAFailureInEitherOrder) {
  const std::vector tickets{Admit(0), Admit(1), Admit(2)};
  Finish(tickets[0], kRetriable);
  Finish(tickets[2], kStored);
  Finish(tickets[1], kRetriable);
  EXPECT_TRUE(Admit(3));
}

TEST_F(SequenceGateTest, BatchesGoToOneLogAtATime) {
  const auto first = Admit(0);
  EXPECT_FALSE(Admit(1, 2));
  Finish(first, kStored);
  const auto second = Admit(1, 2);
  EXPECT_FALSE(gate_.AdmitLocal(stream_, 2, now_));
  Finish(second, kRetriable);
  EXPECT_FALSE(gate_.AdmitLocal(stream_, 2, now_));
  EXPECT_TRUE(gate_.AdmitLocal(stream_, 1, now_));
  EXPECT_TRUE(gate_.AdmitLocal(stream_, 2, now_));
}

TEST_F(SequenceGateTest, FailuresAreBoundedAndExpire) {
  for (; stream_.connection < SequenceGate::kStreamsMax; ++stream_.connection)
    Finish(Admit(0), kRetriable);
  EXPECT_FALSE(Admit(0));
  now_ += 2 * SequenceGate::kFailureRetention;
  EXPECT_TRUE(Admit(0));
}

}  // namespace
}  // namespace gneiss::server
