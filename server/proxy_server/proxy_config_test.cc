// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/proxy_config.h"

#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/config/broker_config_parser.h"

namespace gneiss::server::proxy {
namespace {

Result<ProxyConfig> ReadWith(ConfigMap settings) {
  settings.insert({{"upstream.bootstrap.servers", "central:9092"},
                   {"listeners", "SSL://127.0.0.1:0"},
                   {"log.dirs", "unused"}});
  GNEISS_ASSIGN_OR_RETURN(const auto parsed, ParseBrokerConfig(settings));
  return ReadProxyConfig(parsed.config);
}

TEST(ProxyConfigTest, NodeIdsKeepTheirOrder) {
  EXPECT_THAT(ReadWith({{kNodeIdsKey, "7, 1-2"}}).value().node_ids,
              ::testing::ElementsAre(BrokerId(7), BrokerId(1), BrokerId(2)));
}

TEST(ProxyConfigTest, AnErrorNamesKeyAndValue) {
  const std::pair<std::string, std::string> wrong[] = {
      {kNodeIdsKey, "3-1"},
      {kNodeIdsKey, "-1"},
      {kNodeIdsKey, "1,1"},
      {kNodeIdsKey, "0-2147483647"},
      {kFaultsFileKey, "rules.json"},
      {kSniHostKey, "example.com"},
      {kSniHostKey, "{id}.{id}"},
      {kSniHostKey, "b{id}:9092"},
      {"upstream.cache.topics", "a"},
      {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}};
  for (const auto& [key, value] : wrong) {
    const auto read = ReadWith({{key, value}});
    ASSERT_FALSE(read) << value;
    EXPECT_THAT(read.error().detail, ::testing::StartsWith(key + "=" + value));
  }
}

TEST(ProxyConfigTest, SaslSettingsAreNeverIgnored) {
  const ConfigMap::value_type sasl("upstream.security.protocol", "SASL_PLAINTEXT");
  EXPECT_EQ(ReadWith({sasl}).value().authentication, Authentication::kClients);
  EXPECT_FALSE(ReadWith({sasl, {"sasl.enabled.mechanisms", "PLAIN"}}));
  EXPECT_FALSE(ReadWith({sasl, {"upstream.sasl.mechanism", "PLAIN"}}));
  EXPECT_FALSE(ReadWith({{"upstream.sasl.mechanism", "PLAIN"}}));
}

TEST(ProxyConfigTest, OnlyAWholeServerNameChoosesANode) {
  const SniPattern sni = *ReadWith({{kSniHostKey, "b-{id}.Example"}}).value().sni;
  EXPECT_EQ(sni.NodeOf("B-12.example"), BrokerId(12));
  for (const char* const host :
       {"", "b-.example", "b--1.example", "b-01.example", "c-1.example", "b-1.example.com"})
    EXPECT_EQ(sni.NodeOf(host), std::nullopt) << host;
}

}  // namespace
}  // namespace gneiss::server::proxy
