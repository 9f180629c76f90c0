// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/container_settings.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "engine/testing/temp_dir.h"
#include "server/config/broker_config_parser.h"
#include "server/security/first_users.h"
#include "server/security/scram_user.h"

namespace gneiss::server {
namespace {

class ContainerSettingsTest : public ::testing::Test {
 protected:
  ConfigMap Settings(const ConfigMap& variables) {
    const auto settings = ContainerSettings(variables, dir_ / "");
    EXPECT_TRUE(settings.has_value()) << settings.error().detail;
    return settings.value_or(ConfigMap());
  }
  void Write(const std::string& name, const char* text) {
    std::filesystem::create_directories((dir_ / name).parent_path());
    std::ofstream(dir_ / name) << text;
  }

  engine::testing::TempDir dir_;
};

TEST_F(ContainerSettingsTest, VariablesAreNamedAsInKafkasImage) {
  const ConfigMap settings = Settings({{"KAFKA_NUM_PARTITIONS", "3"},
                                       {"KAFKA_LISTENER_NAME__X___Y_SSL_KEY", "a"},
                                       {"KAFKA_HEAP_OPTS", "-Xmx1G"},
                                       {"PATH", "/bin"}});
  EXPECT_EQ(settings, (ConfigMap{{"num.partitions", "3"},
                                 {"listener.name_x-y.ssl.key", "a"},
                                 {"listeners", "PLAINTEXT://0.0.0.0:9092"},
                                 {"log.dirs", (dir_ / "var/lib/gneiss").string()}}));
}

// Kafka's images write them into such a file, and compose files count on it.
TEST_F(ContainerSettingsTest, AValueIsReadAsInAFileOfSettings) {
  const ConfigMap settings =
      Settings({{"KAFKA_SASL_JAAS_CONFIG", "Plain required \\\n  user_a=\"b\";"},
                {"KAFKA_BROKER_RACK", "a\\\\b\\u00fc"},
                {"KAFKA_SSL_KEYSTORE_KEY", "BEGIN\nEND\n"},
                {"KAFKA_NUM_PARTITIONS", "3\r"}});
  EXPECT_EQ(settings.at("sasl.jaas.config"), "Plain required user_a=\"b\";");
  EXPECT_EQ(settings.at("broker.rack"), "a\\bü");
  EXPECT_EQ(settings.at("ssl.keystore.key"), "BEGIN\nEND\n");
  EXPECT_EQ(settings.at("num.partitions"), "3");
  EXPECT_FALSE(ContainerSettings({{"KAFKA_LOG_DIRS", "C:\\users"}}, dir_ / "").has_value());
}

TEST_F(ContainerSettingsTest, BitnamisInitialControllersAreTheVoters) {
  const auto parsed =
      ParseBrokerConfig(Settings({{"KAFKA_CFG_NODE_ID", "0"},
                                  {"KAFKA_CFG_PROCESS_ROLES", "controller,broker"},
                                  {"KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "a:9093"},
                                  {"KAFKA_INITIAL_CONTROLLERS", "0@a:9093:x,1@b:9093:y"}}));
  ASSERT_TRUE(parsed) << parsed.error().detail;
  EXPECT_EQ(parsed->config.controller.value().voters.size(), 2u);
  EXPECT_EQ(parsed->config.controller->listeners.at(0).port, 9093);
}

TEST_F(ContainerSettingsTest, BitnamisNodesHaveLoginsAndOnlyTheirsOpensTheControllerListener) {
  const ConfigMap settings = Settings(
      {{"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS", "0@a:9093,1@b:9093"},
       {"KAFKA_CFG_LISTENERS", "IN://:9092,CONTROLLER://:9093"},
       {"KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "IN"},
       {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP", "IN:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
       {"KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL", "PLAIN"},
       {"KAFKA_CLIENT_USERS", "a"},
       {"KAFKA_CLIENT_PASSWORDS", "1"},
       {"KAFKA_INTER_BROKER_USER", "b"},
       {"KAFKA_INTER_BROKER_PASSWORD", "2"},
       {"KAFKA_CONTROLLER_USER", "c"},
       {"KAFKA_CONTROLLER_PASSWORD", "3"}});
  const std::string plain = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
  EXPECT_EQ(settings.at("listener.name.in.plain.sasl.jaas.config"),
            plain + R"(username="b" password="2" user_a="1" user_b="2";)");
  EXPECT_EQ(settings.at("listener.name.controller.plain.sasl.jaas.config"),
            plain + R"(username="c" password="3" user_c="3";)");
  EXPECT_EQ(settings.at("listener.name.controller.sasl.enabled.mechanisms"), "PLAIN");
}

TEST_F(ContainerSettingsTest, BitnamisHaveAPrefixOfTheirOwn) {
  const ConfigMap settings =
      Settings({{"KAFKA_CFG_NODE_ID", "0"}, {"KAFKA_CERTIFICATE_PASSWORD", "x"}});
  EXPECT_EQ(settings.at("node.id"), "0");
  EXPECT_FALSE(settings.contains("certificate.password"));
}

// KAFKA_BROKER_ID and others are of its earlier releases.
TEST_F(ContainerSettingsTest, BitnamisTakeKafkasNamesAsWell) {
  const ConfigMap settings =
      Settings({{"KAFKA_CFG_NUM_PARTITIONS", "2"}, {"KAFKA_BROKER_ID", "5"}});
  EXPECT_EQ(settings.at("num.partitions"), "2");
  EXPECT_EQ(settings.at("broker.id"), "5");
}

TEST_F(ContainerSettingsTest, AMountedFileIsOverriddenByVariables) {
  Write("mnt/shared/config/server.properties", "num.partitions=3\nlog.dirs=/data\n");
  const ConfigMap settings = Settings({{"KAFKA_NUM_PARTITIONS", "4"}});
  EXPECT_EQ(settings.at("num.partitions"), "4");
  EXPECT_EQ(settings.at("log.dirs"), "/data");
}

TEST_F(ContainerSettingsTest, WhatIsAdvertisedIsListenedToOnAllInterfaces) {
  const ConfigMap settings =
      Settings({{"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://kafka:29092,HOST://[::1]:9092"}});
  EXPECT_EQ(settings.at("listeners"), "PLAINTEXT://0.0.0.0:29092,HOST://0.0.0.0:9092");
}

// As Testcontainers for .NET puts them together.
TEST_F(ContainerSettingsTest, AListOfListenersMayEndWithAComma) {
  const ConfigMap settings = Settings({{"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://a:9092,"}});
  EXPECT_EQ(settings.at("advertised.listeners"), "PLAINTEXT://a:9092");
  EXPECT_EQ(settings.at("listeners"), "PLAINTEXT://0.0.0.0:9092");
}

TEST_F(ContainerSettingsTest, ListenersOfConfluentLocalNeedNoMap) {
  ConfigMap variables = {
      {"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://a:29092,PLAINTEXT_HOST://localhost:9092"}};
  const auto parsed = ParseBrokerConfig(Settings(variables));
  ASSERT_TRUE(parsed.has_value()) << parsed.error().detail;
  EXPECT_EQ(parsed->config.listeners.size(), 2u);
  variables["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] = "PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:SSL";
  EXPECT_EQ(Settings(variables).at("listener.security.protocol.map"),
            "PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:SSL");
}

TEST_F(ContainerSettingsTest, AHealthCheckAsksWhereTheSettingsSay) {
  EXPECT_FALSE(SayHowToListen({{"KAFKA_HOME", "/opt/kafka"}}, dir_ / ""));
  EXPECT_TRUE(SayHowToListen({{"KAFKA_CFG_LISTENERS", "PLAINTEXT://:29092"}}, dir_ / ""));
  EXPECT_TRUE(SayHowToListen({{"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://a:1"}}, dir_ / ""));
  Write("bitnami/kafka/config/server.properties", "listeners=PLAINTEXT://:29092\n");
  EXPECT_TRUE(SayHowToListen({}, dir_ / ""));
}

TEST_F(ContainerSettingsTest, TheClustersIdIsAVariableOfTheImage) {
  EXPECT_EQ(ContainerClusterId({}), "");
  EXPECT_EQ(ContainerClusterId({{"CLUSTER_ID", "a"}}), "a");
  EXPECT_EQ(ContainerClusterId({{"CLUSTER_ID", ""}, {"KAFKA_KRAFT_CLUSTER_ID", "b"}}), "b");
}

TEST_F(ContainerSettingsTest, TheFileOfUsersMayBeNamedAsAnOptionOfJava) {
  for (const std::string between : {" ", "\n", "\n  "}) {
    const std::string options =
        "-Xmx1G" + between + "-Djava.security.auth.login.config=/etc/kafka/jaas.conf" + between;
    const ConfigMap settings = Settings({{"KAFKA_OPTS", options + "-Dx=y"}});
    EXPECT_EQ(settings.at("java.security.auth.login.config"), "/etc/kafka/jaas.conf");
  }
}

TEST_F(ContainerSettingsTest, UsersOfKafkaStorageMayLieWhereAnotherImageHasItsData) {
  const ScramUser alice = ParseScramUser("SCRAM-SHA-256=[name=alice,password=hush]").value();
  Write("tmp/kraft-combined-logs/FIRST_USERS", FirstUsersText({alice}).c_str());
  const auto users = ContainerUsers({}, {}, dir_ / "");
  ASSERT_TRUE(users.has_value()) << users.error().detail;
  ASSERT_EQ(users->size(), 1u);
  EXPECT_EQ(users->front().name, "alice");
}

TEST_F(ContainerSettingsTest, DataIsFoundWhereAnotherImageHasIt) {
  Write("bitnami/kafka/FORMAT", "1");
  EXPECT_EQ(Settings({}).at("log.dirs"), (dir_ / "bitnami/kafka").string());
}

}  // namespace
}  // namespace gneiss::server
