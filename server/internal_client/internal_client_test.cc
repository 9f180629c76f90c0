// SPDX-License-Identifier: Apache-2.0
#include "server/internal_client/internal_client.h"
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <future>
#include "engine/testing/comes_true.h"
#include "server/base/loops/live_tasks.h"
#include "server/cluster/member/peer_calls.h"
#include "server/net/client/calls/create_topics.h"
#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/find_coordinator.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/calls/offset_fetch.h"
#include "server/net/client/calls/produce.h"
#include "server/net/client/retry.h"
#include "server/net/dispatch/broker.h"
#include "server/testing/data_test.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/fake_node.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {

namespace {

using namespace std::chrono_literals;
using client::FirstError;

// Broker 7 is the same broker over a socket. Broker 8 accepts no Envelope, and throttles.
class InternalClientTest : public ::testing::Test {
 protected:
  static constexpr BrokerId kBySocket{7}, kKafka{8};

  InternalClientTest() {
    metadata_.AddBroker(kBySocket.value(), broker_.port());
    metadata_.AddBroker(kKafka.value(), kafka_.port());
    kafka_.On<protocol::ListOffsetsRequest, protocol::ListOffsetsResponse>(
        [](const auto&, std::int16_t) {
          return protocol::ListOffsetsResponse{.throttle_time_ms = 3'600'000, .topics = {}};
        });
    topic_id_ = own_.ToSelf().Call(client::CreateTopics{{{"t", 1, 1}}}).value()[0].topic_id;
  }
  ~InternalClientTest() override {
    sender_.Stop();
    EXPECT_TRUE(tasks_.WaitForNone(1min));
  }
  InternalClient As(const std::string& user) {
    ClientIdentity identity{.client_id = "test"};
    identity.principal.name = user;
    return {sender_, identity};
  }

  testing::InProcessBroker broker_{
      {.properties = {
           {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
           {"super.users", "User:ANONYMOUS;User:root"}}}};
  testing::FakeNode kafka_;
  testing::FakeMetadata metadata_;
  PeerCalls peers_{{.metadata = metadata_, .listener = "PLAINTEXT", .options = {}}};
  LiveTasks tasks_;
  RequestSender sender_{broker_.broker(), tasks_, &peers_, {"127.0.0.1", broker_.port()}};
  const InternalClient own_{sender_, {.client_id = "test", .is_broker = true}};
  const TopicPartition tp_{"t", PartitionId(0)};
  const client::ListOffsets list_{{{tp_}}};
  Uuid topic_id_;
};

TEST_F(InternalClientTest, TypedCallsWorkInEveryVersionInProcessAndBySocket) {
  const SharedBytes batch = SharedBytes::Own(testing::MakeBatch({"v"}));
  Offset end(0);
  for (client::Route route : {own_.ToSelf(), own_.To(kBySocket)}) {
    for (std::int16_t version = 4; version <= protocol::FetchRequest::kMaxVersion; ++version) {
      SCOPED_TRACE(version);
      const auto reply_to = [&](const auto& call) {
        auto reply = client::Retry({1min}, [&] { return route.Call(call, version); }).value();
        EXPECT_EQ(FirstError(reply), protocol::ErrorCode::kNone);
        return reply;
      };
      EXPECT_EQ(reply_to(client::Produce{{{tp_, batch, topic_id_}}}).partitions[0].base_offset,
                end.value());
      const auto fetched = reply_to(client::Fetch{{{tp_, end, kNoLeaderEpoch, topic_id_}}});
      EXPECT_EQ(client::BatchesOf(fetched.partitions[0]).bytes.size(), batch.size());
      end = end + 1;
      EXPECT_EQ(reply_to(list_)[0].offset, end.value());
      EXPECT_EQ(reply_to(client::FindCoordinator{"g"}).node_id, sender_.self().value());
      reply_to(client::OffsetCommit{"g", {{tp_, end, kNoLeaderEpoch, "m", topic_id_}}});
      client::OffsetFetch committed{.group = "g", .require_stable = true};
      EXPECT_EQ(reply_to(committed).partitions.at(0).tp, tp_);
      committed.partitions.emplace().push_back({tp_, topic_id_});
      EXPECT_EQ(reply_to(committed).partitions.at(0).offset, end);
    }
  }
}

TEST_F(InternalClientTest, TheCallersAclsApply) {
  EXPECT_EQ(FirstError(As("alice").ToSelf().Call(list_).value()),
            protocol::ErrorCode::kTopicAuthorizationFailed);
  EXPECT_EQ(FirstError(As("root").ToSelf().Call(list_).value()), protocol::ErrorCode::kNone);
}

TEST_F(InternalClientTest, OnlySuperUsersBorrowTheBrokersPrincipal) {
  EXPECT_FALSE(As("alice").To(kKafka).Call(list_));
  EXPECT_EQ(kafka_.calls(protocol::ListOffsetsRequest::kApiKey), 0U);
  EXPECT_TRUE(As("root").To(kKafka).Call(list_));
}

TEST_F(InternalClientTest, AThrottleHoldsBackOnlyItsUser) {
  ASSERT_TRUE(As("root").To(kKafka).Call(list_));
  ASSERT_TRUE(own_.To(kKafka).Call(list_));
  EXPECT_EQ(As("root").ToSelf().Call(list_).error().code, Errc::kResourceExhausted);
  EXPECT_TRUE(As("alice").ToSelf().Call(list_));
  EXPECT_TRUE(own_.ToSelf().Call(list_));
}

TEST_F(InternalClientTest, AStopEndsALongPollAndItsRetries) {
  const client::Fetch poll{.partitions = {{tp_}}, .bytes_min = 1, .wait_ms = 3'600'000};
  const auto fetch = [&](BrokerId broker) {
    return client::Retry({1h}, [&] { return own_.To(broker).Call(poll); });
  };
  ASSERT_TRUE(tasks_.WaitForNone(1min));
  auto remote = std::async(std::launch::async, fetch, kBySocket);
  auto local = std::async(std::launch::async, fetch, sender_.self());
  EXPECT_TRUE(engine::testing::ComesTrue([this] { return tasks_.count() > 0; }));
  sender_.Stop();
  EXPECT_EQ(local.get().error().code, Errc::kShuttingDown);
  EXPECT_EQ(remote.get().error().code, Errc::kShuttingDown);
}

}  // namespace

}  // namespace gneiss::server
