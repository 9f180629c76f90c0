// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <array>
#include <atomic>
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "protocol/records/record_batch.h"
#include "server/net/client/calls/metadata.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/calls/produce.h"
#include "server/testing/fake_node.h"
#include "server/tools/consumer/share_consumer.h"
#include "server/tools/group_calls.h"
#include "server/tools/producer/transaction_client.h"
#include "server/tools/record_calls.h"

namespace gneiss::tools {

namespace {

using protocol::ErrorCode;

template <class RequestType, class ResponseType>
struct PlainCall {
  using Request = RequestType;
  using Response = ResponseType;
};

// Two brokers. `owner_` leads t-0 and u-0 and is the coordinator; it takes batches of up to two
// records.
class ToolClusterTest : public ::testing::Test {
 protected:
  ToolClusterTest() {
    cluster_.set_call_time(std::chrono::seconds(10));
    On<client::Metadata>([this](int, const auto&, auto& response) {
      for (const std::size_t id : {0U, 1U})
        response.brokers.push_back({static_cast<int>(id), "127.0.0.1", nodes_[id].port(), {}});
      response.topics.emplace_back().name = "t";
      response.topics.emplace_back().name = "u";
      for (auto& topic : response.topics) topic.partitions.emplace_back().leader_id = owner_;
    });
    On<client::FindCoordinator>([this](int, const auto&, auto& response) {
      response.coordinators.emplace_back().node_id = owner_;
    });
    On<client::OffsetCommit>([this](int id, const auto&, auto& response) {
      response.topics.push_back({"t", {}, {{0, ErrorAt(id, ErrorCode::kNotCoordinator)}}});
    });
    On<client::ListOffsets>([this](int id, const auto&, auto& response) {
      response.topics.push_back(
          {"t", {{0, ErrorAt(id, ErrorCode::kNotLeaderOrFollower), -1, stored_}}});
    });
    On<client::Produce>([this](int id, const auto& request, auto& response) {
      const SharedBytes batch = request.topic_data[0].partition_data[0].records->Contiguous();
      const int count = records::BatchHeader::Parse(batch.view())->record_count;
      const std::int16_t error = count > 2 ? ToWire(ErrorCode::kMessageTooLarge)
                                           : ErrorAt(id, ErrorCode::kNotLeaderOrFollower);
      if (error == 0) stored_ += count;
      response.responses.emplace_back().name = "t";
      response.responses[0].partition_responses.emplace_back().error_code = error;
    });
  }

  template <class Call>
  void On(std::function<void(int, const typename Call::Request&, typename Call::Response&)> fill) {
    for (int id = 0; auto& node : nodes_) {
      node.On<typename Call::Request, typename Call::Response>(
          [fill, self = id++](const auto& request, std::int16_t) {
            typename Call::Response response;
            fill(self, request, response);
            return response;
          });
    }
  }
  // Broker 1 fails at this request, and broker 0 takes over.
  template <class Call>
  void FailOverAt() {
    nodes_[1].On<typename Call::Request, typename Call::Response>(
        [this](const auto&, std::int16_t) {
          owner_ = 0;
          return std::nullopt;
        });
  }
  std::int16_t ErrorAt(int id, ErrorCode elsewhere) {
    return ToWire(id == owner_ ? next_error_.exchange(ErrorCode::kNone) : elsewhere);
  }
  template <class Call>
  std::size_t CallsAt(std::size_t id) const {
    return nodes_[id].calls(Call::Request::kApiKey);
  }
  void Produce(std::size_t count = 1) {
    ProduceRecords(cluster_, tp_, std::vector<OwnedRecord>(count));
  }
  void Commit() { CommitOffsets(cluster_, "g", {{tp_, 1}}); }

  const TopicPartition tp_{"t", 0};
  std::atomic<int> owner_ = 1, stored_ = 0;
  std::atomic<ErrorCode> next_error_ = ErrorCode::kNone;
  std::array<server::testing::FakeNode, 2> nodes_;
  const std::string bootstrap_ = "127.0.0.1:" + std::to_string(nodes_[0].port());
  Cluster cluster_{bootstrap_, {}};
};

TEST_F(ToolClusterTest, ALeaderIsCachedUntilItMoves) {
  Produce();
  Produce();
  EXPECT_EQ(CallsAt<client::Metadata>(0), 1U);
  owner_ = 0;
  Produce();
  EXPECT_EQ(CallsAt<client::Produce>(0), 1U);
  EXPECT_EQ(stored_, 3);
}

TEST_F(ToolClusterTest, ACoordinatorIsFollowedAndAwaitedWhileItLoads) {
  Commit();
  Commit();
  EXPECT_EQ(CallsAt<client::FindCoordinator>(0), 1U);
  owner_ = 0;
  next_error_ = ErrorCode::kCoordinatorLoadInProgress;
  Commit();
  EXPECT_EQ(CallsAt<client::OffsetCommit>(0), 2U);
}

TEST_F(ToolClusterTest, ABrokerThatHasStoppedIsNotTakenFromTheCache) {
  Produce();
  Commit();
  nodes_[1].Stop();
  owner_ = 0;
  Produce();
  Commit();
  EXPECT_EQ(stored_, 2);
}

TEST_F(ToolClusterTest, AResponseToAnotherRequestIsNotBelieved) {
  Commit();
  nodes_[1].MisnumberNextResponse();
  Commit();
  EXPECT_EQ(CallsAt<client::OffsetCommit>(1), 3U);
}

TEST_F(ToolClusterTest, ABatchIsHalvedUntilItFits) {
  Produce(9);
  EXPECT_EQ(stored_, 9);
}

TEST_F(ToolClusterTest, AWriteThatTimedOutIsReportedAndNotRepeated) {
  next_error_ = ErrorCode::kRequestTimedOut;
  EXPECT_THROW(Produce(), Failure);
  EXPECT_EQ(CallsAt<client::Produce>(1), 1U);
}

TEST_F(ToolClusterTest, AnUnknownPartitionFailsAloneAndHasNoOffset) {
  Produce(2);
  const auto ends = ListOffsets(cluster_, {tp_, {"t", 1}}, kLatest);
  EXPECT_EQ(std::get<std::int64_t>(ends.at(tp_)), 2);
  EXPECT_EQ(std::get<Failure>(ends.at({"t", 1})).code(), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_THROW(AllOf(ends), Failure);
}

TEST_F(ToolClusterTest, ACachedLeaderThatDoesNotRespondIsLookedUpAgain) {
  Produce();
  FailOverAt<client::Produce>();
  Produce();
  EXPECT_EQ(CallsAt<client::Produce>(1), 2U);
  EXPECT_EQ(stored_, 2);
}

TEST_F(ToolClusterTest, ACachedCoordinatorThatDoesNotRespondIsLookedUpAgain) {
  Commit();
  FailOverAt<client::OffsetCommit>();
  Commit();
  EXPECT_EQ(CallsAt<client::OffsetCommit>(0), 1U);
}

TEST_F(ToolClusterTest, AnotherBrokerReplacesADeadBootstrapServer) {
  Produce();
  nodes_[0].Stop();
  nodes_[1].CloseConnections();
  Produce();
  EXPECT_EQ(stored_, 2);
}

TEST_F(ToolClusterTest, ACoordinatorThatStaysDownIsATimeout) {
  nodes_[1].Stop();
  cluster_.set_call_time(std::chrono::milliseconds(100));
  EXPECT_THAT([this] { Commit(); },
              ::testing::ThrowsMessage<Failure>(::testing::EndsWith("Call: offsetCommit")));
}

TEST_F(ToolClusterTest, AWriteIsNotRepeatedAfterANetworkException) {
  next_error_ = ErrorCode::kNetworkException;
  EXPECT_THROW(Produce(), Failure);
  EXPECT_EQ(CallsAt<client::Produce>(1), 1U);
}

TEST_F(ToolClusterTest, APartitionIsRetriedAloneAndFailsAlone) {
  On<client::ListOffsets>([this](int, const auto& request, auto& response) {
    for (const auto& topic : request.topics) {
      const ErrorCode error =
          topic.name == "u" ? next_error_.exchange(ErrorCode::kNone) : ErrorCode::kNone;
      response.topics.push_back({topic.name, {{0, ToWire(error), -1, ++stored_}}});
    }
  });
  const TopicPartition other{"u", 0};
  next_error_ = ErrorCode::kOffsetNotAvailable;
  EXPECT_EQ(AllOf(ListOffsets(cluster_, {tp_, other}, kLatest)).at(tp_), 1);

  cluster_.set_impatient();
  next_error_ = ErrorCode::kOffsetNotAvailable;
  const auto ends = ListOffsets(cluster_, {tp_, other}, kLatest);
  EXPECT_EQ(std::get<std::int64_t>(ends.at(tp_)), 4);
  EXPECT_EQ(std::get<Failure>(ends.at(other)).code(), ErrorCode::kOffsetNotAvailable);
}

TEST_F(ToolClusterTest, AShareConsumerLeavesAtTheNewCoordinator) {
  using Heartbeat =
      PlainCall<protocol::ShareGroupHeartbeatRequest, protocol::ShareGroupHeartbeatResponse>;
  On<Heartbeat>([this](int id, const auto&, auto& response) {
    response.error_code = ErrorAt(id, ErrorCode::kNotCoordinator);
    response.member_epoch = 1;
  });
  const ClientConfig config(ClientKind::kConsumer,
                            {{"bootstrap.servers", bootstrap_}, {"group.id", "g"}});
  auto member = consumer::MakeShareConsumer(config, "t", consumer::AcknowledgeType::kAccept);
  member->Poll(std::chrono::milliseconds(0));
  owner_ = 0;
  member = nullptr;
  EXPECT_EQ(CallsAt<Heartbeat>(0), 1U);
}

TEST_F(ToolClusterTest, ATransactionalProducerFollowsItsCoordinatorForMaxBlockMs) {
  using Init = PlainCall<protocol::InitProducerIdRequest, protocol::InitProducerIdResponse>;
  On<Init>([this](int id, const auto&, auto& response) {
    response.error_code = ErrorAt(id, ErrorCode::kNotCoordinator);
  });
  const auto init = [this](const std::string& ms) {
    const Settings settings{
        {"bootstrap.servers", bootstrap_}, {"transactional.id", "x"}, {"max.block.ms", ms}};
    const producer::TransactionClient transactions(ClientConfig(ClientKind::kProducer, settings));
  };
  FailOverAt<Init>();
  next_error_ = ErrorCode::kConcurrentTransactions;
  init("10000");
  EXPECT_EQ(CallsAt<Init>(0), 2U);
  EXPECT_EQ(CallsAt<client::FindCoordinator>(0), 2U);
  next_error_ = ErrorCode::kConcurrentTransactions;
  EXPECT_THAT([&] { init("0"); }, ::testing::ThrowsMessage<Failure>(
                                      ::testing::StartsWith("Timeout expired after 0ms")));
}

TEST_F(ToolClusterTest, GroupsAreNotListedWhileACoordinatorIsMissing) {
  On<PlainCall<protocol::ListGroupsRequest, protocol::ListGroupsResponse>>(
      [](int, const auto&, auto&) {});
  EXPECT_TRUE(ListGroups(cluster_).empty());
  owner_ = -1;
  cluster_.set_call_time(std::chrono::milliseconds(50));
  EXPECT_THROW(ListGroups(cluster_), Failure);
}

TEST_F(ToolClusterTest, FailuresHaveJavasWords) {
  const auto list = [this] { ListGroups(cluster_); };
  EXPECT_THAT(list, ::testing::ThrowsMessage<Failure>(
                        ::testing::StrEq("The node does not support LIST_GROUPS")));
  nodes_[0].Stop();
  cluster_.set_impatient();
  EXPECT_THAT([this] { ListTopics(cluster_); },
              ::testing::ThrowsMessage<Failure>(::testing::EndsWith("Call: listTopics")));
}

}  // namespace

}  // namespace gneiss::tools
