// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/image_secrets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "engine/testing/temp_dir.h"
#include "server/config/config_providers.h"
#include "server/security/scram.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;
using ::testing::SizeIs;

class ImageSecretsTest : public ::testing::Test {
 protected:
  std::string Write(const std::string& name, const char* text) {
    std::filesystem::create_directories((dir_ / name).parent_path());
    std::ofstream(dir_ / name) << text;
    return (dir_ / name).string();
  }

  engine::testing::TempDir dir_;
};

TEST_F(ImageSecretsTest, NamesOfSecretsBecomePathsAndPasswords) {
  const std::string store = Write("etc/kafka/secrets/kafka.jks", "");
  Write("etc/kafka/secrets/creds", "abc def\n");
  ConfigMap settings = {{"advertised.listeners", "SSL://a:9093"},
                        {"ssl.keystore.filename", "kafka.jks"},
                        {"ssl.keystore.credentials", "creds"},
                        {"ssl.key.credentials", "creds"}};
  ASSERT_TRUE(OpenSecrets(dir_ / "", settings));
  EXPECT_EQ(settings, (ConfigMap{{"advertised.listeners", "SSL://a:9093"},
                                 {"ssl.keystore.location", store},
                                 {"ssl.keystore.password", "abc def"},
                                 {"ssl.key.password", "abc def"}}));
}

TEST_F(ImageSecretsTest, APasswordThatIsNotThereMattersForTlsAlone) {
  const ConfigMap plain = {{"ssl.key.credentials", "nowhere"}, {"listeners", "PLAINTEXT://:9092"}};
  ConfigMap settings = plain;
  EXPECT_TRUE(OpenSecrets(dir_ / "", settings));
  settings = plain;
  settings["listeners"] = "SSL://:9093";
  const Status opened = OpenSecrets(dir_ / "", settings);
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().detail, HasSubstr("etc/kafka/secrets/nowhere cannot be read"));
}

TEST_F(ImageSecretsTest, AFolderInThePlaceOfAPasswordIsNamed) {
  Write("etc/kafka/secrets/creds/file", "");
  ConfigMap settings = {{"listeners", "SSL://:9093"}, {"ssl.key.credentials", "creds"}};
  const Status opened = OpenSecrets(dir_ / "", settings);
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().detail, HasSubstr("etc/kafka/secrets/creds cannot be read"));
}

TEST_F(ImageSecretsTest, ABlankNameIsNoSecret) {
  Write("etc/kafka/secrets/creds", "");
  ConfigMap settings = {
      {"listeners", "SSL://:9093"}, {"ssl.key.credentials", ""}, {"ssl.truststore.filename", " "}};
  ASSERT_TRUE(OpenSecrets(dir_ / "", settings));
  EXPECT_EQ(settings, (ConfigMap{{"listeners", "SSL://:9093"}}));
}

TEST_F(ImageSecretsTest, BitnamisUsersAreThoseOfEachListenerWithSasl) {
  const ConfigMap variables = {{"KAFKA_CLIENT_USERS", "alice;bob"},
                               {"KAFKA_CLIENT_PASSWORDS", "a-secret,b\"secret"}};
  ConfigMap settings = {{"listeners", "IN://:9092,out://:9094"},
                        {"listener.security.protocol.map", "IN:PLAINTEXT,OUT:SASL_PLAINTEXT"},
                        {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"}};
  ASSERT_TRUE(AddBitnamiSecrets(variables, dir_ / "", settings));
  EXPECT_THAT(settings, SizeIs(4));
  EXPECT_EQ(settings.at("listener.name.out.plain.sasl.jaas.config"),
            "org.apache.kafka.common.security.plain.PlainLoginModule required "
            "user_alice=\"a-secret\" user_bob=\"b\\\"secret\";");
}

TEST_F(ImageSecretsTest, BitnamisUsersMayStandInAFileInstead) {
  const std::string file = Write("opt/bitnami/kafka/config/kafka_jaas.conf", "");
  const ConfigMap variables = {{"KAFKA_CLIENT_USERS", "alice"}, {"KAFKA_CLIENT_PASSWORDS", "a"}};
  for (const ConfigMap& given : {ConfigMap(), variables}) {
    ConfigMap settings = {{"listeners", "SASL_PLAINTEXT://:9092"}};
    ASSERT_TRUE(AddBitnamiSecrets(given, dir_ / "", settings));
    EXPECT_EQ(settings,
              (ConfigMap{{"listeners", "SASL_PLAINTEXT://:9092"},
                         {"java.security.auth.login.config", file},
                         {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"}}));
  }
}

TEST_F(ImageSecretsTest, BitnamisUsersCanLogInByScram) {
  const ConfigMap variables = {{"KAFKA_CLIENT_USERS", "alice,bob"},
                               {"KAFKA_CLIENT_PASSWORDS", "a-secret,b-secret"}};
  const auto users = BitnamiScramUsers(
      variables, {{"listeners", "SASL_PLAINTEXT://:9092"},
                  {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"}});
  ASSERT_TRUE(users.has_value()) << users.error().detail;
  ASSERT_THAT(*users, SizeIs(4));
  EXPECT_EQ(users->at(1).name, "bob");
  EXPECT_EQ(users->at(3).mechanism, ScramMechanism::kSha512);
  EXPECT_THAT(*BitnamiScramUsers(variables, {{"listeners", "SASL_PLAINTEXT://:9092"}}), SizeIs(0));
}

TEST_F(ImageSecretsTest, BitnamisPasswordsMayHaveAnyCharacter) {
  const std::string password = "a\",b=\\c]";
  const auto users = BitnamiScramUsers(
      {{"KAFKA_INTER_BROKER_USER", "broker"}, {"KAFKA_INTER_BROKER_PASSWORD", password}},
      {{"listeners", "SASL_PLAINTEXT://:9092"}, {"sasl.enabled.mechanisms", "SCRAM-SHA-256"}});
  ASSERT_TRUE(users.has_value()) << users.error().detail;
  ASSERT_THAT(*users, SizeIs(1));
  const ScramCredential& made = users->front().credential;
  EXPECT_EQ(made, CredentialOf(ScramMechanism::kSha256, password, made.salt, made.iterations));
}

TEST_F(ImageSecretsTest, BitnamisUsersMeanNothingWithoutSasl) {
  const ConfigMap variables = {{"KAFKA_CLIENT_USERS", "a,b"}, {"KAFKA_INTER_BROKER_USER", "c"}};
  const ConfigMap plain = {{"listeners", "PLAINTEXT://:9092"}};
  ConfigMap settings = plain;
  ASSERT_TRUE(AddBitnamiSecrets(variables, dir_ / "", settings));
  EXPECT_EQ(settings, plain);
  settings["sasl.enabled.mechanisms"] = "SCRAM-SHA-256";
  const auto users = BitnamiScramUsers(variables, settings);
  ASSERT_TRUE(users.has_value()) << users.error().detail;
  EXPECT_THAT(*users, SizeIs(0));
}

TEST_F(ImageSecretsTest, EachOfBitnamisUsersNeedsAPassword) {
  ConfigMap settings = {{"advertised.listeners", "SASL_PLAINTEXT://a:9092"}};
  const Status added = AddBitnamiSecrets({{"KAFKA_CLIENT_USERS", "a,b"}}, dir_ / "", settings);
  ASSERT_FALSE(added);
  EXPECT_EQ(added.error().detail,
            "KAFKA_CLIENT_USERS has 2 names, and KAFKA_CLIENT_PASSWORDS 0 passwords");
}

TEST_F(ImageSecretsTest, BitnamisKeyStoresLieBesideItsConfig) {
  const std::string store = Write("bitnami/kafka/config/certs/kafka.keystore.jks", "");
  ConfigMap settings = {{"listeners", "SSL://:9093"}, {"ssl.client.auth", "none"}};
  ASSERT_TRUE(AddBitnamiSecrets({{"KAFKA_CERTIFICATE_PASSWORD", "p"}}, dir_ / "", settings));
  EXPECT_EQ(settings, (ConfigMap{{"listeners", "SSL://:9093"},
                                 {"ssl.client.auth", "none"},
                                 {"ssl.key.password", "p"},
                                 {"ssl.keystore.location", store},
                                 {"ssl.keystore.password", "p"}}));
}

TEST_F(ImageSecretsTest, BitnamisPemFilesAreReferredToSoThatTheyCanBeRenewed) {
  Write("bitnami/kafka/config/certs/kafka.keystore.pem", "certificate");
  Write("bitnami/kafka/config/certs/kafka.keystore.key", "old");
  ConfigMap settings = {{"listeners", "SSL://:9093"}, {"config.providers", "own"}};
  ASSERT_TRUE(AddBitnamiSecrets({{"KAFKA_TLS_TYPE", "PEM"}}, dir_ / "", settings));
  Write("bitnami/kafka/config/certs/kafka.keystore.key", "new");
  EXPECT_EQ(ResolveVariables(settings).value().at("ssl.keystore.key"), "new");
  EXPECT_EQ(settings.at("config.providers"), "own,mounted");
}

}  // namespace
}  // namespace gneiss::server
