// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/client_properties.h"

#include <chrono>
#include <csignal>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "protocol/base/base64.h"
#include "protocol/base/text.h"
#include "protocol/messages/api_versions.h"
#include "server/net/client/client_credentials.h"
#include "server/testing/certificates.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {
namespace {

template <class T>
Error ClientErrorOf(const Result<T>& result) {
  return result ? Error{Errc::kInternal, ""} : result.error();
}

// A broker that requires client certificates. Its own certificate is not for its address.
class ClientTlsTest : public ::testing::Test {
 protected:
  ClientTlsTest() { std::signal(SIGPIPE, SIG_IGN); }

  std::string Write(const std::string& name, const std::string& text) const {
    std::ofstream(dir_.path() / name) << text;
    return (dir_.path() / name).string();
  }

  Status Call(const ClientProperties& properties) const {
    GNEISS_ASSIGN_OR_RETURN(const ClientTls tls, ReadClientTls(properties));
    GNEISS_ASSIGN_OR_RETURN(
        BlockingClient client,
        BlockingClient::Connect("127.0.0.1", broker_.port(), std::chrono::minutes(1)));
    GNEISS_RETURN_IF_ERROR(BeginTls(client, tls.context, "127.0.0.1", tls.host_check));
    GNEISS_RETURN_IF_ERROR(client.Send(protocol::ApiVersionsRequest(), 0));
    GNEISS_RETURN_IF_ERROR(client.Receive<protocol::ApiVersionsResponse>(0));
    return {};
  }

  // Empty on success.
  std::string ErrorWithoutHostCheck(ClientProperties properties) const {
    properties["ssl.endpoint.identification.algorithm"] = "";
    return ClientErrorOf(Call(properties)).detail;
  }

  const engine::testing::TempDir dir_;
  const testing::MadeCertificate ca_ = testing::MakeCertificate("ca", "");
  const testing::MadeCertificate own_ = testing::MakeCertificate("node", "", &ca_);
  const std::string ca_file_ = Write("ca.pem", ca_.certificate);
  const std::string own_file_ = Write("own.pem", own_.Both());
  const ClientProperties listener_ = {{"listeners", "SSL://127.0.0.1:0"},
                                      {"ssl.client.auth", "required"},
                                      {"ssl.keystore.location", own_file_},
                                      {"ssl.truststore.location", ca_file_}};
  const testing::InProcessBroker broker_ = testing::InProcessBroker({.properties = listener_});
};

TEST_F(ClientTlsTest, JavaAndLibrdkafkaSettingsGiveMutualTls) {
  EXPECT_EQ(ErrorWithoutHostCheck(
                {{"ssl.truststore.location", ca_file_}, {"ssl.keystore.location", own_file_}}),
            "");
  EXPECT_EQ(ErrorWithoutHostCheck({{"ssl.ca.location", ca_file_},
                                   {"ssl.certificate.location", own_file_},
                                   {"ssl.key.location", own_file_}}),
            "");
  EXPECT_EQ(ErrorWithoutHostCheck({{"ssl.ca.pem", ca_.certificate},
                                   {"ssl.certificate.pem", own_.certificate},
                                   {"ssl.key.pem", own_.key}}),
            "");
  EXPECT_NE(ErrorWithoutHostCheck({{"ssl.ca.location", ca_file_}}), "");
}

TEST_F(ClientTlsTest, ServerCertificateAndHostAreVerifiedByDefault) {
  EXPECT_THAT(ErrorWithoutHostCheck({{"ssl.keystore.location", own_file_}}),
              ::testing::HasSubstr("is not accepted"));
  EXPECT_THAT(ClientErrorOf(Call({{"ssl.ca.location", ca_file_}})).detail,
              ::testing::HasSubstr("IP address mismatch"));
}

TEST(ClientPropertiesTest, ErrorCodesDistinguishMissingFromInvalidStores) {
  const engine::testing::TempDir dir;
  const auto code = [](const std::string& name, const std::string& value) {
    return ClientErrorOf(ReadClientTls({{name, value}})).code;
  };
  EXPECT_EQ(code("ssl.truststore.location", (dir.path() / "absent").string()), Errc::kNotFound);
  EXPECT_EQ(code("ssl.truststore.certificates", "text"), Errc::kInvalidArgument);
  const std::string mismatched =
      testing::MakeCertificate("a", "").key + testing::MakeCertificate("b", "").certificate;
  EXPECT_EQ(code("ssl.keystore.key", mismatched), Errc::kInvalidArgument);
}

TEST(ClientPropertiesTest, JaasConfigTakesPrecedenceOverSaslUsername) {
  const ClientProperties properties = {
      {"sasl.jaas.config",
       R"(ScramLoginModule required username="a" password="b" tokenauth="TRUE";)"},
      {"sasl.mechanism", "SCRAM-SHA-256"},
      {"sasl.username", "other"}};
  const SaslLogin credentials = ReadClientCredentials(properties, nullptr).value();
  EXPECT_EQ(credentials.user, "a");
  EXPECT_EQ(credentials.password, "b");
  EXPECT_TRUE(credentials.by_token);
}

TEST(ClientPropertiesTest, JavaAndLibrdkafkaSettingsGiveAnUnsecuredJwt) {
  const ClientProperties java = {
      {"sasl.jaas.config",
       "OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=alice "
       "unsecuredLoginListClaim_scope='|a|b' unsecuredLoginExtension_id=x;"}};
  const ClientProperties librdkafka = {
      {"enable.sasl.oauthbearer.unsecure.jwt", "true"},
      {"sasl.oauthbearer.config", "principal=alice scope=a,b extension_id=x"}};
  for (ClientProperties properties : {java, librdkafka}) {
    properties["sasl.mechanism"] = "OAUTHBEARER";
    const std::string message =
        ReadClientCredentials(properties, nullptr).value().bearer_message().value();
    const auto parts = Split(message, '.');
    ASSERT_THAT(parts, ::testing::ElementsAre("n,,\1auth=Bearer eyJhbGciOiJub25lIn0", ::testing::_,
                                              "\1id=x\1\1"));
    EXPECT_THAT(FromBase64Url(parts[1]).value(),
                ::testing::StartsWith(R"({"sub":"alice","scope":["a","b"],"iat":)"));
  }
}

TEST(ClientPropertiesTest, UnknownSecurityProtocolDoesNotFallBackToPlaintext) {
  EXPECT_EQ(ReadClientProtocol({{"security.protocol", "ssl"}}).value(), SecurityProtocol::kSsl);
  EXPECT_FALSE(ReadClientProtocol({{"security.protocol", "TLS"}}).has_value());
  EXPECT_FALSE(ReadClientProtocol({{"security.protocol", ""}}).has_value());
}

}  // namespace
}  // namespace gneiss::server
