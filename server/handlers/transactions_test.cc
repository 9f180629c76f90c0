// SPDX-License-Identifier: Apache-2.0

// The requests of transactional producers, and of people who look at transactions.

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/add_offsets_to_txn.h"
#include "protocol/messages/list_transactions.h"
#include "server/testing/data_test.h"
#include "server/testing/transaction_calls.h"

namespace gneiss::server::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr std::int16_t kNone = 0;

class TransactionsTest : public DataTest {
 protected:
  TransactionsTest() {
    FindTransactions(client_);
    CreateTopic("orders", 2);
  }

  protocol::AddPartitionsToTxnResponse Add(const protocol::AddPartitionsToTxnRequest& request,
                                           std::int16_t version) {
    return client_.Call<protocol::AddPartitionsToTxnRequest, protocol::AddPartitionsToTxnResponse>(
        request, version);
  }
  std::vector<std::string> List(const protocol::ListTransactionsRequest& request) {
    const auto response =
        client_.Call<protocol::ListTransactionsRequest, protocol::ListTransactionsResponse>(request,
                                                                                            2);
    EXPECT_EQ(response.error_code, kNone);
    std::vector<std::string> ids;
    for (const auto& one : response.transaction_states) ids.push_back(one.transactional_id);
    std::ranges::sort(ids);
    return ids;
  }
};

TEST_F(TransactionsTest, EveryVersionOfInitRaisesTheEpoch) {
  std::int64_t id = -1;
  for (std::int16_t version = 0; version <= 5; ++version) {
    const auto producer = InitTransactions(client_, "t", -1, -1, version);
    EXPECT_EQ(producer.error_code, kNone);
    EXPECT_EQ(producer.producer_epoch, version);
    if (version > 0) EXPECT_EQ(producer.producer_id, id);
    id = producer.producer_id;
  }
}

TEST_F(TransactionsTest, OlderVersionsKnowOneCodeForFencedProducers) {
  const auto old = InitTransactions(client_, "t");
  InitTransactions(client_, "t");
  const std::int16_t fenced = ToWire(ErrorCode::kProducerFenced);
  const std::int16_t invalid = ToWire(ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(InitTransactions(client_, "t", old.producer_id, 0, 3).error_code, invalid);
  EXPECT_EQ(InitTransactions(client_, "t", old.producer_id, 0, 4).error_code, fenced);
  EXPECT_EQ(AddToTransaction(client_, "t", old, "orders", 0, 1), invalid);
  EXPECT_EQ(AddToTransaction(client_, "t", old, "orders", 0, 2), fenced);
  EXPECT_EQ(EndTransaction(client_, "t", old.producer_id, 0, true, 1).error_code, invalid);
  EXPECT_EQ(EndTransaction(client_, "t", old.producer_id, 0, true, 2).error_code, fenced);
}

TEST_F(TransactionsTest, ATransactionOfTheFirstProtocolCommits) {
  const auto producer = InitTransactions(client_, "t");
  EXPECT_EQ(AddToTransaction(client_, "t", producer, "orders", 1), kNone);
  const auto open = DescribeTransaction(client_, "t");
  EXPECT_EQ(open.transaction_state, "Ongoing");
  EXPECT_EQ(open.transaction_timeout_ms, 60'000);
  EXPECT_GT(open.transaction_start_time_ms, 0);
  ASSERT_THAT(open.topics, SizeIs(1));
  EXPECT_EQ(open.topics[0].topic, "orders");
  EXPECT_THAT(open.topics[0].partitions, ElementsAre(1));
  EXPECT_EQ(EndTransaction(client_, "t", producer.producer_id, 0, true, 4).error_code, kNone);
  WaitForEnd(client_, "t");
  const auto done = DescribeTransaction(client_, "t");
  EXPECT_EQ(done.transaction_state, "CompleteCommit");
  EXPECT_EQ(done.producer_epoch, 0);
  EXPECT_THAT(done.topics, IsEmpty());
}

TEST_F(TransactionsTest, VersionFiveOfEndTxnTellsTheNextEpoch) {
  const auto producer = InitTransactions(client_, "t");
  const auto ended = EndTransaction(client_, "t", producer.producer_id, 0, false);
  EXPECT_EQ(ended.error_code, kNone);
  EXPECT_EQ(ended.producer_id, producer.producer_id);
  EXPECT_EQ(ended.producer_epoch, 1);
  const auto refused = EndTransaction(client_, "t", producer.producer_id, 1, true);
  EXPECT_EQ(refused.error_code, ToWire(ErrorCode::kInvalidTxnState));
  EXPECT_EQ(refused.producer_id, -1);
  EXPECT_EQ(refused.producer_epoch, -1);
}

TEST_F(TransactionsTest, OneUnknownPartitionKeepsTheOthersOut) {
  const auto producer = InitTransactions(client_, "t");
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = "t";
  request.v3_and_below_producer_id = producer.producer_id;
  request.v3_and_below_topics = {{.name = "orders", .partitions = {0, 2}},
                                 {.name = "nowhere", .partitions = {0}}};
  const auto results = Add(request, 3).results_by_topic_v3_and_below;
  const std::int16_t unknown = ToWire(ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(results.at(0).results_by_partition.at(0).partition_error_code,
            ToWire(ErrorCode::kOperationNotAttempted));
  EXPECT_EQ(results.at(0).results_by_partition.at(1).partition_error_code, unknown);
  EXPECT_EQ(results.at(1).results_by_partition.at(0).partition_error_code, unknown);
  EXPECT_EQ(DescribeTransaction(client_, "t").transaction_state, "Empty");
}

TEST_F(TransactionsTest, BrokersAddAndVerifyForManyAtOnce) {
  const auto a = InitTransactions(client_, "a");
  const auto b = InitTransactions(client_, "b");
  protocol::AddPartitionsToTxnRequest request;
  request.transactions = {{.transactional_id = "a",
                           .producer_id = a.producer_id,
                           .topics = {{.name = "orders", .partitions = {0}}}},
                          {.transactional_id = "b",
                           .producer_id = b.producer_id,
                           .verify_only = true,
                           .topics = {{.name = "orders", .partitions = {0}}}}};
  for (std::int16_t version = 4; version <= 5; ++version) {
    const auto results = Add(request, version).results_by_transaction;
    ASSERT_THAT(results, SizeIs(2));
    EXPECT_EQ(results[0].transactional_id, "a");
    EXPECT_EQ(results[0].topic_results.at(0).results_by_partition.at(0).partition_error_code,
              kNone);
    EXPECT_EQ(results[1].topic_results.at(0).results_by_partition.at(0).partition_error_code,
              ToWire(ErrorCode::kTransactionAbortable));
  }
  EXPECT_THAT(Add({}, 5).results_by_transaction, IsEmpty());
}

TEST_F(TransactionsTest, AGroupsOffsetsJoinThroughTheirPartition) {
  const auto producer = InitTransactions(client_, "t");
  protocol::AddOffsetsToTxnRequest request;
  request.transactional_id = "t";
  request.producer_id = producer.producer_id;
  request.group_id = "g";
  for (std::int16_t version = 0; version <= 4; ++version) {
    const auto response =
        client_.Call<protocol::AddOffsetsToTxnRequest, protocol::AddOffsetsToTxnResponse>(request,
                                                                                          version);
    EXPECT_EQ(response.error_code, kNone);
  }
  const auto open = DescribeTransaction(client_, "t");
  ASSERT_THAT(open.topics, SizeIs(1));
  EXPECT_EQ(open.topics[0].topic, "__consumer_offsets");
}

TEST_F(TransactionsTest, TransactionsAreListedByStateProducerAgeAndName) {
  const auto open = InitTransactions(client_, "open");
  InitTransactions(client_, "idle");
  ASSERT_EQ(AddToTransaction(client_, "open", open, "orders"), kNone);
  EXPECT_THAT(List({}), ElementsAre("idle", "open"));
  protocol::ListTransactionsRequest ongoing, of_producer, by_name;
  ongoing.state_filters = {"Ongoing"};
  EXPECT_THAT(List(ongoing), ElementsAre("open"));
  of_producer.producer_id_filters = {open.producer_id};
  EXPECT_THAT(List(of_producer), ElementsAre("open"));
  ongoing.duration_filter = 3'600'000;
  EXPECT_THAT(List(ongoing), IsEmpty());
  by_name.transactional_id_pattern = "i.*";
  EXPECT_THAT(List(by_name), ElementsAre("idle"));
  protocol::ListTransactionsRequest request;
  request.state_filters = {"Sleeping", "Dead"};
  const auto response =
      client_.Call<protocol::ListTransactionsRequest, protocol::ListTransactionsResponse>(request,
                                                                                          0);
  EXPECT_THAT(response.unknown_state_filters, ElementsAre("Sleeping"));
  EXPECT_THAT(response.transaction_states, IsEmpty());
  request.transactional_id_pattern = "(";
  const auto refused =
      client_.Call<protocol::ListTransactionsRequest, protocol::ListTransactionsResponse>(request,
                                                                                          2);
  EXPECT_EQ(refused.error_code, ToWire(ErrorCode::kInvalidRegularExpression));
}

// The next transaction comes while the partitions are told how the last one has ended. Its records
// were refused with INVALID_TXN_STATE, which producers do not survive.
TEST_F(TransactionsTest, AFastProducerNeedNotWaitBetweenTransactions) {
  const auto producer = InitTransactions(client_, "t");
  for (std::int16_t epoch = 0; epoch < 300; ++epoch) {
    protocol::ProduceRequest request =
        ProduceRequestFor("orders", epoch % 2,
                          MakeBatch({"x"}, {.producer_id = producer.producer_id,
                                            .producer_epoch = epoch,
                                            .base_sequence = 0,
                                            .transactional = true}));
    request.transactional_id = "t";
    const auto written = Call(request, 12).responses.at(0).partition_responses.at(0);
    ASSERT_EQ(written.error_code, kNone) << "transaction " << epoch;
    const bool committed = epoch % 3 != 0;
    const auto ended = EndTransaction(client_, "t", producer.producer_id, epoch, committed);
    ASSERT_EQ(ended.error_code, kNone);
    ASSERT_EQ(ended.producer_epoch, epoch + 1);
  }
}

TEST_F(TransactionsTest, AnUnknownIdIsNotDescribed) {
  EXPECT_EQ(DescribeTransaction(client_, "nobody").error_code,
            ToWire(ErrorCode::kTransactionalIdNotFound));
  EXPECT_EQ(DescribeTransaction(client_, "").error_code, ToWire(ErrorCode::kInvalidRequest));
}

TEST_F(TransactionsTest, ARestartKeepsWhatWasOpen) {
  const auto producer = InitTransactions(client_, "t");
  ASSERT_EQ(AddToTransaction(client_, "t", producer, "orders"), kNone);
  broker_.Restart();
  client_ = broker_.Connect();
  std::int16_t loading = kNone;
  do {
    loading = DescribeTransaction(client_, "t").error_code;
  } while (loading == ToWire(ErrorCode::kCoordinatorLoadInProgress));
  EXPECT_EQ(DescribeTransaction(client_, "t").transaction_state, "Ongoing");
  EXPECT_EQ(EndTransaction(client_, "t", producer.producer_id, 0, true).error_code, kNone);
}

}  // namespace
}  // namespace gneiss::server::testing
