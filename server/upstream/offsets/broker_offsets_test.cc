// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/offsets/broker_offsets.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/records/batch_builder.h"
#include "server/base/loops/block_on.h"
#include "server/base/loops/event_loop.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/random_producer_id.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/producer_id_allocator.h"
#include "server/cluster/member/peer_calls.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/metadata/topic_link.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/memory_partition_log.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using engine::testing::ComesTrue;

// The parameter: whether the coordinator is on another broker.
class BrokerOffsetsTest : public ::testing::TestWithParam<bool> {
 protected:
  static constexpr std::int32_t kPartitions = 250;  // more than one request takes

  BrokerOffsetsTest() {
    brokers_.AddBroker(config_.node_id.value(), server_.port());
    if (GetParam()) config_.node_id = BrokerId(99);
    loop_.Start();
    protocol::CreateTopicsRequest request;
    request.topics = {testing::NewTopic("orders", kPartitions,
                                        {{kUpstreamModeConfig, "forward"}, {"retention.ms", "1"}})};
    topic_id_ = BlockOn(broker_.controller().Submit<protocol::CreateTopicsResponse>({}, request))
                    .topics.at(0)
                    .topic_id;
  }

  CursorKey Key(std::int32_t partition = 0) const {
    return {{"orders", PartitionId(partition)}, topic_id_};
  }
  StoredCursor Read() { return offsets_.ReadCursors({Key()}).value().at(0); }
  Status Commit(const CursorKey& key, std::int64_t serial, std::int64_t offset) {
    return offsets_
        .CommitCursors({{key, {.offset = Offset(offset), .serial = serial, .state = "a b"}}})
        .at(0);
  }
  engine::PartitionLog& Log(std::int32_t partition) const {
    return *broker_.partitions().Find("orders", PartitionId(partition))->log;
  }
  void AppendExpiredRecord(std::int32_t partition) const {
    records::BatchBuilder builder;
    builder.Add("k", "v", 1000);
    Log(partition).Append(testing::ReadyToAppend(builder.Build().value()), [](const auto&) {});
  }

  testing::InProcessBroker server_{{.properties = {{"log.retention.check.interval.ms", "20"},
                                                   {"offset.metadata.max.bytes", "4"}}}};
  Broker& broker_ = server_.broker();
  testing::RawClient client_ = server_.Connect();
  BrokerConfig config_ = broker_.config();
  testing::FakeMetadata brokers_;
  PeerCalls peers_{{.metadata = brokers_, .listener = "PLAINTEXT", .options = {}}};
  LiveTasks tasks_;
  EventLoop loop_{"test"};
  BrokerOffsets offsets_{{config_, broker_.metadata(), broker_.controller(), broker_.groups(),
                          broker_.share_persister(), &peers_, tasks_, loop_.executor()}};
  Uuid topic_id_;
};

INSTANTIATE_TEST_SUITE_P(Remote, BrokerOffsetsTest, ::testing::Bool());

TEST_P(BrokerOffsetsTest, CursorsAreReadAsCommitted) {
  EXPECT_EQ(Read().offset, kNoOffset);
  std::vector<CursorKey> keys;
  std::vector<CursorCommit> commits;
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    keys.push_back(Key(i));
    commits.push_back({Key(i), {Offset(i), LeaderEpoch(4), 1, std::to_string(i)}});
  }
  for (const Status& status : offsets_.CommitCursors(commits)) ASSERT_TRUE(status);
  const std::vector<StoredCursor> cursors = offsets_.ReadCursors(keys).value();
  ASSERT_EQ(cursors.size(), keys.size());
  EXPECT_EQ(cursors.back().offset, Offset(249));
  EXPECT_EQ(cursors.back().leader_epoch, LeaderEpoch(4));
  EXPECT_EQ(cursors.back().serial, 1);
  EXPECT_EQ(cursors.back().state, "249");
  EXPECT_FALSE(cursors.back().reset_from);
}

TEST_P(BrokerOffsetsTest, TheSenderLearnsOfAReset) {
  ASSERT_TRUE(Commit(Key(), 1, 10));
  ASSERT_EQ(testing::Commit(client_, kUpstreamGroup, "orders", 0, 15), 0);
  EXPECT_EQ(Commit(Key(), 2, 11).error().code, Errc::kFencedProducer);
  EXPECT_EQ(Read().offset, Offset(15));
  EXPECT_EQ(Read().reset_from, Offset(10));
  EXPECT_EQ(Read().state, "a b");
  EXPECT_TRUE(Commit(Key(), 3, 15));
}

TEST_P(BrokerOffsetsTest, TheCursorOfADeletedTopicIsRefused) {
  ASSERT_TRUE(Commit(Key(), 1, 10));
  EXPECT_FALSE(Commit({Key().tp, Uuid::Random()}, 1, 99));
  EXPECT_EQ(Read().offset, Offset(10));
}

TEST_P(BrokerOffsetsTest, ClientsCanNeitherJoinTheGroupNorDeleteCursorsInUse) {
  ASSERT_TRUE(Commit(Key(), 1, 10));
  EXPECT_EQ(testing::Join(client_, testing::NewJoin(kUpstreamGroup)).error_code,
            ToWire(ErrorCode::kInvalidGroupId));
  protocol::DeleteGroupsRequest group;
  group.groups_names = {kUpstreamGroup};
  const auto of_group = client_.Call<decltype(group), protocol::DeleteGroupsResponse>(group, 2);
  EXPECT_EQ(of_group.results.at(0).error_code, ToWire(ErrorCode::kNonEmptyGroup));
  protocol::OffsetDeleteRequest cursor;
  cursor.group_id = kUpstreamGroup;
  cursor.topics = {{.name = "orders", .partitions = {{0}}}};
  const auto of_cursor = client_.Call<decltype(cursor), protocol::OffsetDeleteResponse>(cursor, 0);
  EXPECT_EQ(of_cursor.topics.at(0).partitions.at(0).error_code,
            ToWire(ErrorCode::kGroupSubscribedToTopic));
  EXPECT_EQ(Read().offset, Offset(10));
}

TEST_P(BrokerOffsetsTest, CopiedPositionsAreMarked) {
  ASSERT_TRUE(offsets_.CommitCopiedPositions(
      "g", {{Key(0), Offset(5), "m"}, {Key(1), Offset(6), "too long"}}, kCopiedOffsetsMemberId));
  const FetchedOffsets stored = broker_.groups().FetchAllOffsets("g");
  EXPECT_TRUE(stored.offsets.at(0).offset->is_copied);
  EXPECT_EQ(stored.offsets.at(0).offset->metadata, "m");
  EXPECT_EQ(stored.offsets.at(1).offset->offset, Offset(6));
}

TEST_P(BrokerOffsetsTest, OnlyForwardedRecordsExpire) {
  for (const std::int32_t partition : {0, 1, 2}) AppendExpiredRecord(partition);
  ASSERT_TRUE(Commit(Key(1), 1, 0));
  ASSERT_TRUE(Commit(Key(2), 1, 1));
  ASSERT_TRUE(ComesTrue([&] { return Log(2).offsets().log_start == Offset(1); }));
  EXPECT_EQ(Log(0).offsets().log_start, Offset(0));
  EXPECT_EQ(Log(1).offsets().log_start, Offset(0));
}

TEST_P(BrokerOffsetsTest, CallsFailAfterStop) {
  offsets_.Stop();
  EXPECT_EQ(Commit(Key(), 1, 10).error().code, Errc::kShuttingDown);
}

TEST(PromotedTopicTest, ProducerIdsAreRandomEvenWithoutAnUpstream) {
  testing::InProcessBroker server;
  const auto next_id = [&] { return BlockOn(server.broker().producer_ids().Next()).value(); };
  EXPECT_LT(next_id(), kRandomProducerIdMin);
  const std::string source = FormatUpstreamSource({"other", Uuid::Random()});
  protocol::CreateTopicsRequest request;
  request.topics = {
      testing::NewTopic("t", 1, {{kUpstreamModeConfig, "none"}, {kUpstreamSourceConfig, source}})};
  ASSERT_EQ(
      BlockOn(server.broker().controller().Submit<protocol::CreateTopicsResponse>({}, request))
          .topics.at(0)
          .error_code,
      0);
  EXPECT_GE(next_id(), kRandomProducerIdMin);
  server.Restart();
  EXPECT_GE(next_id(), kRandomProducerIdMin);
}

}  // namespace
}  // namespace gneiss::server
