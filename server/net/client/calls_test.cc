// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <atomic>
#include <future>
#include "server/net/client/calls/create_topics.h"
#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/calls/metadata.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/calls/offset_fetch.h"
#include "server/net/client/calls/produce.h"
#include "server/net/client/metadata_cache.h"
#include "server/net/client/peer_connection.h"
#include "server/net/client/retry.h"
#include "server/testing/fake_node.h"
#include "server/testing/gate.h"

namespace gneiss::client {

namespace {

using enum protocol::ErrorCode;
using namespace std::chrono_literals;

const TopicPartition kA0{"a", PartitionId(0)}, kA1{"a", PartitionId(1)}, kB0{"b", PartitionId(0)};

TEST(TypedCallTest, AReplyFollowsTheCallWhateverTheBrokerSends) {
  const ListOffsets call{{{kA1}, {kB0}, {kA0}}};
  EXPECT_EQ(call.Build(7).topics.size(), 2U);
  ListOffsets::Response response;
  response.topics = {{"b", {{.offset = 5}, {.offset = 6}}},
                     {"other", {{.offset = 7}}},
                     {"a", {{.partition_index = 1, .offset = 8}}}};
  const auto reply = call.Read(response, 7);
  ASSERT_EQ(reply.size(), 3U);
  EXPECT_EQ(reply[0].offset, 8);
  EXPECT_EQ(reply[1].offset, 5);
  EXPECT_EQ(reply[2].error_code, kNotInResponse);
}

TEST(TypedCallTest, AnEmptyResponseIsNeverASuccess) {
  const auto error_of = [](const auto& call) { return FirstError(call.Read({}, 9)); };
  EXPECT_EQ(error_of(Produce{{{kA0, {}}}}), kNetworkException);
  EXPECT_EQ(error_of(Fetch{{{kA0}}}), kNetworkException);
  EXPECT_EQ(error_of(OffsetFetch{"g"}), kNetworkException);
  EXPECT_EQ(error_of(FindCoordinator{"g"}), kNetworkException);
  EXPECT_EQ(error_of(CreateTopics{{{.name = "a"}}}), kNetworkException);
}

TEST(TypedCallTest, TopicIdsAreUsedOnlyIfAllAreKnown) {
  Produce call{{{kA0, {}, Uuid::Random()}}};
  EXPECT_GE(call.version_max(), 13);
  Produce::Response response;
  response.responses = {{"", Uuid::Random(), {{}}}, {"", call.partitions[0].topic_id, {{}}}};
  response.responses[1].partition_responses[0].base_offset = 2;
  EXPECT_EQ(call.Read(response, 13).partitions[0].base_offset, 2);
  call.partitions.push_back({kB0, {}});
  EXPECT_EQ(call.version_max(), 12);
}

TEST(TypedCallTest, AnOldBrokerIsNotAskedForTheMaxTimestamp) {
  const ListOffsets call{{{kA0, kMaxTimestamp}}};
  EXPECT_TRUE(call.Build(6).topics.empty());
  EXPECT_EQ(FirstError(call.Read({}, 6)), kUnsupportedVersion);
}

TEST(TypedCallTest, AnOldBrokerIsNotAskedForTheOffsetsOfTieredStorage) {
  const ListOffsets latest_tiered{{{kA0, -5}}}, pending_upload{{{kA0, -6}}};
  EXPECT_TRUE(latest_tiered.Build(8).topics.empty());
  EXPECT_EQ(FirstError(latest_tiered.Read({}, 8)), kUnsupportedVersion);
  EXPECT_FALSE(latest_tiered.Build(9).topics.empty());
  EXPECT_TRUE(pending_upload.Build(10).topics.empty());
  EXPECT_FALSE(pending_upload.Build(11).topics.empty());
}

// A version before `oldest` cannot express the call, and has to refuse it.
template <TypedCall C>
void ExpectEncodesFrom(std::int16_t oldest, const C& call) {
  const Outgoing request = Outgoing::Of(call, kAnyVersion);
  for (auto version = request.api.version_min; version <= request.api.version_max; ++version) {
    wire::Writer out;
    const Status encoded = request.encode(out, version);
    EXPECT_EQ(encoded.has_value(), version >= oldest)
        << request.api.request_name << " v" << version << " "
        << (encoded ? "" : encoded.error().detail);
  }
}

// Kafka 2.1, the oldest upstream, has each of these versions but that for static members.
TEST(TypedCallTest, EachCallEncodesInEveryVersionThatCanExpressIt) {
  const Uuid id = Uuid::Random();
  const LeaderEpoch epoch(3);
  ExpectEncodesFrom(0, Produce{{{kA0, {}, id}}});
  ExpectEncodesFrom(0, CreateTopics{{{.name = "a"}}});
  Fetch fetch{.partitions = {{kA0, Offset(5), epoch, id}},
              .isolation_level = 1,
              .rack = "r",
              .replica_id = 2,
              .session_epoch = 0};
  ExpectEncodesFrom(0, fetch);
  fetch.forgotten = fetch.partitions;
  ExpectEncodesFrom(7, fetch);
  ExpectEncodesFrom(0, ListOffsets{.partitions = {{kA0, kLatest, epoch}}, .timeout_ms = 5});
  ExpectEncodesFrom(2, ListOffsets{.partitions = {{kA0}}, .isolation_level = 1});
  ExpectEncodesFrom(1, Metadata{std::nullopt, true});
  ExpectEncodesFrom(4, Metadata{std::vector<std::string>{"a"}, false});
  ExpectEncodesFrom(0, FindCoordinator{"g"});
  ExpectEncodesFrom(1, FindCoordinator{"t", CoordinatorType::kTransaction});
  OffsetCommit commit{"g", {{kA0, Offset(5), epoch, "metadata", id}}, "member", 4};
  ExpectEncodesFrom(0, commit);
  commit.instance_id = "static";
  ExpectEncodesFrom(7, commit);
  OffsetFetch committed{.group = "g", .require_stable = true};
  ExpectEncodesFrom(2, committed);
  committed.partitions.emplace().push_back({kA0, id});
  ExpectEncodesFrom(0, committed);
}

TEST(MetadataCacheTest, AnOvertakenResponseDoesNotMoveTheLeaderBack) {
  MetadataCache cache;
  const auto update = [&cache](int leader, std::chrono::seconds at) {
    return cache.Update(std::make_shared<TopicMetadata>(TopicMetadata{
        .name = "a", .leaders = {{BrokerId(leader)}}, .requested_at = TimePoint(at)}));
  };
  EXPECT_FALSE(update(1, 1s));
  EXPECT_TRUE(update(2, 3s));
  EXPECT_FALSE(update(1, 2s));
  EXPECT_EQ(cache.FindTopic("a")->LeaderOf(PartitionId(0)).id, BrokerId(2));
}

class ScriptedBrokerTest : public ::testing::Test {
 protected:
  // The error of each response to an OffsetFetch; the last one repeats. None: the response is lost.
  void Script(std::vector<std::optional<protocol::ErrorCode>> errors) {
    node_.On<OffsetFetch::Request, OffsetFetch::Response>(
        [this, errors](const auto&, std::int16_t) -> std::optional<OffsetFetch::Response> {
          const auto error = errors[std::min(calls(), errors.size()) - 1];
          if (!error) return std::nullopt;
          return OffsetFetch::Response{.topics = {}, .error_code = ToWire(*error), .groups = {}};
        },
        7);
  }
  std::size_t calls() const { return node_.calls(OffsetFetch::Request::kApiKey); }
  auto Connect() const { return server::PeerConnection::Open(node_.address(), {}).value(); }
  Result<OffsetFetch::Reply> FetchWithRetry(std::chrono::milliseconds timeout = 1min) const {
    return Retry({timeout, {1ms, 1ms}}, [this] { return Connect()->Call(call_); });
  }

  const OffsetFetch call_{"g"};
  server::testing::FakeNode node_;
};

TEST_F(ScriptedBrokerTest, ALoadingCoordinatorAndALostResponseAreRetried) {
  Script({kCoordinatorLoadInProgress, std::nullopt, kNone});
  EXPECT_EQ(FirstError(FetchWithRetry().value()), kNone);
  EXPECT_EQ(calls(), 3U);
}

TEST_F(ScriptedBrokerTest, APermanentErrorIsNotRetried) {
  EXPECT_EQ(FetchWithRetry(1h).error().code, Errc::kUnsupportedVersion);
  Script({kGroupAuthorizationFailed, kNone});
  EXPECT_EQ(FirstError(FetchWithRetry().value()), kGroupAuthorizationFailed);
}

TEST_F(ScriptedBrokerTest, TheLastErrorIsReturnedAtTheDeadline) {
  Script({kNotCoordinator});
  EXPECT_EQ(FirstError(FetchWithRetry(5ms).value()), kNotCoordinator);
}

TEST_F(ScriptedBrokerTest, AWrongCorrelationIdFailsTheConnection) {
  Script({kNone});
  const auto connection = Connect();
  node_.MisnumberNextResponse();
  const auto reply = connection->Call(call_);
  ASSERT_FALSE(reply);
  EXPECT_THAT(reply.error().detail, ::testing::HasSubstr("correlation id"));
  EXPECT_FALSE(connection->Call(call_));
  EXPECT_EQ(calls(), 1U);
}

TEST_F(ScriptedBrokerTest, AnUnsupportedCallLeavesThePipelineIntact) {
  Script({kNotCoordinator, kNone});
  const auto connection = Connect();
  ASSERT_TRUE(connection->Send(call_));
  EXPECT_FALSE(connection->Send(ListOffsets()));
  ASSERT_TRUE(connection->Send(call_));
  EXPECT_EQ(FirstError(connection->Receive(call_).value()), kNotCoordinator);
  EXPECT_EQ(FirstError(connection->Receive(call_).value()), kNone);
}

TEST_F(ScriptedBrokerTest, AnInterruptEndsTheCallUnderWay) {
  const server::testing::Gate called, released;
  node_.On<OffsetFetch::Request, OffsetFetch::Response>([=](const auto&, std::int16_t) {
    called.Open();
    released.Await();
    return OffsetFetch::Response();
  });
  const auto connection = Connect();
  auto reply = std::async(std::launch::async, [&] { return connection->Call(call_); });
  called.Await();
  connection->Interrupt();
  EXPECT_EQ(reply.get().error().code, Errc::kShuttingDown);
  released.Open();
}

}  // namespace

}  // namespace gneiss::client
