// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/transaction_calls.h"

#include <atomic>
#include <chrono>
#include <future>
#include <utility>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "server/testing/fake_metadata.h"
#include "server/testing/fake_node.h"

namespace gneiss::server {
namespace {

using Codes = std::vector<ErrorCode>;
using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

constexpr BrokerId kPeer{2};
constexpr ProducerIdentity kProducer{ProducerId(7), 3};

class TransactionCallsTest : public ::testing::Test {
 protected:
  TransactionCallsTest() { metadata_.AddBroker(kPeer.value(), peer_.port()); }
  ~TransactionCallsTest() override {
    admissions_.Stop();
    markers_.Stop();
  }

  Codes Admit(Admission admission) {
    boost::asio::io_context loop;
    auto codes = boost::asio::co_spawn(
        loop, calls_.AddOrVerifyPartitions(kPeer, "payments", kProducer, partitions_, admission),
        boost::asio::use_future);
    loop.run();
    return codes.get();
  }
  Codes WriteMarkers() {
    std::promise<Codes> promise;
    auto codes = promise.get_future();
    const TransactionMarker marker{.producer_id = kProducer.id,
                                   .producer_epoch = kProducer.epoch,
                                   .committed = true,
                                   .coordinator_epoch = 5,
                                   .transaction_version = 2};
    calls_.WriteMarkers(kPeer, marker, partitions_,
                        [&promise](Codes value) { promise.set_value(std::move(value)); });
    return codes.get();
  }

  // One code for all that is asked.
  static AddPartitionsToTxnResponse AnswerAll(const AddPartitionsToTxnRequest& request,
                                              ErrorCode code) {
    AddPartitionsToTxnResponse response;
    for (const auto& asked : request.transactions) {
      auto& answered = response.results_by_transaction.emplace_back();
      answered.transactional_id = asked.transactional_id;
      for (const auto& topic : asked.topics) {
        auto& of_topic = answered.topic_results.emplace_back();
        of_topic.name = topic.name;
        for (const std::int32_t partition : topic.partitions) {
          of_topic.results_by_partition.push_back({partition, ToWire(code)});
        }
      }
    }
    return response;
  }
  static WriteTxnMarkersResponse AnswerAll(const WriteTxnMarkersRequest& request) {
    WriteTxnMarkersResponse response;
    for (const auto& marker : request.markers) {
      auto& answered = response.markers.emplace_back();
      answered.producer_id = marker.producer_id;
      for (const auto& topic : marker.topics) {
        auto& of_topic = answered.topics.emplace_back();
        of_topic.name = topic.name;
        for (const std::int32_t partition : topic.partition_indexes) {
          of_topic.partitions.push_back({partition, ToWire(ErrorCode::kNone)});
        }
      }
    }
    return response;
  }

  const std::vector<TopicPartition> partitions_{
      {"orders", PartitionId(1)}, {"bills", PartitionId(0)}, {"orders", PartitionId(0)}};
  testing::FakeMetadata metadata_;
  testing::FakeNode peer_;
  PeerCalls admissions_{{.metadata = metadata_, .listener = "PLAINTEXT", .options = {}}};
  PeerCalls markers_{{.metadata = metadata_, .listener = "PLAINTEXT", .options = {}}};
  TransactionCalls calls_{admissions_, markers_, std::chrono::minutes(1)};
};

// The other broker answers topic by topic, and need not keep to our order.
TEST_F(TransactionCallsTest, AnotherCoordinatorSaysWhatBelongsToATransaction) {
  bool verifies = false;
  peer_.On<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(
      [&](const AddPartitionsToTxnRequest& request, std::int16_t version) {
        EXPECT_EQ(version, 5);
        const auto& asked = request.transactions.at(0);
        verifies = asked.verify_only;
        EXPECT_EQ(asked.producer_id, 7);
        EXPECT_EQ(asked.producer_epoch, 3);
        AddPartitionsToTxnResponse response;
        auto& answered = response.results_by_transaction.emplace_back();
        answered.transactional_id = asked.transactional_id;
        for (const auto& topic : asked.topics) {
          auto& of_topic = answered.topic_results.emplace_back();
          of_topic.name = topic.name;
          for (const std::int32_t partition : topic.partitions) {
            const bool is_missing = topic.name == "orders" && partition == 1;
            of_topic.results_by_partition.push_back(
                {partition,
                 ToWire(is_missing ? ErrorCode::kTransactionAbortable : ErrorCode::kNone)});
          }
        }
        return response;
      });
  const Codes expected{ErrorCode::kTransactionAbortable, ErrorCode::kNone, ErrorCode::kNone};
  EXPECT_EQ(Admit(Admission::kVerify), expected);
  EXPECT_TRUE(verifies);
  EXPECT_EQ(Admit(Admission::kAdd), expected);
  EXPECT_FALSE(verifies);
}

// That takes milliseconds, and clients would wait for longer.
TEST_F(TransactionCallsTest, WhileTheTransactionBeforeIsBeingEndedTheCoordinatorIsAskedAgain) {
  std::atomic<int> calls = 0;
  peer_.On<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(
      [&](const AddPartitionsToTxnRequest& request, std::int16_t) {
        const bool is_busy = ++calls % 3 != 0;
        return AnswerAll(request, is_busy ? ErrorCode::kConcurrentTransactions : ErrorCode::kNone);
      });
  EXPECT_EQ(Admit(Admission::kAdd), Codes(3, ErrorCode::kNone));
  EXPECT_EQ(calls, 3);
  EXPECT_EQ(Admit(Admission::kVerify), Codes(3, ErrorCode::kConcurrentTransactions));
  EXPECT_EQ(calls, 4);
}

// Between two brokers that coordinate each other's producers, each admission waited for markers
// that stood behind one.
TEST_F(TransactionCallsTest, MarkersDoNotWaitForAdmissions) {
  std::promise<void> asked, marked;
  std::future<void> marked_first = marked.get_future();
  peer_.On<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(
      [&](const AddPartitionsToTxnRequest& request, std::int16_t) {
        asked.set_value();
        EXPECT_EQ(marked_first.wait_for(std::chrono::seconds(10)), std::future_status::ready);
        return AnswerAll(request, ErrorCode::kNone);
      });
  peer_.On<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
      [&](const WriteTxnMarkersRequest& request, std::int16_t) {
        marked.set_value();
        return AnswerAll(request);
      });
  std::future<Codes> admitted =
      std::async(std::launch::async, [this] { return Admit(Admission::kAdd); });
  asked.get_future().wait();
  EXPECT_EQ(WriteMarkers(), Codes(3, ErrorCode::kNone));
  EXPECT_EQ(admitted.get(), Codes(3, ErrorCode::kNone));
}

TEST_F(TransactionCallsTest, WithoutAnAnswerNobodyCanSay) {
  EXPECT_EQ(Admit(Admission::kVerify), Codes(3, ErrorCode::kCoordinatorNotAvailable));
  EXPECT_EQ(WriteMarkers(), Codes(3, ErrorCode::kNotEnoughReplicas));
}

TEST_F(TransactionCallsTest, MarkersGoToWhoeverLeadsThePartitions) {
  peer_.On<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
      [](const WriteTxnMarkersRequest& request, std::int16_t) {
        const auto& marker = request.markers.at(0);
        EXPECT_EQ(marker.producer_epoch, 3);
        EXPECT_EQ(marker.coordinator_epoch, 5);
        EXPECT_EQ(marker.transaction_version, 2);
        EXPECT_TRUE(marker.transaction_result);
        WriteTxnMarkersResponse response;
        auto& answered = response.markers.emplace_back();
        answered.producer_id = marker.producer_id;
        for (const auto& topic : marker.topics) {
          auto& of_topic = answered.topics.emplace_back();
          of_topic.name = topic.name;
          for (const std::int32_t partition : topic.partition_indexes) {
            const bool has_moved = topic.name == "bills";
            of_topic.partitions.push_back(
                {partition,
                 ToWire(has_moved ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kNone)});
          }
        }
        return response;
      });
  EXPECT_EQ(WriteMarkers(),
            (Codes{ErrorCode::kNone, ErrorCode::kNotLeaderOrFollower, ErrorCode::kNone}));
}

}  // namespace
}  // namespace gneiss::server
