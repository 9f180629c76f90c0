// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/config/broker_change.h"
#include "server/config/broker_config_parser.h"
#include "server/config/config_schema.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

Result<UpstreamConfig> ParseUpstream(ConfigMap settings) {
  settings.try_emplace("upstream.bootstrap.servers", "upstream.invalid:1");
  GNEISS_ASSIGN_OR_RETURN(const auto parsed, ParseBrokerConfig(settings));
  EXPECT_THAT(parsed.warnings, ::testing::IsEmpty());
  GNEISS_ASSIGN_OR_RETURN(const auto config, ReadUpstreamConfig(parsed.config.static_values));
  return config.value();
}

std::string UpstreamError(ConfigMap settings) {
  const auto config = ParseUpstream(std::move(settings));
  return config ? "" : config.error().detail;
}

TEST(UpstreamConfigTest, AllButInternalTopicsAreCachedByDefault) {
  EXPECT_FALSE(ReadUpstreamConfig({}).value());
  const UpstreamConfig config = ParseUpstream({}).value();
  EXPECT_EQ(config.ModeFor("orders"), UpstreamMode::kCache);
  EXPECT_EQ(config.ModeFor("__consumer_offsets"), UpstreamMode::kLocal);
  EXPECT_TRUE(config.groups.Matches("any"));
}

TEST(UpstreamConfigTest, TheFirstPatternThatMatchesTheWholeNameWins) {
  const UpstreamConfig config = ParseUpstream({{"upstream.forward.topics", "a"},
                                               {"upstream.mirror.topics", "a|b{1,2}"},
                                               {"upstream.groups", ""}})
                                    .value();
  EXPECT_EQ(config.ModeFor("a"), UpstreamMode::kForward);
  EXPECT_EQ(config.ModeFor("b"), UpstreamMode::kMirror);
  EXPECT_EQ(config.ModeFor("ab"), UpstreamMode::kLocal);
  EXPECT_FALSE(config.groups.Matches(""));
}

TEST(UpstreamConfigTest, AnErrorNamesKeyAndValue) {
  for (const auto& [key, value] : ConfigMap{{"upstream.bootstrap.servers", "noport"},
                                            {"upstream.forward.topics", "a,b"},
                                            {"upstream.mirror.topics", "*"},
                                            {"upstream.address.map", "a:1=b"},
                                            {"upstream.tunnel.url", "socks4://a:1"},
                                            {"upstream.refresh.ms", "0"},
                                            {"upstream.sasl.mechanism", "NTLM"},
                                            {"upstream.security.protocol", "SASL_SSL"}}) {
    EXPECT_THAT(UpstreamError({{key, value}}), HasSubstr(key + "=" + value + ": "));
  }
  EXPECT_THAT(UpstreamError({{"upstream.security.protocol", "SSL"},
                             {"upstream.ssl.truststore.location", "missing.pem"}}),
              HasSubstr("upstream.ssl.truststore.location=missing.pem: "));
}

TEST(UpstreamConfigTest, TheWildcardMapsAllOtherAddresses) {
  const Route route =
      ParseUpstream({{"upstream.address.map", "*=c:3, A:1 = [::1]:2"}}).value().route;
  EXPECT_EQ(route.TargetOf({"a", 1}), (HostPort{"::1", 2}));
  EXPECT_EQ(route.TargetOf({"a", 2}), (HostPort{"c", 3}));
}

TEST(UpstreamConfigTest, MskIamNeedsTlsAndIgnoresNoOption) {
  ConfigMap settings{{"upstream.sasl.mechanism", "AWS_MSK_IAM"},
                     {"upstream.sasl.jaas.config", "IAMLoginModule required awsRoleArn=a;"}};
  EXPECT_THAT(UpstreamError(settings), HasSubstr("must be SASL_SSL"));
  settings["upstream.security.protocol"] = "SASL_SSL";
  EXPECT_THAT(UpstreamError(settings), HasSubstr("without options"));
}

TEST(UpstreamConfigTest, SecretsAreNeitherShownNorStored) {
  for (const char* key :
       {"upstream.sasl.jaas.config", "upstream.ssl.keystore.key", "upstream.ssl.key.password",
        "upstream.sasl.password", "upstream.tunnel.password"}) {
    EXPECT_TRUE(IsSensitive(BrokerKeyOf(key))) << key;
    EXPECT_FALSE(CheckBrokerConfig("1", key, "x", BrokerConfig())) << key;
  }
  for (const char* jaas :
       {"hunter2", "PlainLoginModule required password=\"hunter2",
        "PlainLoginModule required password=a hunter2;", "PlainLoginModule hunter2;"}) {
    const std::string error = UpstreamError({{"upstream.security.protocol", "SASL_PLAINTEXT"},
                                             {"upstream.sasl.mechanism", "PLAIN"},
                                             {"upstream.sasl.jaas.config", jaas}});
    EXPECT_THAT(error, HasSubstr("upstream.sasl.jaas.config"));
    EXPECT_THAT(error, ::testing::Not(HasSubstr("hunter2")));
  }
}

}  // namespace

}  // namespace gneiss::server
