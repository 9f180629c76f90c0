// SPDX-License-Identifier: Apache-2.0
// Two brokers: the fixture's own is the upstream of `edge_`.
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_offsets.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/data_test.h"
#include "server/testing/fake_node.h"
#include "server/testing/gate.h"
#include "server/testing/group_calls.h"
#include "server/testing/transaction_calls.h"
#include "server/upstream/proxy/produce_sender.h"

namespace gneiss::server {
namespace {

using engine::testing::ComesTrue;
using protocol::ErrorCode;
using testing::MakeBatch;

class ProxyTest : public testing::DataTest {
 protected:
  ProxyTest() { CreateTopic("t", 1, {{"retention.ms", "-1"}}); }

  // From here on `client_` is a client of the edge.
  void StartEdge(ConfigMap properties = {}) {
    properties["upstream.bootstrap.servers"] = "127.0.0.1:" + std::to_string(broker_.port());
    edge_.emplace(testing::InProcessOptions{.properties = std::move(properties)});
    ASSERT_TRUE(ComesTrue([this] { return Copy() != nullptr; }));
    client_ = edge_->Connect();
  }
  void StartMirror() { StartEdge({{"upstream.mirror.topics", "t"}}); }
  PartitionPtr Copy() { return edge_->broker().partitions().Find("t", PartitionId(0)); }
  std::int64_t LocalEnd() { return Copy()->log->offsets().high_watermark.value(); }
  // Upstream's records no longer reach the mirror.
  void BlockCopying() { Copy()->log->SetConfig({.retention_ms = -1}); }

  void SetMode(const std::string& mode) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({2, "t", {{kUpstreamModeConfig, 0, mode}}});
    edge_->Connect().Call<decltype(request), protocol::IncrementalAlterConfigsResponse>(request, 1);
    ASSERT_TRUE(ComesTrue([this] { return Copy()->config->link.mode == UpstreamMode::kNone; }));
  }
  static std::string Sequenced(std::int32_t sequence) {
    return MakeBatch({"v"},
                     {.producer_id = 1'000'000, .producer_epoch = 0, .base_sequence = sequence});
  }
  ErrorCode ErrorOf(const std::string& batch) {
    return protocol::ErrorCodeFromWire(Produce("t", batch).error_code);
  }
  Answer NextResponse() {
    return client_.Receive<protocol::ProduceResponse>(9).responses.at(0).partition_responses.at(0);
  }
  protocol::ListOffsetsResponse::ListOffsetsPartitionResponse Latest() {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    request.topics.push_back({"t", {{.timestamp = -1}}});
    return client_.Call<decltype(request), protocol::ListOffsetsResponse>(request, 7)
        .topics.at(0)
        .partitions.at(0);
  }
  void OpenGroups() {
    testing::FindGroup(client_);
    testing::WaitForGroups(client_, {"g", "ahead"});
  }

  std::optional<testing::InProcessBroker> edge_;
};

TEST_F(ProxyTest, PipelinedWritesGetUpstreamsOffsetsAndStayIdempotent) {
  Append("t", {"direct"});
  StartEdge();
  for (int i = 0; i < 100; ++i) client_.Send(ProduceRequestFor("t", 0, Sequenced(i)), 9);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(NextResponse().base_offset, i + 1);
  EXPECT_EQ(Produce("t", Sequenced(98)).base_offset, 99);
  EXPECT_EQ(ErrorOf(Sequenced(200)), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(LocalEnd(), 0);
  EXPECT_EQ(Latest().offset, 101);
  EXPECT_EQ(Latest().leader_epoch, -1);
}

TEST_F(ProxyTest, AMirrorHasWhatItAcknowledgesAndKnowsRetriesAfterAPromotion) {
  StartMirror();
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(Produce("t", Sequenced(i)).base_offset, i);
    EXPECT_EQ(LocalEnd(), i + 1);
  }
  EXPECT_EQ(Produce("t", Sequenced(18)).base_offset, 18);
  SetMode("promote");
  EXPECT_EQ(Produce("t", Sequenced(19)).base_offset, 19);
  EXPECT_EQ(Produce("t", Sequenced(20)).base_offset, 20);
}

TEST_F(ProxyTest, AWriteThatOnlyUpstreamHasIsRetriedInOrderAfterAPromotion) {
  StartMirror();
  BlockCopying();
  client_.Send(ProduceRequestFor("t", 0, Sequenced(0)), 9);
  const PartitionPtr source = broker_.broker().partitions().Find("t", PartitionId(0));
  ASSERT_TRUE(ComesTrue([&] { return source->log->offsets().high_watermark == Offset(1); }));
  SetMode("none");
  EXPECT_EQ(NextResponse().error_code, ToWire(ErrorCode::kRequestTimedOut));
  EXPECT_EQ(ErrorOf(Sequenced(1)), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(Produce("t", Sequenced(0)).base_offset, 0);
  EXPECT_EQ(Produce("t", Sequenced(1)).base_offset, 1);
}

TEST_F(ProxyTest, WithoutUpstreamWritesAreRetriableAndReadsGoOn) {
  StartMirror();
  Append("t", {"a"});
  EXPECT_EQ(Fetch("t", 2).error_code, ToWire(ErrorCode::kOffsetOutOfRange));
  broker_.Stop();
  EXPECT_EQ(ErrorOf(Sequenced(0)), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(Latest().offset, 1);
  EXPECT_FALSE(Fetch("t", 0).records->empty());
  EXPECT_EQ(Fetch("t", 2).error_code, 0);
}

TEST_F(ProxyTest, AFetchAheadOfTheCopyIsNeitherOutOfRangeNorAtTheEnd) {
  Append("t", {"a", "b", "c"});
  StartEdge();
  EXPECT_GT(Fetch("t", 0).high_watermark, 0);
  EXPECT_EQ(Fetch("t", 3).error_code, 0);
  EXPECT_TRUE(ComesTrue([this] { return LocalEnd() == 3; }));
}

TEST_F(ProxyTest, AClientLearnsWhetherUpstreamMayHaveItsBatch) {
  using enum ErrorCode;
  StartEdge();
  testing::FakeNode node;
  node.On<protocol::MetadataRequest, protocol::MetadataResponse>([&](const auto&, std::int16_t) {
    return protocol::MetadataResponse{.brokers = {{1, "127.0.0.1", node.port(), {}}},
                                      .cluster_id = broker_.broker().cluster_id(),
                                      .topics = {}};
  });
  UpstreamClient upstream({.bootstrap_servers = {node.address()}}, "edge");
  SequenceGate gate;
  std::atomic<std::size_t> queued_bytes = 0;
  ProduceSender sender(upstream, kAnyUpstreamBroker, queued_bytes, [] { return false; });
  const auto error_after = [&](const std::optional<PassedResult>& result) {
    node.On<protocol::ProduceRequest, protocol::ProduceResponse>(
        [result](const auto&, std::int16_t) -> std::optional<protocol::ProduceResponse> {
          if (!result) return std::nullopt;
          return protocol::ProduceResponse{.responses = {{"t", {}, {*result}}},
                                           .node_endpoints = {}};
        });
    const testing::Gate done;
    const SharedBytes batch = SharedBytes::Own(MakeBatch({"v"}));
    const auto write = std::make_shared<PassedWrite>(
        PassedBatch{Copy(), records::BatchHeader::Parse(batch.view()).value()}, batch, gate,
        std::nullopt, [done] { done.Open(); });
    sender.Enqueue(write);
    done.Await();
    return ErrorCode{write->Poll(edge_->broker().partitions()).value().error_code};
  };
  const auto result_of = [](ErrorCode error, std::int64_t offset = 0, std::int32_t partition = 0) {
    PassedResult result;
    result.index = partition;
    result.error_code = ToWire(error);
    result.base_offset = offset;
    return result;
  };
  EXPECT_EQ(error_after(result_of(kNone)), kNone);
  EXPECT_EQ(error_after(result_of(kMessageTooLarge)), kMessageTooLarge);
  EXPECT_EQ(error_after(result_of(kLeaderNotAvailable)), kNotEnoughReplicas);
  EXPECT_EQ(error_after(result_of(kNotLeaderOrFollower)), kRequestTimedOut);
  EXPECT_EQ(error_after(result_of(kNone, /*offset=*/-1)), kRequestTimedOut);
  EXPECT_EQ(error_after(result_of(kNone, 0, /*partition=*/1)), kRequestTimedOut);
  EXPECT_EQ(error_after(std::nullopt), kRequestTimedOut);
}

TEST_F(ProxyTest, APromotionHoldsWritesUntilThoseInFlightAreCopied) {
  StartMirror();
  PromotionGate gate;
  const TimePoint now = Clock::System().Now();
  const TimePoint until = now + std::chrono::seconds(1);
  auto pass = gate.Enter(*Copy(), now);
  EXPECT_FALSE(gate.Hold(*Copy(), until));
  EXPECT_EQ(gate.Enter(*Copy(), now), nullptr);
  pass->OnStored(Offset(1));
  pass.reset();
  EXPECT_FALSE(gate.Hold(*Copy(), until));
  Append("t", {"a"});
  EXPECT_TRUE(gate.Hold(*Copy(), until));
  EXPECT_NE(gate.Enter(*Copy(), until), nullptr);
}

TEST_F(ProxyTest, ReadOnlyRejectsWrites) {
  StartEdge({{"upstream.read.only", "true"}});
  EXPECT_EQ(ErrorOf(Sequenced(0)), ErrorCode::kPolicyViolation);
}

TEST_F(ProxyTest, WritesOfUpstreamsOwnLinkAreRejected) {
  StartEdge();
  client_.set_client_id("gneiss-upstream-" + broker_.broker().cluster_id());
  EXPECT_EQ(ErrorOf(Sequenced(0)), ErrorCode::kPolicyViolation);
}

TEST_F(ProxyTest, ATransactionLeavesNeitherRecordsNorAMarkerInACopy) {
  StartEdge();
  testing::FindTransactions(client_, "x");
  protocol::InitProducerIdResponse producer;
  ASSERT_TRUE(ComesTrue([&] {
    producer = testing::InitTransactions(client_, "x");
    return producer.error_code == 0;
  }));
  ASSERT_EQ(testing::AddToTransaction(client_, "x", producer, "t"), 0);
  auto request = ProduceRequestFor("t", 0,
                                   MakeBatch({"v"}, {.producer_id = producer.producer_id,
                                                     .producer_epoch = producer.producer_epoch,
                                                     .base_sequence = 0,
                                                     .transactional = true}));
  request.transactional_id = "x";
  client_.Send(request, 9);
  EXPECT_EQ(NextResponse().error_code, ToWire(ErrorCode::kInvalidRecord));
  EXPECT_EQ(
      testing::EndTransaction(client_, "x", producer.producer_id, producer.producer_epoch, false, 3)
          .error_code,
      0);
  testing::WaitForEnd(client_, "x");
  EXPECT_EQ(LocalEnd(), 0);
}

TEST_F(ProxyTest, AGroupHasUpstreamsPositionUntilItCommitsHere) {
  OpenGroups();
  ASSERT_EQ(testing::Commit(client_, "g", "t", 0, 7), 0);
  StartEdge();
  OpenGroups();
  EXPECT_EQ(testing::Committed(client_, "g", "t", 0), 7);
  ASSERT_EQ(testing::Commit(client_, "g", "t", 0, 3), 0);
  EXPECT_EQ(testing::Committed(client_, "g", "t", 0), 3);
}

TEST_F(ProxyTest, APromotionStoresPositionsUpToTheLocalEnd) {
  Append("t", {"a", "b", "c"});
  OpenGroups();
  ASSERT_EQ(testing::Commit(client_, "g", "t", 0, 2), 0);
  ASSERT_EQ(testing::Commit(client_, "ahead", "t", 0, 9), 0);
  StartMirror();
  SetMode("promote");
  EXPECT_EQ(testing::Committed(client_, "g", "t", 0), 2);
  EXPECT_EQ(testing::Committed(client_, "ahead", "t", 0), 3);
}

}  // namespace
}  // namespace gneiss::server
