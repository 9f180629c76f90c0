// SPDX-License-Identifier: Apache-2.0
#include "server/config/setting_hints.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include "server/config/registry_keys.h"

namespace gneiss::server {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string HintAt(const std::string& name, const std::string& value = "1") {
  const std::vector<std::string> hints = SettingHints({{name, value}});
  return hints.size() == 1 ? hints[0] : std::to_string(hints.size()) + " hints";
}

TEST(SettingHintsTest, WhatKafkaKnowsNeedsNone) {
  EXPECT_THAT(SettingHints({{"num.partitions", "3"},
                            {"super.users", "User:a"},
                            {"listener.name.internal.ssl.client.auth", "none"},
                            {"unstable.api.versions.enable", "false"}}),
              IsEmpty());
}

TEST(SettingHintsTest, AMistypedNameFindsItsNearestNeighbour) {
  EXPECT_THAT(HintAt("num.partition"), HasSubstr("did you mean num.partitions?"));
  EXPECT_THAT(HintAt("com.example.monitoring"), HasSubstr("unknown setting"));
  EXPECT_THAT(HintAt("super.user"), HasSubstr("did you mean super.users?"));
  for (const char* name : {"KAFKA_LOG_DIRS", "KAFKA_CFG_LOG_DIRS", "LOG.DIRS", "log_dirs"}) {
    EXPECT_THAT(HintAt(name), HasSubstr("did you mean log.dirs?"));
  }
}

TEST(SettingHintsTest, NamesWithoutANeighbourAreOneLine) {
  EXPECT_THAT(
      SettingHints({{"confluent.license.topic", "a"}, {"confluent.support.customer.id", "b"}}),
      ElementsAre(HasSubstr("confluent.license.topic, confluent.support.customer.id")));
}

TEST(SettingHintsTest, ATopicsSettingIsToldItsNameForABroker) {
  EXPECT_THAT(HintAt("retention.ms"), HasSubstr("log.retention.ms"));
  EXPECT_THAT(HintAt("cleanup.policy"), HasSubstr("log.cleanup.policy"));
  EXPECT_THAT(HintAt("max.message.bytes"), HasSubstr("message.max.bytes"));
  EXPECT_THAT(HintAt("remote.storage.enable"), HasSubstr("a topic's own"));
  EXPECT_THAT(HintAt("consumer.session.timeout.ms"),
              HasSubstr("group.consumer.session.timeout.ms"));
}

TEST(SettingHintsTest, TheOldNamesOfAddressesLeadToListeners) {
  EXPECT_THAT(HintAt("port", "9092"), HasSubstr("set listeners=PLAINTEXT://"));
  EXPECT_THAT(HintAt("host.name"), HasSubstr("set listeners="));
  EXPECT_THAT(HintAt("advertised.host.name"), HasSubstr("set advertised.listeners="));
}

TEST(SettingHintsTest, AllThatKafkaNoLongerHasIsOneLine) {
  EXPECT_THAT(SettingHints({{"zookeeper.connect", "z:2181"},
                            {"zookeeper.connection.timeout.ms", "18000"},
                            {"inter.broker.protocol.version", "3.9"}}),
              ElementsAre(AllOf(HasSubstr("zookeeper.connect,"),
                                HasSubstr("inter.broker.protocol.version"))));
}

// Java takes it for a part of the value: the data would lie in a directory called "/data  # here".
TEST(SettingHintsTest, ACommentBehindAValueIsNamed) {
  EXPECT_THAT(HintAt("log.dirs", "/data  # here"), HasSubstr("a line of its own"));
  EXPECT_THAT(SettingHints({{"broker.rack", "a#1"}, {"ssl.key.password", "a #1"}}), IsEmpty());
}

// As scripts of a shell have them.
TEST(SettingHintsTest, QuotationMarksArePartOfAValue) {
  EXPECT_THAT(HintAt("log.dirs", "\"/data\""), HasSubstr("quotation marks"));
  EXPECT_THAT(HintAt("broker.rack", "'a'"), HasSubstr("quotation marks"));
  EXPECT_THAT(SettingHints({{"ssl.key.password", "'a'"}}), IsEmpty());
}

TEST(SettingHintsTest, APathIsNoneOfAShellOrOfWindows) {
  for (const char* path : {"~/data", "$HOME/data", "C:/data", "/a,~/b"}) {
    EXPECT_THAT(HintAt("log.dirs", path), HasSubstr("use an absolute path"));
  }
  EXPECT_THAT(HintAt("log.dirs", "/a;/b"), HasSubstr("separated by commas"));
  EXPECT_THAT(HintAt("log.dirs", "${KAFKA_HOME}/data"), HasSubstr("config.providers"));
  EXPECT_THAT(SettingHints({{"log.dirs", "data,./b,../c,/d:1/~"}}), IsEmpty());
}

TEST(SettingHintsTest, PluginsAndVariablesThatStayAreNamed) {
  EXPECT_THAT(HintAt("create.topic.policy.class.name", "com.example.Policy"),
              HasSubstr("no Java classes"));
  EXPECT_THAT(HintAt("metric.reporters", "com.example.Reporter"), HasSubstr("no Java classes"));
  EXPECT_THAT(HintAt("broker.rack", "${env:RACK}"), HasSubstr("config.providers"));
}

TEST(SettingHintsTest, EveryIgnoredClassIsNamed) {
  std::vector<std::string> names = {"replica.selector.class",
                                    "security.providers",
                                    "group.share.persister.class.name",
                                    "remote.log.storage.manager.class.name",
                                    "listener.name.a.plain.sasl.login.class",
                                    "upstream.ssl.engine.factory.class"};
  for (const ConfigKey& key : BrokerKeys()) {
    if (key.type == ConfigType::kClass) names.emplace_back(key.name);
  }
  for (const std::string& name : names) EXPECT_THAT(HintAt(name, "com.example.X"), HasSubstr(name));
  EXPECT_TRUE(SettingHints({{"replica.selector.class", std::string(kRackAwareSelector)}}).empty());
}

TEST(SettingHintsTest, TheRegistrysSettingsAreKnown) {
  for (const ConfigKey& key : kRegistryKeys)
    EXPECT_TRUE(SettingHints({{std::string(key.name), "1"}}).empty()) << key.name;
}

}  // namespace
}  // namespace gneiss::server
