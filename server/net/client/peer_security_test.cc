// SPDX-License-Identifier: Apache-2.0
// Connections to listeners that are not in plain text.

#include "server/net/client/peer_security.h"
#include "server/config/broker_config_parser.h"

#include <chrono>
#include <csignal>
#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/metadata.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "server/config/listener_settings.h"
#include "server/net/client/interrupter.h"
#include "server/security/scram.h"
#include "server/security/static_settings.h"
#include "server/testing/certificates.h"
#include "server/testing/fake_node.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;
using testing::MadeCertificate;
using testing::MakeCertificate;

constexpr const char* kMechanism = "sasl.mechanism.inter.broker.protocol";

// A broker, and another that speaks to it with the same settings.
class PeerSecurityTest : public ::testing::Test {
 protected:
  std::string Write(const std::string& name, const std::string& text) {
    std::ofstream(dir_.path() / name) << text;
    return (dir_.path() / name).string();
  }
  ConfigMap Settings(const std::string& protocol, ConfigMap more = {}) {
    more.merge(ConfigMap{
        {"listeners", protocol + "://127.0.0.1:0"},
        {"connection.failed.authentication.delay.ms", "0"},
        {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"},
        {"ssl.keystore.location", Write("broker.pem", broker_key_.Both())},
        {"ssl.truststore.location", Write("ca.pem", authority_.certificate)},
        {"ssl.endpoint.identification.algorithm", ""},
        {Own(protocol, "plain.sasl.jaas.config"),
         "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"b\" "
         "password=\"secret\" user_b=\"secret\";"},
        {Own(protocol, "scram-sha-512.sasl.jaas.config"),
         "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"carol\" "
         "password=\"c\";"}});
    return more;
  }
  static std::string Own(const std::string& listener, const std::string& key) {
    return ListenerSettings({}, listener).OwnName(key);
  }
  // "", or why not.
  std::string Speak(const std::string& protocol, const ConfigMap& settings) {
    const testing::InProcessBroker broker(
        {.properties = settings,
         .scram_users = {{"carol", ScramMechanism::kSha512,
                          CredentialOf(ScramMechanism::kSha512, "c", "salt", 4096)}}});
    return SpeakTo(broker.port(), protocol, settings);
  }
  static Result<std::unique_ptr<PeerConnection>> ConnectTo(std::uint16_t port,
                                                           const std::string& protocol,
                                                           const ConfigMap& settings) {
    GNEISS_ASSIGN_OR_RETURN(
        SecureConnection secure,
        ReadPeerSecurity({protocol, *SecurityProtocolNamed(protocol), kMechanism},
                         [settings] { return settings; }));
    return PeerConnection::Open({"127.0.0.1", port}, {.secure = std::move(secure)});
  }
  static std::string SpeakTo(std::uint16_t port, const std::string& protocol,
                             const ConfigMap& settings) {
    const auto connection = ConnectTo(port, protocol, settings);
    if (!connection) return connection.error().detail;
    const auto answer =
        (*connection)->Call<protocol::MetadataResponse>(protocol::MetadataRequest());
    return answer ? "" : answer.error().detail;
  }

  const engine::testing::TempDir dir_;
  const MadeCertificate authority_ = MakeCertificate("ca", "");
  const MadeCertificate broker_key_ = MakeCertificate("broker", "Gneiss", &authority_);
};

TEST_F(PeerSecurityTest, PlainTextNeedsNothing) {
  EXPECT_EQ(Speak("PLAINTEXT", Settings("PLAINTEXT")), "");
}

TEST_F(PeerSecurityTest, AListenerIsAdvertisedByNameIfItsCertificateLacksTheAddress) {
  const std::string key = Write("named.pem", MakeCertificate("localhost", "", &authority_).Both());
  const ConfigMap settings =
      Settings("SSL", {{"listeners", "SSL://localhost:0"}, {"ssl.keystore.location", key}});
  const testing::InProcessBroker broker({.properties = settings});
  const auto response = ConnectTo(broker.port(), "SSL", settings)
                            .value()
                            ->Call<protocol::MetadataResponse>(protocol::MetadataRequest());
  EXPECT_EQ(response.value().brokers.at(0).host, "localhost");
}

TEST_F(PeerSecurityTest, BothSidesShowTheirCertificates) {
  EXPECT_EQ(Speak("SSL", Settings("SSL", {{"ssl.client.auth", "required"}})), "");
}

TEST_F(PeerSecurityTest, ACertificateOfAnotherAuthorityIsNotTrusted) {
  ConfigMap settings = Settings("SSL");
  const testing::InProcessBroker broker({.properties = settings});
  settings["ssl.truststore.location"] = Write("other.pem", MakeCertificate("x", "").certificate);
  EXPECT_THAT(SpeakTo(broker.port(), "SSL", settings), HasSubstr("is not accepted"));
}

TEST_F(PeerSecurityTest, ACertificateHasToBeForTheHostUnlessTheSettingsSayNo) {
  EXPECT_THAT(Speak("SSL", Settings("SSL", {{"ssl.endpoint.identification.algorithm", "https"}})),
              HasSubstr("IP address mismatch"));
}

TEST_F(PeerSecurityTest, BrokersLogInByPasswords) {
  for (const char* protocol : {"SASL_PLAINTEXT", "SASL_SSL"}) {
    for (const char* mechanism : {"PLAIN", "SCRAM-SHA-512"}) {
      EXPECT_EQ(Speak(protocol, Settings(protocol, {{kMechanism, mechanism}})), "")
          << protocol << " " << mechanism;
    }
  }
}

TEST_F(PeerSecurityTest, BrokersAndUpstreamAuthenticateWithTheCurrentToken) {
  testing::FakeNode node;
  node.On<protocol::SaslHandshakeRequest, protocol::SaslHandshakeResponse>(
      [](const auto&, std::int16_t) { return protocol::SaslHandshakeResponse(); });
  node.On<protocol::SaslAuthenticateRequest, protocol::SaslAuthenticateResponse>(
      [](const auto& request, std::int16_t) {
        protocol::SaslAuthenticateResponse response;
        if (!request.auth_bytes.text().contains("auth=Bearer valid"))
          response.error_code = ToWire(protocol::ErrorCode::kSaslAuthenticationFailed);
        return response;
      });
  const std::string key = "sasl.oauthbearer.token.endpoint.url";
  const std::string url = "file:" + Write("token", "valid");
  EXPECT_THAT(SpeakTo(node.port(), "SASL_PLAINTEXT", {{kMechanism, "OAUTHBEARER"}}),
              HasSubstr(key));
  EXPECT_TRUE(ConnectTo(node.port(), "SASL_PLAINTEXT", {{kMechanism, "OAUTHBEARER"}, {key, url}}));

  const ClientProperties upstream{{"security.protocol", "SASL_PLAINTEXT"},
                                  {"sasl.mechanism", "OAUTHBEARER"},
                                  {"sasl.jaas.config", "OAuthBearerLoginModule required;"},
                                  {key, url}};
  Interrupter interrupter;
  ByteCounts bytes;
  const RemoteOptions remote{interrupter, bytes};
  const PeerOptions options{.secure = ReadRemoteSecurity("", upstream).value(), .remote = &remote};
  EXPECT_TRUE(PeerConnection::Open(node.address(), options));
  Write("token", "expired");
  EXPECT_FALSE(PeerConnection::Open(node.address(), options));
}

TEST_F(PeerSecurityTest, ScramIterationsOutOfBoundsGetNoProof) {
  const ConfigMap settings = Settings("SASL_PLAINTEXT", {{kMechanism, "SCRAM-SHA-512"}});
  for (const int iterations : {1, 1'000'001}) {
    ScramCredential credential = CredentialOf(ScramMechanism::kSha512, "c", "salt", 1);
    credential.iterations = iterations;
    const testing::InProcessBroker broker(
        {.properties = settings, .scram_users = {{"carol", ScramMechanism::kSha512, credential}}});
    EXPECT_THAT(SpeakTo(broker.port(), "SASL_PLAINTEXT", settings), HasSubstr("iterations"));
  }
}

TEST_F(PeerSecurityTest, ARefusedLoginSaysWhose) {
  ConfigMap settings = Settings("SASL_PLAINTEXT", {{kMechanism, "PLAIN"}});
  const testing::InProcessBroker broker({.properties = settings});
  settings[Own("SASL_PLAINTEXT", "plain.sasl.jaas.config")] =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"b\" "
      "password=\"wrong\";";
  EXPECT_THAT(SpeakTo(broker.port(), "SASL_PLAINTEXT", settings),
              HasSubstr("cannot authenticate as b with PLAIN: Authentication failed"));
}

// Calls go on for longer than a login lasts. The renewal is due a tenth before the expiry, so a
// call that the machine stalls for that long may fail. Only such a run is repeated, with a long
// session.
TEST_F(PeerSecurityTest, ALoginIsRenewedUponTheSameConnection) {
  for (const int session_ms : {4000, 40'000}) {
    const std::chrono::milliseconds session(session_ms);
    const ConfigMap settings = Settings(
        "SASL_PLAINTEXT",
        {{kMechanism, "PLAIN"}, {"connections.max.reauth.ms", std::to_string(session_ms)}});
    const testing::InProcessBroker broker({.properties = settings});
    TimePoint call_began = Clock::System().Now();
    const auto call_past_the_expiry = [&]() -> Status {
      GNEISS_ASSIGN_OR_RETURN(const auto connection,
                              ConnectTo(broker.port(), "SASL_PLAINTEXT", settings));
      const TimePoint connected = Clock::System().Now();
      for (const int percent : {0, 92, 112}) {
        std::this_thread::sleep_until(connected + session * percent / 100);
        call_began = Clock::System().Now();
        const auto response =
            connection->Call<protocol::MetadataResponse>(protocol::MetadataRequest());
        if (!response) return std::unexpected(response.error());
      }
      return {};
    };
    const Status status = call_past_the_expiry();
    if (status) return;
    ASSERT_GE(Clock::System().Now() - call_began, session / 10) << status.error().detail;
  }
  FAIL() << "a call failed in each run";
}

TEST_F(PeerSecurityTest, SettingsThatCannotWorkAreNamed) {
  const auto refusal = [this](ConfigMap more) {
    return SpeakTo(0, "SASL_SSL", Settings("SASL_SSL", std::move(more)));
  };
  EXPECT_THAT(refusal({}), HasSubstr("sasl.mechanism.inter.broker.protocol=GSSAPI: GSSAPI needs"));
  EXPECT_THAT(
      refusal({{kMechanism, "SCRAM-SHA-256"}}),
      HasSubstr("listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config: this broker needs"));
  EXPECT_THAT(refusal({{"ssl.truststore.location", "/nowhere"}}),
              HasSubstr("ssl.truststore.location=/nowhere: "));
}

TEST_F(PeerSecurityTest, ConnectionsFollowAKeyAndACertificateInTwoFiles) {
  const testing::InProcessBroker broker(
      {.properties = Settings("SSL", {{"ssl.client.auth", "required"}})});
  const MadeCertificate untrusted = MakeCertificate("untrusted", "");
  Write("tls.key", untrusted.key);
  Write("tls.crt", untrusted.certificate);
  const std::string variable = "${dir:" + dir_.path().string();
  const ConfigMap given =
      Settings("SSL", {{"config.providers", "dir"},
                       {"config.providers.dir.class", "DirectoryConfigProvider"},
                       {"ssl.keystore.location", ""},
                       {"ssl.keystore.key", variable + ":tls.key}"},
                       {"ssl.keystore.certificate.chain", variable + ":tls.crt}"}});
  StaticSettings settings(ParseBrokerConfig(given).value().config);
  const auto secure = ReadPeerSecurity({"SSL", SecurityProtocol::kSsl, kMechanism},
                                       [&settings] { return settings.Current(); });
  const auto is_served = [&] {
    const auto peer =
        PeerConnection::Open({"127.0.0.1", broker.port()}, {.secure = secure.value()});
    return peer && (*peer)->Call<protocol::MetadataResponse>(protocol::MetadataRequest());
  };
  std::signal(SIGPIPE, SIG_IGN);
  EXPECT_FALSE(is_served());
  Write("tls.key", broker_key_.key + "\n");
  Write("tls.crt", broker_key_.certificate);
  EXPECT_TRUE(is_served());
  Write("tls.key", untrusted.key);
  EXPECT_TRUE(is_served()) << "half a renewal leaves the last pair in use";
}

}  // namespace
}  // namespace gneiss::server
