// SPDX-License-Identifier: Apache-2.0
// The HTTP port with certificates and logins, and keys of tokens that are fetched from one.

#include "server/net/http/http_security.h"

#include <atomic>
#include <chrono>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "engine/testing/comes_true.h"
#include "engine/testing/manual_clock.h"
#include "engine/testing/temp_dir.h"
#include "protocol/base/base64.h"
#include "server/metadata/metadata_fold.h"
#include "server/net/http/http_client.h"
#include "server/net/http/http_server.h"
#include "server/net/http/remote_keys.h"
#include "server/security/hashes.h"
#include "server/security/key_store.h"
#include "server/security/scram.h"
#include "server/testing/certificates.h"

namespace gneiss::server {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// The key of RFC 7515 A.3.
constexpr const char* kKeys = R"({"keys":[{"kty":"EC","crv":"P-256",
    "x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
    "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]})";

class HttpSecurityTest : public ::testing::Test {
 protected:
  HttpSecurityTest() {
    std::ofstream(dir_ / "broker.pem") << certificate_.Both();
    MetadataFold fold;
    EXPECT_TRUE(fold.Apply(Offset(0), ScramRecord("alice", ScramMechanism::kSha256,
                                                  CredentialOf(ScramMechanism::kSha256, "wonder",
                                                               "salt", kScramIterationsMin))));
    EXPECT_TRUE(fold.Apply(
        Offset(1),
        AclRecord(Uuid::Random(), {.type = AclResourceType::kCluster, .name = "kafka-cluster"},
                  {.principal = "User:alice", .host = "*", .operation = AclOperation::kDescribe})));
    EXPECT_TRUE(fold.Apply(
        Offset(2),
        AclRecord(Uuid::Random(), {.type = AclResourceType::kTopic, .name = "orders"},
                  {.principal = "User:alice", .host = "*", .operation = AclOperation::kRead})));
    image_ = fold.Publish();
  }

  void Start(const std::string& protocol) {
    settings_["listener.security.protocol.map"] = "HTTP:" + protocol;
    settings_["listener.name.http.ssl.keystore.location"] = (dir_ / "broker.pem").string();
    settings_["listener.name.http.sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256";
    settings_["listener.name.http.plain.sasl.jaas.config"] =
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_root=\"r:oot\" "
        "user_bob=\"b\";";
    auto security = HttpSecurity::Read({.settings = [this] { return settings_; },
                                        .authorizer = authorizer_,
                                        .image = [this] { return image_; },
                                        .clock = Clock::System()});
    ASSERT_TRUE(security) << security.error().detail;
    security_ = std::move(*security);
    auto server = HttpServer::Start({.address = HttpServerOptions::Address{"localhost", 0},
                                     .routes = Routes(),
                                     .security = security_.get()});
    ASSERT_TRUE(server) << server.error().detail;
    server_ = std::move(*server);
  }
  RouteTable Routes() const {
    const auto handler = [this](const HttpRequest& request) { return Handle(request); };
    RouteTable routes;
    routes.Add({.method = "GET",
                .path = "/{name}",
                .origins = kNoPages,
                .permission = HttpPermission::Public(),
                .handler = handler});
    routes.Add({.method = "GET",
                .path = "/topics/{topic}",
                .origins = kNoPages,
                .permission = HttpPermission::OnResource(AclOperation::kRead,
                                                         AclResourceType::kTopic, "topic"),
                .handler = handler});
    return routes;
  }
  HttpResponse Handle(const HttpRequest& request) const {
    if (request.target.segments.at(0) == "keys") return {.body = keys_.load()};
    const HttpCaller& caller = request.caller;
    if (caller.may({.operation = AclOperation::kAlter})) return {.body = caller.user + " operator"};
    const bool may_describe = caller.may({.operation = AclOperation::kDescribe});
    return {.body = caller.user + (may_describe ? " visitor" : " stranger")};
  }
  std::string AskAs(const std::string& credentials, const std::string& more = "") {
    return GetAs(credentials, "/x", more);
  }
  std::string GetAs(const std::string& credentials, const std::string& path,
                    const std::string& more = "") {
    asio::io_context context;
    tcp::socket socket(context);
    socket.connect({asio::ip::address_v4::loopback(), server_->port()});
    std::string request = "GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + more;
    if (!credentials.empty()) request += "Authorization: Basic " + Base64(credentials) + "\r\n";
    asio::write(socket, asio::buffer(request + "\r\n"));
    std::string answer;
    boost::system::error_code error;
    asio::read(socket, asio::dynamic_buffer(answer), error);
    return answer.substr(answer.find("\r\n\r\n") + 4);
  }
  Result<std::string> Fetch(const std::string& path) {
    return FetchBody(
        {.url = Url(path), .trusted = {Trusted()}, .timeout = std::chrono::minutes(1)});
  }
  std::string Url(const std::string& path) const {
    return "https://localhost:" + std::to_string(server_->port()) + path;
  }
  std::string Trusted() const {
    return AsDer(*ReadKeyStore(certificate_.certificate, {}).value().others.at(0));
  }

  const engine::testing::TempDir dir_;
  const testing::MadeCertificate certificate_ = testing::MakeCertificate("localhost", "");
  AuthorizerConfig authorizer_{.enabled = true, .super_users = {"User:root"}};
  ConfigMap settings_;
  MetadataImagePtr image_;
  std::atomic<const char*> keys_ = "";  // what /keys shows
  std::unique_ptr<HttpSecurity> security_;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpSecurityTest, UsersLogInWithTheirPasswordsAndMayWhatTheirAclsSay) {
  Start("SASL_PLAINTEXT");
  EXPECT_EQ(AskAs(""), " stranger");
  EXPECT_EQ(AskAs("alice:wonder"), "alice visitor");
  EXPECT_EQ(AskAs("root:r:oot"), "root operator");
  EXPECT_EQ(AskAs("bob:b"), "bob stranger") << "no ACL is for him";
  for (const char* wrong :
       {"alice:wander", "alice:", "alice", ":wonder", "nobody:wonder", "bob:"}) {
    EXPECT_EQ(AskAs(wrong), " stranger") << wrong;
  }
}

TEST_F(HttpSecurityTest, RouteRequiresTheAclOfTheResourceInItsPath) {
  Start("SASL_PLAINTEXT");
  EXPECT_EQ(GetAs("alice:wonder", "/topics/%6Frders"), "alice visitor");
  EXPECT_EQ(GetAs("alice:wonder", "/topics/wages"), "User:alice may not READ topic wages\n");
  EXPECT_EQ(GetAs("alice:wander", "/topics/orders"), "authentication required\n");
  EXPECT_EQ(GetAs("", "/topics/orders"), "authentication required\n");
  EXPECT_THAT(GetAs("alice:wonder", "/topics/orders", "Origin: null\r\n"),
              HasSubstr("web pages are not allowed"));
}

TEST_F(HttpSecurityTest, SecondServiceHasItsOwnSecurityProtocolAndRoutes) {
  Start("SASL_SSL,OTHER:PLAINTEXT");
  const auto security = HttpSecurity::Read({.settings = [this] { return settings_; },
                                            .authorizer = authorizer_,
                                            .image = [this] { return image_; },
                                            .clock = Clock::System(),
                                            .listener_name = "OTHER"});
  const auto other = HttpServer::Start({.address = HttpServerOptions::Address{"127.0.0.1", 0},
                                        .routes = {},
                                        .handler_threads = 1,
                                        .security = security.value().get()});
  const auto body =
      FetchBody({.url = "http://127.0.0.1:" + std::to_string(other.value()->port()) + "/x",
                 .trusted = {},
                 .timeout = std::chrono::minutes(1)});
  ASSERT_FALSE(body);
  EXPECT_THAT(body.error().detail, HasSubstr("status 404"));
  EXPECT_EQ(Fetch("/x").value(), " stranger");
}

// A browser sends what its user has typed in once with the requests of any page.
TEST_F(HttpSecurityTest, APageOfSomebodyElseIsRefusedDespiteCredentials) {
  Start("SASL_PLAINTEXT");
  EXPECT_THAT(AskAs("root:r:oot", "Origin: http://other.example\r\n"), HasSubstr("web pages"));
}

TEST_F(HttpSecurityTest, WithoutLoginsWhoIsOnThisMachineIsTheOperator) {
  authorizer_.enabled = false;
  Start("PLAINTEXT");
  EXPECT_EQ(AskAs(""), " operator");
  EXPECT_EQ(AskAs("alice:wander"), " operator");
}

TEST_F(HttpSecurityTest, HttpsIsServedWithTheCertificateOfTheSettings) {
  Start("SSL");
  const auto body = Fetch("/x");
  ASSERT_TRUE(body) << body.error().detail;
  EXPECT_EQ(*body, " visitor");
  const auto distrusted = FetchBody(
      {.url = Url("/x"),
       .trusted = {AsDer(*ReadKeyStore(testing::MakeCertificate("localhost", "").certificate, {})
                              .value()
                              .others.at(0))},
       .timeout = std::chrono::minutes(1)});
  ASSERT_FALSE(distrusted);
  EXPECT_THAT(distrusted.error().detail, HasSubstr("SSL certificate"));
}

TEST_F(HttpSecurityTest, WhatCannotWorkIsRefusedInASentence) {
  const auto refusal = [this] {
    const auto refused = HttpSecurity::Read({.settings = [this] { return settings_; },
                                             .authorizer = authorizer_,
                                             .image = [this] { return image_; },
                                             .clock = Clock::System()});
    return refused ? "" : refused.error().detail;
  };
  settings_ = {{"listener.security.protocol.map", "HTTP:SSL"}};
  EXPECT_THAT(refusal(), StartsWith("listener.name.http.ssl.keystore.location: TLS"));
  settings_["ssl.keystore.location"] = "/gone.pem";
  EXPECT_THAT(refusal(),
              StartsWith("ssl.keystore.location=/gone.pem: the file cannot be read (for the HTTP"));
}

// Those that were made at run time are known only once the data is open, which is after the start.
TEST_F(HttpSecurityTest, OtherSettingsHoldFromTheNextConnectionOn) {
  engine::testing::ManualClock clock;
  settings_ = {{"listener.security.protocol.map", "HTTP:PLAINTEXT"}};
  const auto security = HttpSecurity::Read({.settings = [this] { return settings_; },
                                            .authorizer = authorizer_,
                                            .image = [this] { return image_; },
                                            .clock = clock});
  ASSERT_TRUE(security) << security.error().detail;
  EXPECT_EQ((*security)->tls(), nullptr);
  settings_["listener.security.protocol.map"] = "HTTP:SSL";
  settings_["listener.name.http.ssl.keystore.location"] = (dir_ / "broker.pem").string();
  clock.Advance(1000);
  // A connection waits for the new settings to be loaded, but only for half a second.
  const TimePoint wait_end = Clock::System().Now() + std::chrono::milliseconds(500);
  EXPECT_TRUE((*security)->tls() != nullptr || Clock::System().Now() >= wait_end);
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return (*security)->tls() != nullptr; }));
  settings_["listener.name.http.ssl.keystore.location"] = (dir_ / "missing.pem").string();
  clock.Advance(1000);
  EXPECT_NE((*security)->tls(), nullptr) << "what cannot be read changes nothing";
}

TEST_F(HttpSecurityTest, NobodyWaitsForAnIssuerThatDoesNotAnswer) {
  engine::testing::ManualClock clock;
  std::promise<void> answer;
  std::atomic<bool> has_answered = false;
  const auto fetch = [&](const KeysAddress&,
                         TokenRules rules) -> Result<std::shared_ptr<const BearerTokens>> {
    answer.get_future().wait_for(std::chrono::seconds(20));
    has_answered = true;
    return BearerTokens::Make(kKeys, std::move(rules));
  };
  settings_ = {{"listener.security.protocol.map", "HTTP:PLAINTEXT"}};
  const auto security = HttpSecurity::Read({.settings = [this] { return settings_; },
                                            .authorizer = authorizer_,
                                            .image = [this] { return image_; },
                                            .clock = clock,
                                            .fetch_tokens = fetch});
  ASSERT_TRUE(security) << security.error().detail;
  settings_ = {{"listener.security.protocol.map", "HTTP:SASL_PLAINTEXT"},
               {"listener.name.http.sasl.enabled.mechanisms", "OAUTHBEARER"},
               {"sasl.oauthbearer.jwks.endpoint.url", "https://issuer.example/keys"},
               {"sasl.oauthbearer.expected.issuer", "joe"},
               {"sasl.oauthbearer.expected.audience", "gneiss"}};
  clock.Advance(1000);
  (*security)->tls();
  EXPECT_FALSE(has_answered);
  EXPECT_FALSE((*security)->demands_login());
  answer.set_value();
  while (!(*security)->demands_login()) std::this_thread::yield();
}

TEST_F(HttpSecurityTest, KeysOfTokensAreFetchedAndRenewed) {
  // Signed by the key.
  constexpr const char* kToken =
      "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLm"
      "NvbS9pc19yb290Ijp0cnVlfQ.DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmW"
      "QxfKTUJqPP3-Kg6NU1Q";
  keys_ = R"({"keys":[{"kty":"EC","crv":"P-256","kid":"old",
    "x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4",
    "y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"}]})";
  Start("SSL");
  RemoteKeys remote;
  const KeysAddress address{.url = Url("/keys"),
                            .trusted = {Trusted()},
                            .timeout = std::chrono::minutes(1),
                            .refresh_interval = std::chrono::milliseconds(5),
                            .retry_min = std::chrono::milliseconds(5),
                            .retry_max = std::chrono::milliseconds(5)};
  const auto tokens = remote.Fetch(
      address,
      {.audiences = {}, .issuer = "joe", .user_claim = "iss", .requires_issued_at = false});
  ASSERT_TRUE(tokens) << tokens.error().detail;
  constexpr TimestampMs kNow = 1'300'819'379'000;
  EXPECT_FALSE((*tokens)->Check(kToken, kNow));
  keys_ = kKeys;
  while (!(*tokens)->Check(kToken, kNow)) std::this_thread::yield();
}

}  // namespace
}  // namespace gneiss::server
