// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_client.h"

#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/net/dispatch/broker.h"
#include "server/security/scram.h"
#include "server/testing/captured_log.h"
#include "server/testing/certificates.h"
#include "server/testing/fake_node.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {
namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;
using Event = UpstreamConnection::Event;

UpstreamConfig UpstreamAt(std::uint16_t port, ConfigMap settings = {}) {
  settings["upstream.bootstrap.servers"] = HostAndPort("127.0.0.1", port);
  return ReadUpstreamConfig(settings).value().value();
}

// A broker with Kafka 2.1's Metadata. Its topic "gap" lacks partition 0; "slow" blocks.
class UpstreamClientTest : public ::testing::Test {
 protected:
  UpstreamClientTest() {
    node_.On<MetadataRequest, MetadataResponse>(
        [this](const MetadataRequest& request, std::int16_t) { return Respond(request); }, 7);
  }
  ~UpstreamClientTest() override { release_.set_value(); }

  std::optional<MetadataResponse> Respond(const MetadataRequest& request) {
    if (failures_.fetch_sub(1) > 0) return std::nullopt;
    MetadataResponse response;
    response.cluster_id = "central";
    auto& broker = response.brokers.emplace_back();
    broker.host = "127.0.0.1";
    broker.port = node_.port();
    for (const auto& wanted : request.topics.value()) {
      if (wanted.name == "slow") release_.get_future().wait();
      auto& topic = response.topics.emplace_back();
      topic.name = wanted.name;
      topic.partitions.emplace_back().partition_index = wanted.name == "gap" ? INT32_MAX : 0;
    }
    return response;
  }
  static MetadataRequest RequestFor(const std::string& topic) {
    MetadataRequest request;
    request.topics.emplace(1).front().name = topic;
    return request;
  }

  std::atomic<int> failures_ = 0;
  std::promise<void> release_;
  testing::FakeNode node_;
  UpstreamClient client_{UpstreamAt(node_.port()), "local"};
  UpstreamConnection connection_{client_, kAnyUpstreamBroker};
};

TEST_F(UpstreamClientTest, ARequestedTopicIsRetriedUntilUpstreamResponds) {
  failures_ = 2;
  client_.Subscribe([this] { connection_.Wake(); });
  client_.Start();
  while (client_.FindTopic("t") == nullptr) connection_.Wait();
  client_.Stop();
  EXPECT_EQ(client_.FindTopic("t")->LeaderOf(PartitionId(0)).id, BrokerId(0));
  EXPECT_TRUE(client_.is_connected());
  EXPECT_TRUE(client_.IsUpstreamsClientId("gneiss-upstream-central"));
  EXPECT_FALSE(client_.IsUpstreamsClientId("gneiss-upstream-edge"));
}

TEST_F(UpstreamClientTest, InvalidPartitionNumbersFailOnlyTheirTopic) {
  const auto topics = client_.DescribeTopics({"gap", "t"}).value();
  EXPECT_EQ(topics[0]->error, protocol::ErrorCode::kLeaderNotAvailable);
  EXPECT_EQ(topics[1]->leaders.size(), 1u);
}

TEST_F(UpstreamClientTest, PipelinedResponsesArriveInOrder) {
  for (const char* topic : {"a", "b"}) EXPECT_TRUE(connection_.Send(RequestFor(topic)));
  for (const char* topic : {"a", "b"}) {
    ASSERT_EQ(connection_.Wait(), Event::kResponse);
    EXPECT_EQ(connection_.Receive<MetadataResponse>().value().topics.at(0).name, topic);
  }
  EXPECT_EQ(connection_.generation(), 1u);
  EXPECT_GT(client_.bytes().sent, 0u);
  EXPECT_GT(client_.bytes().received, 0u);
}

TEST_F(UpstreamClientTest, AShortTimeoutClosesOnlyItsOwnConnection) {
  ASSERT_TRUE(connection_.Send(RequestFor("slow")));
  connection_.set_timeout(std::chrono::milliseconds(20));
  ASSERT_EQ(connection_.Wait(), Event::kResponse);
  EXPECT_EQ(connection_.Receive<MetadataResponse>().error().code, Errc::kTimedOut);
  EXPECT_FALSE(connection_.is_open());
  EXPECT_TRUE(client_.is_connected());
}

TEST(UpstreamStopTest, InterruptsATlsHandshake) {
  asio::io_context context;
  asio::ip::tcp::acceptor silent(context, {asio::ip::address_v4::loopback(), 0});
  UpstreamClient client(
      UpstreamAt(silent.local_endpoint().port(), {{"upstream.security.protocol", "SSL"}}), "local");
  auto listed = std::async(std::launch::async, [&] { return client.ListTopics(); });
  auto socket = silent.accept();
  socket.wait(asio::socket_base::wait_read);
  client.Stop();
  EXPECT_EQ(listed.wait_for(std::chrono::seconds(8)),
            std::future_status::ready);  // before its timeout
  EXPECT_EQ(listed.get().error().code, Errc::kShuttingDown);
}

TEST(UpstreamStopTest, AbandonsACallThatCannotBeCancelled) {
  const auto interrupter = std::make_shared<Interrupter>();
  std::promise<void> release;
  const auto call = [interrupter, released = release.get_future().share()] {
    interrupter->Interrupt();
    released.wait();
  };
  EXPECT_EQ(interrupter->Run(call, std::chrono::hours(1)).error().code, Errc::kShuttingDown);
  release.set_value();
}

TEST(InterrupterTest, ACallIsNotDoneUntilWhatItOwnsIsDestroyed) {
  std::promise<void> returned;
  std::shared_ptr<void> slow_to_destroy(
      nullptr, [future = returned.get_future().share()](void*) { future.wait(); });
  Interrupter interrupter;
  EXPECT_FALSE(
      interrupter.Run([owned = std::move(slow_to_destroy)] {}, std::chrono::milliseconds(100)));
  returned.set_value();
}

TEST(UpstreamSecurityTest, AuthenticatesOverTlsAndExplainsFailures) {
  const auto key = testing::MakeCertificate("broker", "");
  testing::InProcessBroker upstream(
      {.properties = {{"listeners", "SASL_SSL://127.0.0.1:0"},
                      {"sasl.enabled.mechanisms", "SCRAM-SHA-512"},
                      {"ssl.keystore.type", "PEM"},
                      {"ssl.keystore.key", key.key},
                      {"ssl.keystore.certificate.chain", key.certificate}},
       .scram_users = {{"edge", ScramMechanism::kSha512,
                        CredentialOf(ScramMechanism::kSha512, "right", "salt", 4096)}}});
  const auto connects = [&](const std::string& password, const std::string& host_check,
                            const std::string& cluster_id) {
    const ConfigMap settings{{"upstream.security.protocol", "SASL_SSL"},
                             {"upstream.sasl.mechanism", "SCRAM-SHA-512"},
                             {"upstream.sasl.jaas.config",
                              "ScramLoginModule required username=edge password=" + password + ";"},
                             {"upstream.ssl.truststore.certificates", key.certificate},
                             {"upstream.ssl.endpoint.identification.algorithm", host_check}};
    return UpstreamClient(UpstreamAt(upstream.port(), settings), cluster_id)
        .ListTopics()
        .has_value();
  };
  const testing::CapturedLog log;
  EXPECT_TRUE(connects("right", "", "local"));
  EXPECT_FALSE(connects("hunter2", "", "local"));
  EXPECT_EQ(log.Count("upstream.sasl.jaas.config"), 1);
  EXPECT_EQ(log.Count("hunter2"), 0);
  EXPECT_FALSE(connects("right", "https", "local"));
  EXPECT_EQ(log.Count("upstream.ssl.*"), 1);
  EXPECT_FALSE(connects("right", "", upstream.broker().cluster_id()));
  EXPECT_EQ(log.Count("own cluster id"), 1);
}

}  // namespace

}  // namespace gneiss::server
