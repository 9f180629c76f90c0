// SPDX-License-Identifier: Apache-2.0
// Two brokers: the fixture's own is the upstream of `edge_`.
#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/offset_commit.h"
#include "server/net/dispatch/broker.h"
#include "server/testing/data_test.h"
#include "server/testing/forward_models.h"
#include "server/testing/topic_calls.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

using engine::testing::ComesTrue;
using testing::Values;

class ForwarderTest : public testing::DataTest {
 protected:
  ForwarderTest() {
    auto client = edge_.Connect();
    testing::CreateTopic(client, "t", 3);
  }

  void Write(int partition, const Values& values) {
    const auto response = edge_.Connect().Call<protocol::ProduceRequest, protocol::ProduceResponse>(
        ProduceRequestFor("t", partition, testing::MakeBatch(values)), 9);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
  }
  Values AwaitUpstream(int partition, int count) {
    if (!ComesTrue([&] { return Fetch("t", 0, partition).high_watermark >= count; })) return {};
    const SharedBytes bytes = Fetch("t", 0, partition).records->Contiguous();
    records::BatchScanner scanner(bytes.view());
    Values values;
    while (const auto batch = scanner.Next().value())
      std::ranges::move(testing::ValuesInBatch(batch->bytes()), std::back_inserter(values));
    return values;
  }
  bool ResetCursor(std::int64_t offset) {
    protocol::OffsetCommitRequest request;
    request.group_id = "gneiss.upstream";
    request.topics.emplace_back().name = "t";
    request.topics[0].partitions.emplace_back().committed_offset = offset;
    return edge_.Connect()
               .Call<protocol::OffsetCommitRequest, protocol::OffsetCommitResponse>(request, 8)
               .topics.at(0)
               .partitions.at(0)
               .error_code == 0;
  }
  UpstreamMetrics::Topic Metrics() {
    return edge_.broker().upstream()->client().metrics().Topics(Clock::System().Now())["t"];
  }

  testing::InProcessBroker edge_{
      {.properties = {{"upstream.bootstrap.servers", "127.0.0.1:" + std::to_string(broker_.port())},
                      {"upstream.forward.topics", "t"}}}};
};

TEST_F(ForwarderTest, CreatesTheTopicAndContinuesAfterARestart) {
  Write(2, {"a", "b"});
  EXPECT_EQ(AwaitUpstream(2, 2), (Values{"a", "b"}));
  edge_.Restart();
  Write(2, {"c"});
  EXPECT_EQ(AwaitUpstream(2, 3), (Values{"a", "b", "c"}));
  EXPECT_TRUE(ComesTrue([&] { return Metrics().lag_records == 0; }));
  EXPECT_EQ(Metrics().doubtful_records, 0);
}

TEST_F(ForwarderTest, PartitionsShareAnUpstreamPartition) {
  CreateTopic("t", 1);
  for (int i = 0; i < 3; ++i) Write(i, {std::to_string(i)});
  EXPECT_TRUE(std::ranges::is_permutation(AwaitUpstream(0, 3), Values{"0", "1", "2"}));
}

TEST_F(ForwarderTest, ARefusedRecordStopsOnlyItsPartitionUntilItIsSkipped) {
  CreateTopic("t", 3, {{"max.message.bytes", "500"}});
  Write(0, {"a", "b", std::string(1000, 'x'), "c"});
  ASSERT_TRUE(ComesTrue([&] { return Metrics().stopped_partitions.contains("record_too_large"); }));
  Write(1, {"other"});
  EXPECT_EQ(AwaitUpstream(1, 1), Values{"other"});
  ASSERT_TRUE(ComesTrue([&] { return ResetCursor(3); }));
  edge_.Restart();  // instead of waiting for the retry
  EXPECT_EQ(AwaitUpstream(0, 3), (Values{"a", "b", "c"}));
  EXPECT_TRUE(ComesTrue([&] { return Metrics().dropped_records == 1; }));
  EXPECT_EQ(Metrics().doubtful_records, 0);
}

TEST_F(ForwarderTest, ABacklogCountsAsDroppedWhenItsTopicIsDeletedOrUnlinked) {
  broker_.Stop();
  auto client = edge_.Connect();
  Write(0, {"a", "b"});
  ASSERT_TRUE(ComesTrue([&] { return Metrics().lag_records == 2; }));
  protocol::DeleteTopicsRequest deletion;
  deletion.topic_names = {"t"};
  deletion.timeout_ms = 10'000;
  client.Call<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>(deletion, 5);
  testing::CreateTopic(client, "t", 3);
  Write(0, {"c"});
  ASSERT_TRUE(ComesTrue([&] { return Metrics().lag_records == 1; }));
  EXPECT_EQ(Metrics().dropped_records, 2);

  protocol::AlterConfigsRequest unlink;
  unlink.resources.push_back({2, "t", {{"gneiss.upstream", "none"}}});
  client.Call<protocol::AlterConfigsRequest, protocol::AlterConfigsResponse>(unlink, 2);
  EXPECT_TRUE(ComesTrue([&] { return Metrics().dropped_records == 3; }));
}

}  // namespace
}  // namespace gneiss::server
