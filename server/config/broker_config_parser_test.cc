// SPDX-License-Identifier: Apache-2.0
#include "server/config/broker_config_parser.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <string>
#include <vector>

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string Refusal(const ConfigMap& properties) {
  const Result<ParsedBrokerConfig> parsed = ParseBrokerConfig(properties);
  return parsed.has_value() ? "accepted" : parsed.error().detail;
}

TEST(BrokerConfigParserTest, NothingGivenIsALocalBrokerOnPort9092) {
  const ParsedBrokerConfig parsed = *ParseBrokerConfig({});
  ASSERT_EQ(parsed.config.listeners.size(), 1u);
  EXPECT_EQ(parsed.config.listeners[0].host, "127.0.0.1");
  EXPECT_EQ(parsed.config.listeners[0].port, 9092);
  EXPECT_EQ(parsed.config.node_id, BrokerId(1));
  EXPECT_EQ(parsed.config.static_values.at("listeners"), "PLAINTEXT://127.0.0.1:9092");
}

// The file that Kafka ships for a combined node.
TEST(BrokerConfigParserTest, AStockCombinedNodesFileWorks) {
  const ParsedBrokerConfig parsed = *ParseBrokerConfig(
      {{"process.roles", "broker,controller"},
       {"node.id", "7"},
       {"controller.quorum.bootstrap.servers", "localhost:9093"},
       {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
       {"inter.broker.listener.name", "PLAINTEXT"},
       {"advertised.listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"},
       {"controller.listener.names", "CONTROLLER"},
       {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL"},
       {"log.dirs", "/tmp/a, /tmp/b"},
       {"log.retention.hours", "168"},
       {"group.initial.rebalance.delay.ms", "0"}});
  EXPECT_EQ(parsed.config.listeners.size(), 1u);
  EXPECT_EQ(parsed.config.listeners[0].host, "");
  ASSERT_EQ(parsed.config.advertised_listeners.size(), 1u);
  EXPECT_EQ(parsed.config.advertised_listeners[0].host, "localhost");
  EXPECT_THAT(parsed.config.log_dirs, ElementsAre("/tmp/a", "/tmp/b"));
  EXPECT_EQ(parsed.config.group_initial_rebalance_delay.count(), 0);
  EXPECT_THAT(parsed.warnings, IsEmpty());
}

TEST(BrokerConfigParserTest, ABrokerThatMayBeMeantForAClusterWarnsThatItRunsAlone) {
  const auto warns = [](const char* key, const char* value) {
    const auto parsed = ParseBrokerConfig({{"process.roles", "broker,controller"},
                                           {"node.id", "2"},
                                           {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                                           {"advertised.listeners", "PLAINTEXT://kafka-2:9092"},
                                           {"controller.listener.names", "CONTROLLER"},
                                           {key, value}});
    return ::testing::Value(parsed.value().warnings, ::testing::Contains(HasSubstr("runs alone")));
  };
  EXPECT_TRUE(warns("zookeeper.connect", "zookeeper:2181"));
  EXPECT_FALSE(warns("zookeeper.connect", ""));
  const char* const servers = "controller.quorum.bootstrap.servers";
  EXPECT_TRUE(warns(servers, "kafka-1:9093"));
  EXPECT_TRUE(warns(servers, "localhost:19093"));
  EXPECT_FALSE(warns(servers, "kafka-2:9093"));
  EXPECT_FALSE(warns(servers, "kafka-1:9093,kafka-2:9093"));
}

TEST(BrokerConfigParserTest, ACommaTooManyNamesNoDirectory) {
  EXPECT_THAT(ParseBrokerConfig({{"log.dirs", "/a,,/b,"}})->config.log_dirs,
              ElementsAre("/a", "/b"));
  EXPECT_THAT(Refusal({{"log.dirs", ","}}), HasSubstr("log.dirs"));
}

TEST(BrokerConfigParserTest, AWrongValueIsASentenceWithKeyAndValue) {
  EXPECT_THAT(Refusal({{"num.partitions", "many"}}), HasSubstr("num.partitions=many"));
  EXPECT_THAT(Refusal({{"num.partitions", "0"}}), HasSubstr("1..2147483647"));
  EXPECT_THAT(Refusal({{"message.max.bytes", "2147483648"}}), HasSubstr("0..2147483647"));
  EXPECT_THAT(Refusal({{"log.retention.hours", "7d"}}), HasSubstr("without a unit"));
  EXPECT_THAT(Refusal({{"log.retention.hours", "168  # a week"}}), HasSubstr("a comment needs"));
  EXPECT_THAT(Refusal({{"listeners", "\"PLAINTEXT://:9092\""}}), HasSubstr("quotation marks"));
  EXPECT_THAT(Refusal({{"node.id", "${ID}"}}), HasSubstr("config.providers"));
  EXPECT_EQ(Refusal({{"num.partitions", "0"}}),
            "num.partitions=0: it is out of range (allowed: 1..2147483647)");
  EXPECT_THAT(Refusal({{"listeners", "127.0.0.1:9092"}}), HasSubstr("NAME://host:port"));
  EXPECT_THAT(Refusal({{"listeners", "PLAINTEXT://:70000"}}), HasSubstr("65535"));
  EXPECT_THAT(Refusal({{"listeners", "PLAINTEXT://my host:9092"}}), HasSubstr("the host may"));
  EXPECT_THAT(Refusal({{"listeners", "PLAINTEXT://:1,PLAINTEXT://:2"}}), HasSubstr("twice"));
  EXPECT_THAT(Refusal({{"listeners", ""}}), HasSubstr("listeners="));
  EXPECT_THAT(Refusal({{"advertised.listeners", "EXTERNAL://a:1"}}), HasSubstr("EXTERNAL"));
  EXPECT_THAT(Refusal({{"advertised.listeners", "PLAINTEXT://0.0.0.0:1"}}), HasSubstr("reach"));
  EXPECT_THAT(Refusal({{"max.connections.per.ip.overrides", "a"}}), HasSubstr("address:count"));
  EXPECT_THAT(Refusal({{"log.dirs", ""}}), HasSubstr("log.dirs"));
}

// Such times are added to the clock, which counts in nanoseconds.
TEST(BrokerConfigParserTest, TheLongestTimesThatKafkaTakesEndAfterNow) {
  const BrokerConfig config =
      ParseBrokerConfig({{"offsets.retention.check.interval.ms", "9223372036854775807"},
                         {"log.cleaner.backoff.ms", "9223372036854775807"}})
          ->config;
  const auto now = std::chrono::steady_clock::now();
  EXPECT_GT(now + config.offsets_retention_check_interval, now);
  EXPECT_GT(now + config.log_cleaner_backoff, now);
}

TEST(BrokerConfigParserTest, IncompleteClusterSettingsStopTheStart) {
  EXPECT_THAT(Refusal({{"process.roles", "controller"}}), HasSubstr("controller.listener.names"));
  EXPECT_THAT(Refusal({{"controller.quorum.bootstrap.servers", "c:9093"}}), HasSubstr("quorum"));
}

TEST(BrokerConfigParserTest, OnlyKafkasOwnAuthorizerIsKnown) {
  constexpr const char* kStandard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  EXPECT_THAT(Refusal({{"authorizer.class.name", "a.b.C"}}), HasSubstr("StandardAuthorizer"));
  const auto parsed = ParseBrokerConfig({{"authorizer.class.name", kStandard},
                                         {"super.users", "User:admin; User:CN=a,O=b"},
                                         {"allow.everyone.if.no.acl.found", "true"}});
  ASSERT_TRUE(parsed) << parsed.error().detail;
  EXPECT_TRUE(parsed->config.authorizer.enabled);
  EXPECT_TRUE(parsed->config.authorizer.allow_without_acl);
  EXPECT_EQ(parsed->config.authorizer.super_users.size(), 2u);
  EXPECT_THAT(Refusal({{"authorizer.class.name", kStandard}, {"super.users", "admin"}}),
              HasSubstr("User:alice"));
  EXPECT_FALSE(ParseBrokerConfig({{"super.users", "User:admin"}})->config.authorizer.enabled);
}

// Files of Kafka 2 and 3 name it, as do most compose files with ACLs.
TEST(BrokerConfigParserTest, TheAuthorizerThatWentWithZooKeeperIsTakenForKafkas) {
  for (const char* former :
       {"kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"}) {
    const auto parsed = ParseBrokerConfig({{"authorizer.class.name", former}});
    ASSERT_TRUE(parsed) << parsed.error().detail;
    EXPECT_TRUE(parsed->config.authorizer.enabled);
    EXPECT_FALSE(parsed->config.authorizer.allow_without_acl);
    EXPECT_THAT(parsed->warnings, ElementsAre(HasSubstr("StandardAuthorizer")));
  }
}

// With the passwords of sasl.jaas.config in their place, others could log in.
TEST(BrokerConfigParserTest, AClassThatChecksLoginsIsNotPassedOver) {
  const std::string name = "sasl.server.callback.handler.class";
  for (const std::string prefix : {"", "listener.name.external.plain."}) {
    EXPECT_THAT(Refusal({{prefix + name, "com.example.Ldap"}}), HasSubstr("no Java classes"));
    EXPECT_EQ(Refusal({{prefix + name, ""}}), "accepted");
  }
  const auto parsed = ParseBrokerConfig(
      {{name, "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"}});
  ASSERT_TRUE(parsed);
  EXPECT_THAT(parsed->warnings, IsEmpty());
}

TEST(BrokerConfigParserTest, IPv6ListenersMayDoWithoutTheirBrackets) {
  for (const char* listener : {"PLAINTEXT://[::1]:9092", "PLAINTEXT://::1:9092"}) {
    const ParsedBrokerConfig parsed = *ParseBrokerConfig({{"listeners", listener}});
    EXPECT_EQ(parsed.config.listeners[0].host, "::1");
    EXPECT_EQ(parsed.config.static_values.at("listeners"), "PLAINTEXT://[::1]:9092");
  }
}

TEST(BrokerConfigParserTest, AMapOfProtocolsIsReadAsKafkaReadsIt) {
  const auto taken = [](const char* map) {
    return ParseBrokerConfig(
               {{"listeners", "INTERNAL://:9092"}, {"listener.security.protocol.map", map}})
        .has_value();
  };
  for (const char* good : {"INTERNAL:PLAINTEXT", "INTERNAL:PLAINTEXT,", "internal:plaintext",
                           " INTERNAL : PLAINTEXT , X:SSL", "INTERNAL:SSL,INTERNAL:PLAINTEXT"}) {
    EXPECT_TRUE(taken(good)) << good;
  }
  for (const char* bad : {"", "INTERNAL", "INTERNAL:TLS", "X:SSL", "INTERNAL:PLAINTEXT,,X:SSL",
                          "INTERNAL:PLAINTEXT,:SSL", "INTERNAL:PLAINTEXT,internal:PLAINTEXT"}) {
    EXPECT_FALSE(taken(bad)) << bad;
  }
}

// A port is often published under the name that the machine has for itself.
TEST(BrokerConfigParserTest, AnAdvertisedListenerMayLeaveItsHostOut) {
  const auto parsed = ParseBrokerConfig({{"advertised.listeners", "PLAINTEXT://:9092"}});
  ASSERT_TRUE(parsed);
  EXPECT_EQ(parsed->config.advertised_listeners.at(0).host, "");
}

TEST(BrokerConfigParserTest, SettingsThatNameAListenerNeedOneOfThisName) {
  const ConfigMap internal{{"listeners", "INTERNAL://:9092"},
                           {"listener.security.protocol.map", "INTERNAL:PLAINTEXT"}};
  const auto with = [&internal](const char* name, const char* value) {
    ConfigMap settings = internal;
    settings[name] = value;
    return Refusal(settings);
  };
  EXPECT_EQ(with("inter.broker.listener.name", "internal"), "accepted");
  EXPECT_THAT(with("inter.broker.listener.name", "REPLICATION"), HasSubstr("no such listener"));
  EXPECT_THAT(with("security.inter.broker.protocol", "SSL"), HasSubstr("no listener"));
  EXPECT_THAT(with("early.start.listeners", "OTHER"), HasSubstr("no such listener"));
}

// With a retention of 0 the broker would delete what it has just acknowledged.
TEST(BrokerConfigParserTest, ARetentionOfNothingDoesNotStart) {
  for (const char* name : {"log.retention.hours", "log.retention.minutes", "log.retention.ms"}) {
    const std::string refusal = Refusal({{name, "0"}});
    EXPECT_THAT(refusal, HasSubstr(std::string(name) + "=0"));
    EXPECT_THAT(refusal, HasSubstr("allowed"));
    EXPECT_EQ(Refusal({{name, "-1"}}), "accepted");
  }
  EXPECT_EQ(Refusal({{"log.retention.hours", "0"}, {"log.retention.ms", "1000"}}), "accepted");
  EXPECT_THAT(Refusal({{"log.retention.hours", "1"}, {"log.retention.minutes", "0"}}),
              HasSubstr("log.retention.minutes=0"));
}

TEST(BrokerConfigParserTest, ABrokerThatNobodyCouldConnectToDoesNotStart) {
  for (const char* name : {"max.connections", "max.connection.creation.rate",
                           "max.connections.per.ip", "listener.name.plaintext.max.connections",
                           "socket.request.max.bytes", "connections.max.idle.ms"}) {
    EXPECT_THAT(Refusal({{name, "0"}}), HasSubstr(std::string(name) + "=0"));
  }
  EXPECT_EQ(Refusal({{"max.connections.per.ip", "0"},
                     {"max.connections.per.ip.overrides", "127.0.0.1:5"}}),
            "accepted");
}

TEST(BrokerConfigParserTest, ZeroesThatKafkaAndTheFirstReleaseServeWithAreAccepted) {
  EXPECT_EQ(Refusal({{"log.retention.bytes", "0"}}), "accepted");
  for (const std::string limit : {"max.connections", "max.connection.creation.rate"}) {
    EXPECT_EQ(Refusal({{"listeners", "PLAINTEXT://:9092,OLD://:9094"},
                       {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OLD:PLAINTEXT"},
                       {"listener.name.old." + limit, "0"}}),
              "accepted");
  }
}

TEST(BrokerConfigParserTest, TwoNumbersForOneNodeAreRefused) {
  EXPECT_THAT(Refusal({{"broker.id", "1"}, {"node.id", "2"}}), HasSubstr("node.id"));
  EXPECT_EQ(ParseBrokerConfig({{"broker.id", "4"}})->config.node_id, BrokerId(4));
  EXPECT_EQ(ParseBrokerConfig({{"broker.id", "-1"}})->config.node_id, BrokerId(1));
  EXPECT_THAT(Refusal({{"controller.quorum.voters", "2@localhost:9093"}}), HasSubstr("node.id"));
}

TEST(BrokerConfigParserTest, TheOnlyVoterMayHaveAnyAddress) {
  for (const char* voter : {"1@localhost:9093", "1@[::1]:9093", "1@:9093"}) {
    EXPECT_EQ(Refusal({{"controller.quorum.voters", voter}}), "accepted");
  }
  EXPECT_THAT(Refusal({{"controller.quorum.voters", "1@[:9093"}}), HasSubstr("ID@HOST:PORT"));
}

TEST(BrokerConfigParserTest, VariablesArePutInBeforeAnythingIsRead) {
  ::setenv("GNEISS_TEST_PARTITIONS", "7", 1);
  const auto parsed =
      ParseBrokerConfig({{"config.providers", "env"},
                         {"config.providers.env.class",
                          "org.apache.kafka.common.config.provider.EnvVarConfigProvider"},
                         {"num.partitions", "${env:GNEISS_TEST_PARTITIONS}"}});
  ASSERT_TRUE(parsed) << parsed.error().detail;
  EXPECT_EQ(parsed->config.num_partitions, 7);
  EXPECT_EQ(parsed->config.static_values.at("num.partitions"), "7");
  EXPECT_THAT(parsed->warnings, IsEmpty());
}

TEST(BrokerConfigParserTest, ListenersHaveLimitsOfTheirOwn) {
  const auto parsed =
      ParseBrokerConfig({{"listener.name.internal.max.connections", "5"},
                         {"listener.name.internal.max.connection.creation.rate", "7"},
                         {"listener.name.EXTERNAL.max.connections", "6"}});
  ASSERT_TRUE(parsed);
  const auto& limits = parsed->config.listener_limits;
  ASSERT_EQ(limits.size(), 1u);
  EXPECT_EQ(limits.at("INTERNAL").connections, 5);
  EXPECT_EQ(limits.at("INTERNAL").connection_creation_rate, 7);
  EXPECT_THAT(Refusal({{"listener.name.internal.max.connections", "abc"}}),
              HasSubstr("max.connections"));
}

}  // namespace
}  // namespace gneiss::server
