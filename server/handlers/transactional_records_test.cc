// SPDX-License-Identifier: Apache-2.0
// Records of transactions from Produce to a read_committed Fetch, by both client protocols. The
// coordinator's own rules are tested in server/coordinator/transaction/.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "protocol/messages/list_offsets.h"
#include "server/testing/data_test.h"
#include "server/testing/transaction_calls.h"

namespace gneiss::server::testing {
namespace {

constexpr std::int16_t kVerified = 11;  // the last Produce that needs AddPartitionsToTxn
constexpr std::int16_t kImplicit = 12;

class TransactionalRecordsTest : public DataTest {
 protected:
  // Markers are one write only within a store.
  TransactionalRecordsTest() : DataTest({.properties = {}, .stores_min = 1}) {
    CreateTopic("t", 3);
    FindTransactions(client_, "tx");
    producer_ = InitTransactions(client_, "tx");
    EXPECT_EQ(producer_.error_code, 0);
  }

  std::string Batch(std::int32_t sequence) const {
    return MakeBatch({"a"}, {.producer_id = producer_.producer_id,
                             .producer_epoch = producer_.producer_epoch,
                             .base_sequence = sequence,
                             .transactional = true});
  }
  Answer Send(std::int32_t sequence, std::int16_t version, int partition = 0) {
    auto request = ProduceRequestFor("t", partition, Batch(sequence));
    request.transactional_id = "tx";
    return Call(request, version).responses.at(0).partition_responses.at(0);
  }
  void End(bool committed, std::int16_t version) {
    const auto ended = EndTransaction(client_, "tx", producer_.producer_id,
                                      producer_.producer_epoch, committed, version);
    ASSERT_EQ(ended.error_code, 0);
    if (version >= 5) {
      producer_.producer_id = ended.producer_id;
      producer_.producer_epoch = ended.producer_epoch;
    }
    WaitForEnd(client_, "tx");
  }
  Fetched FetchCommitted(std::int64_t offset, int partition = 0) {
    auto request = FetchRequestFor("t", partition, offset);
    request.isolation_level = 1;
    return Call(request).responses.at(0).partitions.at(0);
  }
  std::int64_t LatestCommitted(int partition = 0) {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = 1;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.push_back({.partition_index = partition, .timestamp = -1});
    return client_.Call<protocol::ListOffsetsRequest, protocol::ListOffsetsResponse>(request, 7)
        .topics.at(0)
        .partitions.at(0)
        .offset;
  }

  protocol::InitProducerIdResponse producer_;
};

TEST_F(TransactionalRecordsTest, CommittedRecordsShowAtTheEndOfTheTransaction) {
  EXPECT_EQ(Send(0, kImplicit).error_code, 0);
  EXPECT_EQ(Send(1, kImplicit).base_offset, 1);
  EXPECT_EQ(LatestCommitted(), 0);
  const Fetched open = FetchCommitted(0);
  EXPECT_EQ(open.high_watermark, 2);
  EXPECT_EQ(open.last_stable_offset, 0);
  EXPECT_TRUE(!open.records || open.records->empty());
  End(true, 5);
  EXPECT_EQ(LatestCommitted(), 3);
  const Fetched committed = FetchCommitted(0);
  EXPECT_EQ(committed.last_stable_offset, 3);
  EXPECT_TRUE(committed.aborted_transactions->empty());
  EXPECT_FALSE(committed.records->empty());
}

TEST_F(TransactionalRecordsTest, AbortedRecordsAreNamedToWhoReadsCommitted) {
  EXPECT_EQ(Send(0, kImplicit).error_code, 0);
  const std::int64_t id = producer_.producer_id;
  End(false, 5);
  const Fetched aborted = FetchCommitted(0);
  ASSERT_EQ(aborted.aborted_transactions->size(), 1u);
  EXPECT_EQ(aborted.aborted_transactions->at(0).producer_id, id);
  EXPECT_EQ(aborted.aborted_transactions->at(0).first_offset, 0);
}

TEST_F(TransactionalRecordsTest, EachTransactionOfTheNewProtocolCountsFromZero) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(Send(1, kImplicit).error_code, ToWire(ErrorCode::kOutOfOrderSequenceNumber));
    EXPECT_EQ(Send(0, kImplicit).error_code, 0);
    End(true, 5);
  }
  EXPECT_EQ(LatestCommitted(), 6);
}

TEST_F(TransactionalRecordsTest, OldClientsAddThePartitionFirst) {
  const Answer refused = Send(0, kVerified);
  EXPECT_EQ(refused.error_code, ToWire(ErrorCode::kTransactionAbortable));
  EXPECT_EQ(refused.log_start_offset, -1);
  EXPECT_EQ(Send(0, kVerified - 1).error_code, ToWire(ErrorCode::kInvalidTxnState));
  ASSERT_EQ(AddToTransaction(client_, "tx", producer_, "t"), 0);
  EXPECT_EQ(Send(0, kVerified).error_code, 0);
  EXPECT_EQ(Send(1, kVerified).error_code, 0);
  End(true, 4);
  EXPECT_EQ(LatestCommitted(), 3);
  // The sequence goes on from transaction to transaction.
  ASSERT_EQ(AddToTransaction(client_, "tx", producer_, "t"), 0);
  EXPECT_EQ(Send(2, kVerified).error_code, 0);
  End(false, 4);
  EXPECT_EQ(LatestCommitted(), 5);
}

// So a client that is wrong in both hears what it can mend.
TEST_F(TransactionalRecordsTest, TheTransactionIsLookedAtBeforeTheRecords) {
  auto request = ProduceRequestFor("t", 0, Batch(-1));
  request.transactional_id = "tx";
  const auto code = [&] {
    return Call(request, kVerified).responses.at(0).partition_responses.at(0).error_code;
  };
  EXPECT_EQ(code(), ToWire(ErrorCode::kTransactionAbortable));
  ASSERT_EQ(AddToTransaction(client_, "tx", producer_, "t"), 0);
  EXPECT_EQ(code(), ToWire(ErrorCode::kInvalidRecord));
}

TEST_F(TransactionalRecordsTest, AFencedProducerWritesNoMore) {
  EXPECT_EQ(Send(0, kImplicit).error_code, 0);
  protocol::InitProducerIdResponse next;
  do {  // the open transaction is aborted first
    next = InitTransactions(client_, "tx");
  } while (next.error_code == ToWire(ErrorCode::kConcurrentTransactions));
  ASSERT_EQ(next.error_code, 0);
  EXPECT_EQ(Send(1, kImplicit).error_code, ToWire(ErrorCode::kInvalidProducerEpoch));
  EXPECT_EQ(Send(0, kImplicit, 1).error_code, ToWire(ErrorCode::kInvalidProducerEpoch));
  producer_ = next;
  EXPECT_EQ(Send(0, kImplicit).error_code, 0);
}

TEST_F(TransactionalRecordsTest, ABatchOutsideOfItsProducersOpenTransactionIsRefused) {
  EXPECT_EQ(Send(0, kImplicit).error_code, 0);
  const std::string plain = MakeBatch({"b"}, {.producer_id = producer_.producer_id,
                                              .producer_epoch = producer_.producer_epoch,
                                              .base_sequence = 1});
  EXPECT_EQ(Produce("t", plain).error_code, ToWire(ErrorCode::kInvalidTxnState));
}

TEST_F(TransactionalRecordsTest, ATransactionHasOneProducer) {
  auto request = ProduceRequestFor("t", 0, Batch(0));
  request.transactional_id = "tx";
  const std::string other = MakeBatch({"b"}, {.producer_id = producer_.producer_id + 1,
                                              .producer_epoch = 0,
                                              .base_sequence = 0,
                                              .transactional = true});
  request.topic_data[0].partition_data.push_back({1, wire::Records(SharedBytes::CopyOf(other))});
  for (const Answer& answer : Call(request, kImplicit).responses.at(0).partition_responses) {
    EXPECT_EQ(answer.error_code, ToWire(ErrorCode::kInvalidProducerIdMapping));
  }
}

// The answer of one Fetch has the ends of a transaction in all partitions, or in none.
TEST_F(TransactionalRecordsTest, AFetchOfSeveralPartitionsNeverHasHalfOfATransaction) {
  for (int partition = 0; partition < 3; ++partition) {
    EXPECT_EQ(Send(0, kImplicit, partition).error_code, 0);
  }
  End(true, 5);
  RawClient reader = broker_.Connect();
  auto request = FetchRequestFor("t", 0, 0);
  request.isolation_level = 1;
  request.min_bytes = 0;
  for (const std::int32_t partition : {1, 2}) {
    auto& entry = request.topics[0].partitions.emplace_back();
    entry.partition = partition;
    entry.partition_max_bytes = 1 << 20;
  }
  for (std::int64_t turn = 0; turn < 20; ++turn) {
    for (int partition = 0; partition < 3; ++partition) {
      ASSERT_EQ(Send(0, kImplicit, partition).error_code, 0);
    }
    ASSERT_EQ(EndTransaction(client_, "tx", producer_.producer_id, producer_.producer_epoch, true)
                  .error_code,
              0);
    ++producer_.producer_epoch;
    std::int64_t stable = 0;
    while (stable < 4 + 2 * turn) {
      const auto response =
          reader.Call<protocol::FetchRequest, protocol::FetchResponse>(request, 11);
      const auto& partitions = response.responses.at(0).partitions;
      stable = partitions.at(0).last_stable_offset;
      ASSERT_EQ(partitions.at(1).last_stable_offset, stable);
      ASSERT_EQ(partitions.at(2).last_stable_offset, stable);
    }
  }
}

}  // namespace
}  // namespace gneiss::server::testing
