// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/container_setup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "engine/testing/temp_dir.h"
#include "server/cluster/controller/local_controller.h"
#include "server/commands/container/ignored_input.h"
#include "server/commands/container/image_variables.h"
#include "server/commands/node_config.h"
#include "server/config/properties_file.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class ContainerSetupTest : public ::testing::Test {
 protected:
  Result<ConfigMap> Start(const ConfigMap& environment) {
    log_.str("");
    GNEISS_ASSIGN_OR_RETURN(const ConfigMap variables,
                            ResolveImageVariables(environment, std::chrono::minutes(1), dir_ / ""));
    return SetUpContainer(variables, log_, dir_ / "");
  }
  ConfigMap Bitnami(ConfigMap environment = {}) {
    environment.try_emplace("KAFKA_CFG_NODE_ID", "0");
    return Start(environment).value();
  }
  std::string Refusal(const ConfigMap& environment) {
    const auto started = Start(environment);
    return started ? "started" : started.error().detail;
  }
  std::string Append(const std::string& name, const std::string& text) {
    std::filesystem::create_directories((dir_ / name).parent_path());
    std::ofstream(dir_ / name, std::ios::app) << text;
    return (dir_ / name).string();
  }
  // As the Dockerfile does.
  void InstallImageFiles() {
    using enum std::filesystem::copy_options;
    std::filesystem::copy(GNEISS_IMAGE_FILES, dir_ / "", recursive | copy_symlinks);
    std::filesystem::create_directory_symlink("../kafka", dir_ / "opt/bitnami/kafka");
  }

  engine::testing::TempDir dir_;
  std::ostringstream log_;
};

TEST_F(ContainerSetupTest, TheImagesOwnFilesChangeNothing) {
  const ConfigMap without = Bitnami();
  InstallImageFiles();
  EXPECT_EQ(Bitnami({{"HOME", "/"}}), without);
  EXPECT_EQ(log_.str(), "");
}

TEST_F(ContainerSetupTest, AVariableWithoutEffectIsNamedWithoutItsValue) {
  for (const char* const name :
       {"KAFKA_HEAP_OPTS", "KAFKA_OPTS", "JMX_PORT", "KAFKA_LOG4J_LOGGERS",
        "KAFKA_ZOOKEEPER_PASSWORD", "KAFKA_SKIP_KRAFT_STORAGE_INIT", "KAFKA_DATA_DIR",
        "KAFKA_EXTRA_FLAGS", "KAFKA_PLUGIN_PATH", "KAFKA_NODE_ID", "KAFKA_CLIENT_PASSWORDS",
        "KAFKA_CLIENT_USERS_FILE", "KAFKA_TLS_NOWHERE_CLIENT_AUTH", "KAFKA_MOUNTED_CONF_DIR",
        "CONFLUENT_METRICS_ENABLE"}) {
    Bitnami({{name, "hush"}});
    EXPECT_THAT(log_.str(), HasSubstr(std::string("ignoring ") + name + ":"));
    EXPECT_THAT(log_.str(), Not(HasSubstr("hush")));
  }
}

TEST_F(ContainerSetupTest, BitnamisNamesBecomeSettings) {
  for (const auto& [name, setting] : ConfigMap{
           {"KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config"},
           {"KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH",
            "listener.name.sasl_ssl.ssl.client.auth"},
           {"KAFKA_CFG_LISTENER_NAME_SASL_SSL_SASL_ENABLED_MECHANISMS",
            "listener.name.sasl_ssl.sasl.enabled.mechanisms"},
           {"KAFKA_CFG_LISTENER_NAME_SASL_SSL_CLIENT_AUTH", "listener.name.sasl.ssl.client.auth"},
           {"KAFKA_MAX_MESSAGE_BYTES", "message.max.bytes"},
           {"KAFKA_SUPER_USERS", "super.users"},
           {"KAFKA_ZOOKEEPER_CONNECT", "zookeeper.connect"}}) {
    EXPECT_EQ(Bitnami({{name, "1"}})[setting], "1") << name;
  }
}

TEST_F(ContainerSetupTest, AFileOverridesItsVariable) {
  const ConfigMap settings = Start({{"KAFKA_LISTENERS", "SASL_PLAINTEXT://:9092"},
                                    {"KAFKA_CLIENT_PASSWORDS", "old"},
                                    {"KAFKA_CLIENT_PASSWORDS_FILE", Append("secret", "new\n")}})
                                 .value();
  EXPECT_THAT(settings.at("listener.name.sasl_plaintext.plain.sasl.jaas.config"),
              HasSubstr("user_user=\"new\";"));
}

TEST_F(ContainerSetupTest, ACommandOverridesItsVariable) {
  EXPECT_EQ(Bitnami({{"POD", "kafka-7"}, {"KAFKA_NODE_ID_COMMAND", "echo ${POD##*-}"}})["node.id"],
            "7");
  EXPECT_EQ(Refusal({{"BROKER_ID_COMMAND", "exit 3"}}), "BROKER_ID_COMMAND failed: exit code 3");
  EXPECT_THAT(Refusal({{"BROKER_ID_COMMAND", "yes"}}), HasSubstr("64 KiB"));
}

TEST_F(ContainerSetupTest, ACommandThatHangsTimesOut) {
  for (const char* const command : {"sleep 999 | cat", "sleep 999 &", "exec >&-; sleep 999"}) {
    const auto resolved = ResolveImageVariables({{"BROKER_ID_COMMAND", command}},
                                                std::chrono::milliseconds(50), dir_ / "");
    ASSERT_FALSE(resolved) << command;
    EXPECT_EQ(resolved.error().detail, "BROKER_ID_COMMAND failed: timed out after 50 ms");
  }
}

TEST_F(ContainerSetupTest, ABrokerOnlyNodeTakesTheFormattedIdOfACluster) {
  const ConfigMap settings = Bitnami({{"KAFKA_CFG_PROCESS_ROLES", "broker"},
                                      {"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS", "1@localhost:9093"}});
  Append("var/lib/gneiss/BOOTSTRAP", "standalone.cluster.id=one\n");
  EXPECT_EQ(ParseNodeConfig(settings).value().config.first_cluster_id, "");
  Append("var/lib/gneiss/BOOTSTRAP", "cluster.id=two\n");
  EXPECT_EQ(ParseNodeConfig(settings).value().config.first_cluster_id, "two");
}

TEST_F(ContainerSetupTest, AFileThatWasOnceIgnoredDoesNotHideExistingData) {
  Append("opt/bitnami/kafka/config/server.properties", "log.dirs=" + (dir_ / "new").string());
  EXPECT_EQ(Bitnami()["log.dirs"], (dir_ / "new").string());
  Append("bitnami/kafka/data/FORMAT", "3");
  EXPECT_EQ(Bitnami()["log.dirs"], (dir_ / "bitnami/kafka/data").string());
  EXPECT_THAT(log_.str(), HasSubstr("ignoring log.dirs"));
  EXPECT_EQ(Bitnami({{"KAFKA_CFG_LOG_DIRS", "other"}})["log.dirs"], "other");
}

TEST_F(ContainerSetupTest, BitnamisUsersAreLeftoversBesideAnotherImagesJaasConfig) {
  EXPECT_EQ(Refusal({{"KAFKA_LISTENERS", "SASL_PLAINTEXT://:9092"},
                     {"KAFKA_SASL_JAAS_CONFIG", "x"},
                     {"KAFKA_CLIENT_USERS", "a"}}),
            "started");
  EXPECT_THAT(log_.str(), HasSubstr("ignoring KAFKA_CLIENT_USERS"));
}

TEST_F(ContainerSetupTest, TheAdvertisedPortIsTheDefaultAndBitnamisUsersAreTold) {
  EXPECT_EQ(Bitnami({{"KAFKA_CFG_ADVERTISED_LISTENERS", "PLAINTEXT://a:1"}})["listeners"],
            "PLAINTEXT://0.0.0.0:1");
  EXPECT_THAT(log_.str(), HasSubstr("set KAFKA_CFG_LISTENERS"));
  EXPECT_EQ(Start({{"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://a:1"}, {"KAFKA_LISTENERS", ""}})
                .value()["listeners"],
            "PLAINTEXT://0.0.0.0:1");
}

TEST_F(ContainerSetupTest, TheMountedDirectoryCanBeMoved) {
  InstallImageFiles();
  Append("conf/server.properties", "listeners=SSL://:9093\n");
  Append("conf/producer.properties", "acks=1");
  const std::string log4j = Append("conf/log4j.properties", "");
  const std::string store = Append("conf/certs/kafka.keystore.jks", "");
  EXPECT_EQ(
      Bitnami({{"KAFKA_MOUNTED_CONF_DIR", (dir_ / "conf").string()}})["ssl.keystore.location"],
      store);
  EXPECT_EQ(ReadSecret(dir_ / "opt/kafka/config/producer.properties").value(), "acks=1");
  EXPECT_THAT(log_.str(), HasSubstr("ignoring " + log4j));
}

TEST_F(ContainerSetupTest, AFileMountedOverTheImagesIsReadOrNamed) {
  const std::string file = Append("opt/bitnami/kafka/config/server.properties", "broker.rack=a");
  EXPECT_EQ(Bitnami()["broker.rack"], "a");
  EXPECT_EQ(Start({}).value()["broker.rack"], "a");
  EXPECT_FALSE(Start({{"KAFKA_NODE_ID", "1"}}).value().contains("broker.rack"));
  EXPECT_THAT(log_.str(), HasSubstr("ignoring " + file));
}

TEST_F(ContainerSetupTest, AProtectionInAFileThatIsNotReadIsRefused) {
  const ConfigMap variables = {{"KAFKA_NODE_ID", "1"}};
  const auto passes = [&](const ConfigMap& settings) {
    return CheckIgnoredInput(variables, settings, dir_ / "").has_value();
  };
  Append("opt/bitnami/kafka/config/server.properties", "broker.rack=a\n");
  EXPECT_TRUE(passes({}));
  Append("opt/bitnami/kafka/config/server.properties", "log.retention.ms=-1\n");
  EXPECT_FALSE(passes({}));
  EXPECT_TRUE(passes({{"log.retention.ms", "1000"}}));
}

TEST_F(ContainerSetupTest, AProtectionInAVariableIsRefusedWhereTheImageRunsAPlainBroker) {
  const ConfigMap variables = {{"KAFKA_LOG_RETENTION_MS", "-1"}};
  EXPECT_TRUE(CheckVariablesOfRun(variables, {}, dir_ / "").has_value());
  InstallImageFiles();
  EXPECT_FALSE(CheckVariablesOfRun(variables, {}, dir_ / "").has_value());
  EXPECT_TRUE(CheckVariablesOfRun({{"KAFKA_NUM_PARTITIONS", "3"}}, {}, dir_ / "").has_value());
}

TEST_F(ContainerSetupTest, TlsVariablesApplyWhereverTheKeyStoreIs) {
  ConfigMap variables = {{"KAFKA_CFG_LISTENERS", "SSL://:9093,SASL_SSL://:9094"},
                         {"KAFKA_TLS_TRUSTSTORE_FILE", "/ca.jks"},
                         {"KAFKA_TLS_CLIENT_AUTH", "required"},
                         {"KAFKA_TLS_SASL_SSL_CLIENT_AUTH", "none"}};
  ConfigMap settings = Bitnami(variables);
  EXPECT_EQ(settings["ssl.truststore.location"], "/ca.jks");
  EXPECT_EQ(settings["ssl.client.auth"], "required");
  EXPECT_EQ(settings["listener.name.sasl_ssl.ssl.client.auth"], "none");
  variables["KAFKA_TLS_TYPE"] = "PKCS12";
  EXPECT_EQ(Bitnami(variables), settings);
  variables["KAFKA_TLS_TYPE"] = "DER";
  EXPECT_THAT(Refusal(variables), HasSubstr("KAFKA_TLS_TYPE=DER"));
  variables["KAFKA_TLS_CLIENT_AUTH"] = "yes";
  EXPECT_THAT(Refusal(variables), HasSubstr("KAFKA_TLS_CLIENT_AUTH=yes"));
}

TEST_F(ContainerSetupTest, TheClientFilesLogInAsTheFirstUser) {
  InstallImageFiles();
  Bitnami({{"KAFKA_CFG_LISTENERS", "SASL_PLAINTEXT://:9092"},
           {"KAFKA_CLIENT_LISTENER_NAME", "SASL_PLAINTEXT"},
           {"KAFKA_CLIENT_USERS", "a,b"},
           {"KAFKA_CLIENT_PASSWORDS", "x\\y,z"},
           {"KAFKA_CFG_MAX_REQUEST_SIZE", "5"}});
  const std::filesystem::path file = dir_ / "opt/kafka/config/producer.properties";
  ConfigMap client = ReadPropertiesFile(file).value();
  EXPECT_EQ(client["sasl.mechanism"], "SCRAM-SHA-512");
  EXPECT_THAT(client["sasl.jaas.config"], HasSubstr(R"(username="a" password="x\\y";)"));
  EXPECT_EQ(client["max.request.size"], "5");
  using enum std::filesystem::perms;
  EXPECT_EQ(std::filesystem::status(file).permissions(), owner_read | owner_write);
}

TEST_F(ContainerSetupTest, InitScriptsRunInOrderUntilAllHaveSucceededOnce) {
  InstallImageFiles();
  Append("docker-entrypoint-initdb.d/1.sh", "kafka_common_conf_set \"$FILE\" node.id \"$ID\"");
  Append("docker-entrypoint-initdb.d/2.sh", "grep -q node.id=2 \"$FILE\"");
  ConfigMap variables = {{"FILE", (dir_ / "opt/kafka/config/server.properties").string()},
                         {"ID", "1"}};
  EXPECT_EQ(Refusal(variables), "started");
  EXPECT_THAT(log_.str(), HasSubstr("initdb.d: it takes a KAFKA_CFG_ variable"));
  variables["KAFKA_CFG_NODE_ID"] = "0";
  EXPECT_THAT(Refusal(variables), HasSubstr("2.sh failed: exit code 1"));
  for (const char* const id : {"2", "3"}) {
    variables["ID"] = id;
    EXPECT_EQ(Bitnami(variables)["node.id"], "2");
  }
}

}  // namespace
}  // namespace gneiss::server
