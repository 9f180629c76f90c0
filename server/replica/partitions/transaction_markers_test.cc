// SPDX-License-Identifier: Apache-2.0
// The markers of a whole broker. What the logs make of them is in engine/log/joint_write_test.cc.
#include "server/replica/partitions/transaction_markers.h"

#include <chrono>
#include <future>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "engine/testing/batches.h"
#include "server/base/random_producer_id.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/copied_transactions.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/raw_client.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using engine::testing::AppendAndWait;
using engine::testing::BatchOf;

constexpr engine::testing::From kProducer{.producer_id = 7, .epoch = 1, .transactional = true};

class TransactionMarkersTest : public ::testing::Test {
 protected:
  TransactionMarkersTest() {
    testing::CreateTopic(client_, "orders", 2);
    testing::CreateTopic(client_, "coordinator");
  }

  PartitionPtr Find(const std::string& topic, std::int32_t partition) {
    return broker_.broker().partitions().Find(topic, PartitionId(partition));
  }
  void Append(const std::string& topic, std::int32_t partition,
              const engine::testing::From& from = {}) {
    ASSERT_TRUE(AppendAndWait(*Find(topic, partition)->log, BatchOf({"a"}, from)).has_value());
  }
  engine::LogOffsets OffsetsOf(const std::string& topic, std::int32_t partition) {
    return Find(topic, partition)->log->offsets();
  }

  std::vector<ErrorCode> Write(const TransactionMarker& marker,
                               std::vector<TopicPartition> partitions, bool completion = true,
                               TransactionMarkers* markers = nullptr) {
    if (markers == nullptr) markers = &broker_.broker().transaction_markers();
    std::optional<CoordinatorAppend> last;
    if (completion) last = {Find("coordinator", 0), BatchOf({"complete"})};
    boost::asio::io_context loop;
    auto codes = boost::asio::co_spawn(
        loop, markers->WriteMarkers(marker, std::move(partitions), std::move(last)),
        boost::asio::use_future);
    loop.run();
    return codes.get();
  }

  static constexpr TransactionMarker kCommit{
      .producer_id = ProducerId(7), .producer_epoch = 1, .committed = true};
  const TopicPartition orders0_{"orders", PartitionId(0)};
  const TopicPartition orders1_{"orders", PartitionId(1)};
  testing::InProcessBroker broker_{{.properties = {}, .stores_min = 1}};  // for joint writes
  testing::RawClient client_ = broker_.Connect();
};

TEST_F(TransactionMarkersTest, ATransactionEndsInAllItsPartitionsTogetherWithItsCompletion) {
  Append("coordinator", 0);
  for (const int partition : {0, 1}) Append("orders", partition, kProducer);
  EXPECT_EQ(OffsetsOf("orders", 1).last_stable, Offset(0));
  EXPECT_EQ(Write(kCommit, {orders0_, orders1_}), std::vector(3, ErrorCode::kNone));
  for (const int partition : {0, 1}) {
    EXPECT_EQ(OffsetsOf("orders", partition).last_stable, Offset(2));
  }
  EXPECT_EQ(OffsetsOf("coordinator", 0).log_end, Offset(2));
}

TEST_F(TransactionMarkersTest, AFormerCopyAbortsOnlyUpstreamsTransactions) {
  const auto in_mode = [this](UpstreamMode mode) {
    Partition partition = *Find("orders", 0);
    auto config = std::make_shared<TopicConfig>(*partition.config);
    config->link = {mode, UpstreamSource()};
    partition.config = config;
    return partition;
  };
  const auto aborted = [this] {
    Append("orders", 0);  // completes after the markers
    return Find("orders", 0)->log->AbortedTransactions(Offset(0), Offset(2)).size();
  };
  Append("orders", 0, kProducer);
  Append("orders", 0,
         {.producer_id = kRandomProducerIdMin.value(), .epoch = 0, .transactional = true});
  const Partition mirror = in_mode(UpstreamMode::kMirror);
  AbortCopiedTransactions(mirror, nullptr);
  EXPECT_EQ(aborted(), 0U);
  AbortCopiedTransactions(in_mode(UpstreamMode::kNone), nullptr);  // a start or an election
  EXPECT_EQ(aborted(), 1U);
  EXPECT_EQ(OffsetsOf("orders", 0).last_stable, Offset(1));
  AbortCopiedTransactions(in_mode(UpstreamMode::kNone), &mirror);
  EXPECT_EQ(aborted(), 2U);
}

// Those cannot join a write: their column families come to be by it.
TEST_F(TransactionMarkersTest, PartitionsWithoutRecordsGetTheirMarkersAsWell) {
  EXPECT_EQ(Write(kCommit, {orders0_, orders1_}), std::vector(3, ErrorCode::kNone));
  EXPECT_EQ(OffsetsOf("orders", 1).log_end, Offset(1));
  EXPECT_EQ(OffsetsOf("coordinator", 0).log_end, Offset(1));
}

TEST_F(TransactionMarkersTest, ACompletionWithoutPartitionsIsWritten) {
  EXPECT_EQ(Write(kCommit, {}), std::vector{ErrorCode::kNone});
  EXPECT_EQ(OffsetsOf("coordinator", 0).log_end, Offset(1));
}

TEST_F(TransactionMarkersTest, WithoutAllMarkersThereIsNoCompletion) {
  Append("coordinator", 0);
  Append("orders", 0, kProducer);
  const TopicPartition unknown{"unknown", PartitionId(0)};
  EXPECT_EQ(Write(kCommit, {orders0_, unknown}),
            (std::vector{ErrorCode::kNotEnoughReplicas, ErrorCode::kUnknownTopicOrPartition,
                         ErrorCode::kNotEnoughReplicas}));
  EXPECT_EQ(OffsetsOf("orders", 0).last_stable, Offset(0));
  EXPECT_EQ(OffsetsOf("coordinator", 0).log_end, Offset(1));
}

TEST_F(TransactionMarkersTest, AnOldMarkerIsRefusedAndTheOthersWait) {
  Append("coordinator", 0);
  Append("orders", 0, kProducer);
  engine::testing::From newer = kProducer;
  newer.epoch = 2;
  Append("orders", 1, newer);
  EXPECT_EQ(Write(kCommit, {orders0_, orders1_}),
            (std::vector{ErrorCode::kNotEnoughReplicas, ErrorCode::kInvalidProducerEpoch,
                         ErrorCode::kNotEnoughReplicas}));
  EXPECT_EQ(Write(kCommit, {orders0_}), std::vector(2, ErrorCode::kNone));
  EXPECT_EQ(OffsetsOf("orders", 0).last_stable, Offset(2));
  EXPECT_EQ(OffsetsOf("orders", 1).last_stable, Offset(0));
}

TEST_F(TransactionMarkersTest, WhatFailsForWantOfMemoryIsToBeTriedAgain) {
  bool fails = true;
  TransactionMarkers markers({.metadata = broker_.broker().metadata(),
                              .partitions = broker_.broker().partitions(),
                              .clock = Clock::System(),
                              .self = BrokerId(1),
                              .lacks_replicas = [&fails](const Partition&) -> bool {
                                if (std::exchange(fails, false)) throw std::bad_alloc();
                                return false;
                              }},
                             [](PartitionId, const TransactionMarker&) {});
  EXPECT_EQ(Write(kCommit, {orders0_}, true, &markers),
            std::vector(2, ErrorCode::kNotEnoughReplicas));
  EXPECT_EQ(Write(kCommit, {orders0_}, true, &markers), std::vector(2, ErrorCode::kNone));
}

// A broker of a cluster, where "bills" is led by broker 2.
TEST_F(TransactionMarkersTest, PartitionsOfOtherBrokersAreEndedThere) {
  testing::FakeMetadata metadata;
  metadata.AddTopic("bills", {2, 2});
  ErrorCode answer = ErrorCode::kNotLeaderOrFollower;
  std::vector<TopicPartition> told;
  TransactionMarkers markers({.metadata = metadata,
                              .partitions = broker_.broker().partitions(),
                              .clock = Clock::System(),
                              .self = BrokerId(1),
                              .elsewhere =
                                  [&](BrokerId leader, const TransactionMarker&,
                                      const std::vector<TopicPartition>& led, auto done) {
                                    EXPECT_EQ(leader, BrokerId(2));
                                    told = led;
                                    done(std::vector(led.size(), answer));
                                  }},
                             [](PartitionId, const TransactionMarker&) {});
  const TopicPartition bills0{"bills", PartitionId(0)}, bills1{"bills", PartitionId(1)};
  Append("coordinator", 0);
  Append("orders", 0, kProducer);

  EXPECT_EQ(
      Write(kCommit, {bills1, orders0_, bills0}, true, &markers),
      (std::vector{answer, ErrorCode::kNotEnoughReplicas, answer, ErrorCode::kNotEnoughReplicas}));
  EXPECT_EQ(told, (std::vector{bills1, bills0}));
  EXPECT_EQ(OffsetsOf("coordinator", 0).log_end, Offset(1));
  answer = ErrorCode::kNone;
  EXPECT_EQ(Write(kCommit, {bills1, orders0_, bills0}, true, &markers),
            std::vector(4, ErrorCode::kNone));
  EXPECT_EQ(OffsetsOf("orders", 0).last_stable, Offset(2));

  // Another coordinator has asked: it is to find the leader itself.
  told.clear();
  EXPECT_EQ(Write(kCommit, {bills0}, false, &markers),
            std::vector{ErrorCode::kNotLeaderOrFollower});
  EXPECT_TRUE(told.empty());
}

TEST_F(TransactionMarkersTest, APartitionWithTooFewReplicasHoldsUpNoOthers) {
  TransactionMarkers markers(
      {.metadata = broker_.broker().metadata(),
       .partitions = broker_.broker().partitions(),
       .clock = Clock::System(),
       .self = BrokerId(1),
       .lacks_replicas = [this](const Partition& partition) { return partition.tp == orders1_; }},
      [](PartitionId, const TransactionMarker&) {});
  for (const int partition : {0, 1}) Append("orders", partition, kProducer);
  EXPECT_EQ(Write(kCommit, {orders0_, orders1_}, false, &markers),
            (std::vector{ErrorCode::kNone, ErrorCode::kNotEnoughReplicas}));
  EXPECT_EQ(OffsetsOf("orders", 0).last_stable, Offset(2));
  EXPECT_EQ(OffsetsOf("orders", 1).log_end, Offset(1));
}

// Coordinators tell a broker of many ends in one call.
TEST_F(TransactionMarkersTest, AnEndThatWaitsForReplicasHoldsUpNoOthers) {
  Append("orders", 0, kProducer);
  Append("orders", 1, {.producer_id = 8, .transactional = true});
  const PartitionPtr slow = Find("orders", 0);
  ASSERT_TRUE(slow->log->BecomeLeader(slow->leader_epoch, engine::Replication::kReplicated));
  ASSERT_TRUE(slow->log->HoldAt(slow->leader_epoch, Offset(1)));
  std::promise<void> written;
  const auto watch =
      Find("orders", 1)->log->WatchHighWatermark(Offset(1), [&written] { written.set_value(); });
  EXPECT_NE(watch, 0U);

  const TransactionMarker other{
      .producer_id = ProducerId(8), .producer_epoch = 0, .committed = true};
  std::vector<MarkerOrder> orders{{kCommit, {orders0_}}, {other, {orders1_}}};
  boost::asio::io_context loop;
  auto codes = boost::asio::co_spawn(
      loop, broker_.broker().transaction_markers().WriteOrders(std::move(orders)),
      boost::asio::use_future);
  loop.poll();
  EXPECT_EQ(written.get_future().wait_for(std::chrono::seconds(10)), std::future_status::ready);
  EXPECT_EQ(OffsetsOf("orders", 0).high_watermark, Offset(1));
  slow->log->ReplicatedTo(slow->leader_epoch, Offset(2));
  loop.run();
  EXPECT_EQ(codes.get(), std::vector(2, std::vector{ErrorCode::kNone}));
}

// Until the wait ends, the coordinator cannot retry partitions that have a new leader.
TEST_F(TransactionMarkersTest, TheWaitForAMarkerEndsWithItsTimeoutOrWhenTheIsrIsTooSmall) {
  const PartitionPtr slow = Find("orders", 0);
  ASSERT_TRUE(slow->log->BecomeLeader(slow->leader_epoch, engine::Replication::kReplicated));
  ASSERT_TRUE(slow->log->HoldAt(slow->leader_epoch, Offset(0)));
  for (const bool isr_shrinks : {false, true}) {
    int checks = 0;  // the first one comes before the append
    TransactionMarkers markers(
        {.metadata = broker_.broker().metadata(),
         .partitions = broker_.broker().partitions(),
         .clock = Clock::System(),
         .self = BrokerId(1),
         .lacks_replicas = [&](const Partition&) { return ++checks > 1 && isr_shrinks; },
         .replica_timeout = std::chrono::hours(isr_shrinks ? 1 : 0)},
        [](PartitionId, const TransactionMarker&) {});
    EXPECT_EQ(Write(kCommit, {orders0_}, true, &markers),
              (std::vector{ErrorCode::kRequestTimedOut, ErrorCode::kNotEnoughReplicas}));
    checks = 0;
    boost::asio::io_context loop;
    auto codes = boost::asio::co_spawn(loop, markers.WriteOrders({{kCommit, {orders0_}}}),
                                       boost::asio::use_future);
    loop.run();
    EXPECT_EQ(codes.get().at(0), std::vector{ErrorCode::kRequestTimedOut});
  }
}

TEST_F(TransactionMarkersTest, MarkersAloneNeedNoCompletion) {
  Append("orders", 0, kProducer);
  EXPECT_EQ(Write(kCommit, {orders0_}, false), std::vector{ErrorCode::kNone});
  EXPECT_EQ(OffsetsOf("orders", 0).last_stable, Offset(2));
}

}  // namespace
}  // namespace gneiss::server
