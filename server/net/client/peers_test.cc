// SPDX-License-Identifier: Apache-2.0
#include <atomic>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/describe_cluster.h"
#include "server/net/client/active_controller.h"
#include "server/net/client/controller_channel.h"
#include "server/net/client/peer_connection.h"
#include "server/net/dispatch/broker.h"
#include "server/testing/fake_node.h"
#include "server/testing/gate.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {
namespace {

using protocol::AllocateProducerIdsRequest;
using protocol::AllocateProducerIdsResponse;
using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::FakeNode;
using testing::Gate;
using ::testing::HasSubstr;

constexpr seconds kPatience{20};
constexpr milliseconds kShort{100};

TimePoint In(milliseconds time) { return Clock::System().Now() + time; }

// Two controllers, of which `active` leads.
class QuorumTest : public ::testing::Test {
 protected:
  QuorumTest() {
    for (int id = 0; id < 2; ++id) {
      nodes_[id].On<DescribeClusterRequest, DescribeClusterResponse>(
          [this, id](const DescribeClusterRequest& request, std::int16_t) {
            EXPECT_EQ(request.endpoint_type, 2);
            DescribeClusterResponse response;
            response.cluster_id = id == foreign_ ? "another" : "c";
            response.controller_id = id == foreign_ ? id : active_.load();
            for (int node = 0; node < 2; ++node) {
              auto& described = response.brokers.emplace_back();
              described.broker_id = node;
              described.host = "127.0.0.1";
              described.port = nodes_[node].port();
            }
            return response;
          });
      nodes_[id].On<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(
          [this, id](const auto&, std::int16_t) -> std::optional<AllocateProducerIdsResponse> {
            if (breaks_.exchange(false)) return std::nullopt;
            AllocateProducerIdsResponse response;
            if (id != active_ && id != foreign_)
              response.error_code = ToWire(protocol::ErrorCode::kNotController);
            response.producer_id_start = id;
            return response;
          });
    }
  }

  Result<std::int64_t> Allocate(ControllerChannel::Repeat repeat = ControllerChannel::Repeat::kYes,
                                milliseconds time_max = kPatience) {
    const auto answer =
        channel_.Call<AllocateProducerIdsResponse>(AllocateProducerIdsRequest(), time_max, repeat);
    if (!answer) return std::unexpected(answer.error());
    return answer->producer_id_start;
  }

  std::atomic<int> active_ = 1;
  std::atomic<int> foreign_ = -1;     // the active controller of another cluster has its address
  std::atomic<bool> breaks_ = false;  // the next call, after it was received
  FakeNode nodes_[2];
  ActiveController quorum_{{nodes_[0].address()}, {}};
  ControllerChannel channel_{quorum_, {}};
};

TEST_F(QuorumTest, TheMajorityIsLostWhenMostServersCannotBeReached) {
  ActiveController quorum({nodes_[0].address(), nodes_[1].address()}, {});
  for (FakeNode& node : nodes_) {
    EXPECT_FALSE(quorum.HasLostMajority());
    node.Stop();
    EXPECT_FALSE(quorum.Connect(node.address(), {}));
  }
  EXPECT_TRUE(quorum.HasLostMajority());
}

TEST_F(QuorumTest, TheActiveControllerIsFoundByAnyOther) {
  const auto found = quorum_.Find(In(kPatience));
  ASSERT_TRUE(found.has_value()) << found.error().detail;
  EXPECT_EQ(found->id, BrokerId(1));
  EXPECT_EQ(found->address.port, nodes_[1].port());
  EXPECT_EQ(quorum_.cluster_id(), "c");
  EXPECT_EQ(quorum_.servers().size(), 2U);
  EXPECT_TRUE(quorum_.IsController(BrokerId(0)));
  EXPECT_FALSE(quorum_.IsController(BrokerId(2)));
}

TEST_F(QuorumTest, WithoutOneTheErrorSaysWhatTheServersAnswer) {
  active_ = -1;
  const auto found = quorum_.Find(In(kShort));
  ASSERT_FALSE(found.has_value());
  EXPECT_EQ(found.error().code, Errc::kTimedOut);
  EXPECT_THAT(found.error().detail, HasSubstr("no active controller"));
}

TEST_F(QuorumTest, CallsFollowTheLeadership) {
  EXPECT_EQ(Allocate().value(), 1);
  active_ = 0;
  EXPECT_EQ(Allocate().value(), 0);
}

TEST_F(QuorumTest, ACallIsRepeatedAfterALostConnectionUnlessItMustNotBe) {
  EXPECT_EQ(Allocate().value(), 1);
  breaks_ = true;
  EXPECT_EQ(Allocate().value(), 1);
  breaks_ = true;
  EXPECT_FALSE(Allocate(ControllerChannel::Repeat::kNo).has_value());
  EXPECT_EQ(Allocate(ControllerChannel::Repeat::kNo).value(), 1);
}

TEST_F(QuorumTest, NoCallGoesToAControllerOfAnotherClusterAtAKnownAddress) {
  EXPECT_EQ(Allocate().value(), 1);
  foreign_ = 0;
  channel_.Disconnect();
  EXPECT_EQ(Allocate().value(), 1);
}

TEST_F(QuorumTest, NoCallGoesToAControllerOfAnotherClusterAtTheActiveOnesAddress) {
  EXPECT_EQ(Allocate().value(), 1);
  foreign_ = 1;
  active_ = 0;
  nodes_[1].CloseConnections();
  EXPECT_EQ(Allocate().value(), 0);
}

// The bootstrap server alone may be gone: the others were named before.
TEST_F(QuorumTest, AServerThatIsGoneDoesNotHideTheOthers) {
  EXPECT_EQ(Allocate().value(), 1);
  nodes_[0].Stop();
  nodes_[1].CloseConnections();
  EXPECT_EQ(Allocate().value(), 1);
}

// The others name it until they have missed it for a while.
TEST_F(QuorumTest, ADeadLeaderIsLookedForWithPauses) {
  EXPECT_EQ(Allocate().value(), 1);
  nodes_[1].Stop();
  const std::size_t before = nodes_[0].calls(DescribeClusterRequest::kApiKey);
  EXPECT_FALSE(Allocate(ControllerChannel::Repeat::kYes, milliseconds(200)).has_value());
  EXPECT_LT(nodes_[0].calls(DescribeClusterRequest::kApiKey) - before, 20U);
  active_ = 0;
  EXPECT_EQ(Allocate().value(), 0);
}

TEST_F(QuorumTest, ASearchContinuesAfterTheServerAtWhichTheLastOneTimedOut) {
  active_ = -1;
  ActiveController quorum({nodes_[0].address(), nodes_[1].address()}, {});
  for (FakeNode& node : nodes_) {
    EXPECT_FALSE(quorum.Find(In(milliseconds(0))).has_value());
    EXPECT_EQ(node.calls(DescribeClusterRequest::kApiKey), 1U);
  }
}

// A heartbeat has no time to wait for the same one again.
TEST_F(QuorumTest, AServerThatDoesNotAnswerIsAskedLast) {
  const Gate over;
  FakeNode silent;
  silent.On<DescribeClusterRequest, DescribeClusterResponse>(
      [over](const auto&, std::int16_t) -> std::optional<DescribeClusterResponse> {
        over.Await();
        return std::nullopt;
      });
  ActiveController quorum({silent.address(), nodes_[0].address()}, {});
  EXPECT_FALSE(quorum.Find(In(milliseconds(0))).has_value());
  EXPECT_TRUE(quorum.Find(In(milliseconds(0))).has_value());
  over.Open();
}

TEST_F(QuorumTest, AControllerThatFallsSilentIsNotWaitedForWhenAnotherLeads) {
  const Gate called, over;
  nodes_[1].On<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(
      [called, over](const auto&, std::int16_t) -> std::optional<AllocateProducerIdsResponse> {
        called.Open();
        over.Await();
        return std::nullopt;
      });
  std::thread election([&] {
    called.Await();
    active_ = 0;
    quorum_.Note({BrokerId(0), nodes_[0].address()});
  });
  EXPECT_EQ(Allocate().value(), 0);
  over.Open();
  election.join();
}

// Each that does not answer would hold up the stop.
TEST_F(QuorumTest, AfterAStopNoServerIsAsked) {
  quorum_.Stop();
  const auto found = quorum_.Find(In(kPatience));
  ASSERT_FALSE(found.has_value());
  EXPECT_EQ(found.error().code, Errc::kShuttingDown);
}

TEST_F(QuorumTest, AStopEndsTheCallUnderWay) {
  const Gate called, over;
  nodes_[1].On<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(
      [called, over](const auto&, std::int16_t) -> std::optional<AllocateProducerIdsResponse> {
        called.Open();
        over.Await();
        return std::nullopt;
      });
  std::thread stopper([&] {
    called.Await();
    quorum_.Stop();
    channel_.Stop();
  });
  EXPECT_EQ(Allocate().error().code, Errc::kShuttingDown);
  over.Open();
  stopper.join();
}

TEST(PeerConnectionTest, AnApiThatTheOtherSideLacksIsAnErrorOfTheCall) {
  FakeNode node;
  const auto connection = PeerConnection::Open(node.address(), {});
  ASSERT_TRUE(connection.has_value()) << connection.error().detail;
  const auto answer =
      (*connection)->Call<AllocateProducerIdsResponse>(AllocateProducerIdsRequest());
  EXPECT_EQ(answer.error().code, Errc::kUnsupportedVersion);
  EXPECT_THAT(answer.error().detail, HasSubstr("ALLOCATE_PRODUCER_IDS"));
}

TEST(PeerConnectionTest, ALoginThatEndsIsRenewedBeforeTheNextCall) {
  FakeNode node;
  node.On<DescribeClusterRequest, DescribeClusterResponse>(
      [](const auto&, std::int16_t) { return DescribeClusterResponse(); });
  int renewals = 0;
  PeerOptions options{
      .secure = {.begin = [](BlockingClient&, const std::string&) -> Result<milliseconds> {
                   return milliseconds(1);
                 },
                 .renew_login = [&renewals](BlockingClient& client) -> Result<milliseconds> {
                   EXPECT_EQ(client.host(),
                             "localhost");  // not the address: Kerberos needs the name
                   if (++renewals == 2) return Fail(Errc::kInvalidArgument, "another password");
                   return milliseconds(1);
                 }}};
  options.quick_connect_to = node.address();
  const auto connection = PeerConnection::Open({"localhost", node.address().port}, options);
  ASSERT_TRUE(connection.has_value()) << connection.error().detail;
  const auto call = [&connection] {
    return (*connection)->Call<DescribeClusterResponse>(DescribeClusterRequest());
  };
  while (renewals == 0) ASSERT_TRUE(call().has_value());
  Result<DescribeClusterResponse> answer = call();
  while (answer) answer = call();
  EXPECT_EQ(answer.error().detail, "another password");
  EXPECT_EQ(renewals, 2);
}

// Transaction markers name topics, not their ids: another cluster would write them.
TEST(PeerConnectionTest, AnotherBrokerAtTheAddressIsRefused) {
  testing::InProcessBroker broker;
  const auto opens = [&](const std::string& cluster, int node) {
    return PeerConnection::Open({"127.0.0.1", broker.port()},
                                {.cluster_id = cluster, .node_id = BrokerId(node)})
        .has_value();
  };
  EXPECT_TRUE(opens(broker.broker().cluster_id(), 1));
  EXPECT_FALSE(opens(broker.broker().cluster_id(), 2));
  EXPECT_FALSE(opens("another", 1));
}

TEST(PeerConnectionTest, TheHighestCommonVersionIsUsed) {
  FakeNode node;
  std::int16_t used = -1;
  node.On<DescribeClusterRequest, DescribeClusterResponse>(
      [&used](const auto&, std::int16_t version) {
        used = version;
        return DescribeClusterResponse();
      },
      1);
  const auto connection = PeerConnection::Open(node.address(), {});
  ASSERT_TRUE((*connection)->Call<DescribeClusterResponse>(DescribeClusterRequest()).has_value());
  EXPECT_EQ(used, 1);
}

}  // namespace
}  // namespace gneiss::server
