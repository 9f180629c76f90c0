// SPDX-License-Identifier: Apache-2.0
// Connections by TLS: certificates of both sides, large requests and answers, renewal.

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "server/testing/captured_log.h"
#include "server/testing/certificates.h"
#include "server/testing/fake_quorum.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/tls_client.h"

namespace gneiss::server {
namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;
using ::testing::HasSubstr;
using testing::MadeCertificate;
using testing::MakeCertificate;
using testing::TlsClient;

class TlsTest : public ::testing::Test {
 protected:
  std::string Write(const std::string& name, const std::string& text) {
    // As renewals are done: nobody sees half a file.
    std::ofstream(dir_.path() / "new") << text;
    std::filesystem::rename(dir_.path() / "new", dir_.path() / name);
    return (dir_.path() / name).string();
  }
  testing::InProcessOptions Options(ConfigMap more = {}) {
    more.merge(ConfigMap{{"listeners", "SSL://127.0.0.1:0"},
                         {"connection.failed.authentication.delay.ms", "0"},
                         {"ssl.keystore.location", Write("broker.pem", broker_key_.Both())},
                         {"ssl.truststore.location", Write("ca.pem", authority_.certificate)}});
    return {.properties = std::move(more)};
  }
  testing::InProcessOptions OptionsIn(testing::FakeQuorum& quorum) {
    return Options(
        {{"process.roles", "broker"},
         {"node.id", "7"},
         {"ssl.client.auth", "requested"},
         {"listeners", "SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0"},
         {"controller.quorum.bootstrap.servers",
          "127.0.0.1:" + std::to_string(quorum.address().port)},
         {"broker.heartbeat.interval.ms", "100"},
         {"controller.listener.names", "CONTROLLER"},
         {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,SSL:SSL,PLAINTEXT:PLAINTEXT"}});
  }
  static Result<MetadataResponse> Ask(TlsClient& client, std::size_t topics = 0) {
    MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics.emplace();
    for (std::size_t i = 0; i < topics; ++i) {
      request.topics->emplace_back().name = "topic-" + std::to_string(i);
    }
    return client.Call<MetadataRequest, MetadataResponse>(request, 12);
  }

  // REQUIRES: the second listener is in plain text.
  static protocol::IncrementalAlterConfigsResponse::AlterConfigsResourceResponse SetKeyStore(
      const testing::InProcessBroker& broker, const std::string& location,
      const std::string& node = "1") {
    using Request = protocol::IncrementalAlterConfigsRequest;
    Request request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 4;  // broker
    resource.resource_name = node;
    resource.configs.push_back({"listener.name.ssl.ssl.keystore.location", 0, location});
    testing::RawClient admin(broker.port(1));
    return admin.Call<Request, protocol::IncrementalAlterConfigsResponse>(request, 1)
        .responses.at(0);
  }

  const engine::testing::TempDir dir_;
  const MadeCertificate authority_ = MakeCertificate("ca", "");
  const MadeCertificate broker_key_ = MakeCertificate("broker", "Gneiss", &authority_);
};

TEST_F(TlsTest, RequestsAndAnswersOfAnySizePass) {
  testing::InProcessBroker broker(Options());
  TlsClient client(broker.port());
  ASSERT_TRUE(client.is_connected());
  EXPECT_EQ(client.PeerName(), "CN=broker,O=Gneiss");
  for (const std::size_t topics : {0U, 1U, 500U, 20'000U, 3U}) {
    const auto answer = Ask(client, topics);
    ASSERT_TRUE(answer) << answer.error().detail;
    EXPECT_EQ(answer->topics.size(), topics);
  }
}

TEST_F(TlsTest, PlainTextIsRefused) {
  testing::InProcessBroker broker(Options());
  testing::RawClient client = broker.Connect();
  client.Send(MetadataRequest{}, 12);
  EXPECT_TRUE(client.ClosedByPeer());
}

TEST_F(TlsTest, OnlyCertificatesOfTheAuthorityAreAccepted) {
  testing::InProcessBroker broker(Options({{"ssl.client.auth", "required"}}));
  const MadeCertificate alice = MakeCertificate("alice", "Gneiss", &authority_);
  const MadeCertificate expired = MakeCertificate("alice", "Gneiss", &authority_, -1);
  const MadeCertificate stranger = MakeCertificate("alice", "Gneiss");
  TlsClient known(broker.port(), &alice);
  EXPECT_TRUE(Ask(known));
  for (const MadeCertificate* own :
       {&expired, &stranger, static_cast<const MadeCertificate*>(nullptr)}) {
    TlsClient refused(broker.port(), own);
    EXPECT_FALSE(Ask(refused));
  }
}

TEST_F(TlsTest, WhomNoRuleIsForIsRefused) {
  testing::InProcessBroker broker(
      Options({{"ssl.client.auth", "requested"},
               {"ssl.principal.mapping.rules", "RULE:^CN=(.*),O=Gneiss$/$1/"}}));
  const MadeCertificate alice = MakeCertificate("alice", "Gneiss", &authority_);
  const MadeCertificate other = MakeCertificate("alice", "Other", &authority_);
  TlsClient known(broker.port(), &alice), unknown(broker.port(), &other), nobody(broker.port());
  EXPECT_TRUE(Ask(known));
  EXPECT_FALSE(Ask(unknown));
  EXPECT_TRUE(Ask(nobody)) << "certificates are requested, not required";
}

TEST_F(TlsTest, ARenewedCertificateIsShownWithoutARestart) {
  testing::InProcessBroker broker(Options());
  EXPECT_EQ(TlsClient(broker.port()).PeerName(), "CN=broker,O=Gneiss");
  Write("broker.pem", MakeCertificate("renewed", "", &authority_).Both());
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  std::string name;
  while (name != "CN=renewed" && std::chrono::steady_clock::now() < give_up) {
    name = TlsClient(broker.port()).PeerName();
  }
  EXPECT_EQ(name, "CN=renewed");
  Write("broker.pem", "half a fi");
  EXPECT_EQ(TlsClient(broker.port()).PeerName(), "CN=renewed");
}

TEST_F(TlsTest, AnotherKeyStoreIsTakenAtRunTimeOnlyIfItCanBeRead) {
  const testing::InProcessBroker broker(
      Options({{"listeners", "SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0"}}));
  const auto refused = SetKeyStore(broker, "/nowhere");
  EXPECT_NE(refused.error_code, 0);
  EXPECT_THAT(refused.error_message.value_or(""), HasSubstr("the file cannot be read"));
  EXPECT_EQ(TlsClient(broker.port()).PeerName(), "CN=broker,O=Gneiss");
  const std::string other = Write("other.pem", MakeCertificate("other", "", &authority_).Both());
  EXPECT_EQ(SetKeyStore(broker, other).error_code, 0);
  EXPECT_EQ(TlsClient(broker.port()).PeerName(), "CN=other");
}

TEST_F(TlsTest, AKeyStoreThatWasReplacedAtRunTimeNeedNotStay) {
  testing::InProcessBroker broker(
      Options({{"listeners", "SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0"}}));
  const std::string other = Write("other.pem", MakeCertificate("other", "", &authority_).Both());
  ASSERT_EQ(SetKeyStore(broker, other).error_code, 0);
  std::filesystem::remove(dir_.path() / "broker.pem");
  broker.Restart();
  EXPECT_EQ(TlsClient(broker.port()).PeerName(), "CN=other");
}

// The controllers hear of its listeners before it hears of their settings.
TEST_F(TlsTest, AKeyStoreThatWasReplacedInAClusterNeedNotStay) {
  testing::FakeQuorum quorum;
  protocol::ConfigRecord other;
  other.resource_type = 4;  // broker
  other.resource_name = "7";
  other.name = "listener.name.ssl.ssl.keystore.location";
  other.value = Write("other.pem", MakeCertificate("other", "", &authority_).Both());
  quorum.Write({other});
  testing::InProcessBroker broker(
      Options({{"process.roles", "broker"},
               {"node.id", "7"},
               {"controller.quorum.bootstrap.servers",
                "127.0.0.1:" + std::to_string(quorum.address().port)},
               {"broker.heartbeat.interval.ms", "100"},
               {"controller.listener.names", "CONTROLLER"},
               {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,SSL:SSL"},
               {"inter.broker.listener.name", "SSL"}}));
  std::filesystem::remove(dir_.path() / "broker.pem");
  broker.Restart();
  EXPECT_EQ(TlsClient(broker.port()).PeerName(), "CN=other");
}

TEST_F(TlsTest, AReadOnlySettingThatAControllerHasStoredIsIgnored) {
  testing::FakeQuorum quorum;
  protocol::ConfigRecord rules;
  rules.resource_type = 4;  // broker
  rules.resource_name = "7";
  rules.name = "ssl.principal.mapping.rules";
  rules.value = "RULE:^.*$/admin/";
  quorum.Write({rules});
  const testing::InProcessBroker broker(OptionsIn(quorum));
  const testing::CapturedLog log(google::GLOG_INFO);
  TlsClient client(broker.port(), &broker_key_);
  ASSERT_TRUE(Ask(client));
  EXPECT_EQ(log.Count("authenticated user=CN=broker"), 1);
}

TEST_F(TlsTest, LoginsWorkByTlsAsWell) {
  testing::InProcessBroker broker(
      Options({{"listeners", "SASL_SSL://127.0.0.1:0"},
               {"sasl.enabled.mechanisms", "PLAIN"},
               {"ssl.client.auth", "required"},  // of listeners of the protocol SSL
               {"listener.name.sasl_ssl.plain.sasl.jaas.config",
                "a.PlainLoginModule required user_alice=\"wonder\";"}}));
  TlsClient client(broker.port());
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = "PLAIN";
  EXPECT_TRUE(
      (client.Call<protocol::SaslHandshakeRequest, protocol::SaslHandshakeResponse>(handshake, 1)));
  protocol::SaslAuthenticateRequest login;
  login.auth_bytes = SharedBytes::CopyOf(std::string("\0alice\0wonder", 13));
  const auto answer =
      client.Call<protocol::SaslAuthenticateRequest, protocol::SaslAuthenticateResponse>(login, 2);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->error_code, 0);
  EXPECT_TRUE(Ask(client));
}

TEST_F(TlsTest, ABrokerOfAClusterValidatesAKeyStoreBeforeItForwardsTheChange) {
  testing::FakeQuorum quorum;
  quorum.Write({protocol::NoOpRecord()});
  const testing::InProcessBroker broker(OptionsIn(quorum));
  const std::string missing = (dir_.path() / "missing.pem").string();
  ASSERT_THAT(SetKeyStore(broker, missing, "7").error_message.value_or(""),
              HasSubstr("cannot be read"));
  EXPECT_THAT(SetKeyStore(broker, missing, "8").error_message.value_or(""),
              HasSubstr("Unexpected broker id"));
}

}  // namespace
}  // namespace gneiss::server
