// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_providers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "engine/testing/temp_dir.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

class ConfigProvidersTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ::setenv("GNEISS_TEST_RACK", "Zürich", 1);
    ::unsetenv("GNEISS_TEST_NOTHING");
    std::ofstream(dir_ / "secrets.properties") << "password=a\\:b\n";
    std::filesystem::create_directory(dir_ / "secrets");
    std::ofstream(dir_ / "secrets" / "token") << "abc\n";
  }
  // The value of a setting that is written as `value`, or the refusal.
  std::string Resolved(const std::string& value) {
    const std::string prefix = "org.apache.kafka.common.config.provider.";
    ConfigMap settings = more_;
    settings["config.providers"] = "env, file,directory,nothing";
    settings["config.providers.env.class"] = prefix + "EnvVarConfigProvider";
    settings["config.providers.file.class"] = prefix + "FileConfigProvider";
    settings["config.providers.directory.class"] = prefix + "DirectoryConfigProvider";
    settings["s"] = value;
    const Result<ConfigMap> resolved = ResolveVariables(settings);
    return resolved ? resolved->at("s") : resolved.error().detail;
  }

  engine::testing::TempDir dir_;
  ConfigMap more_;
};

TEST_F(ConfigProvidersTest, ValuesComeFromTheEnvironmentAFileAndADirectory) {
  EXPECT_EQ(Resolved("${env:GNEISS_TEST_RACK}"), "Zürich");
  EXPECT_EQ(Resolved("${file:" + (dir_ / "secrets.properties").string() + ":password}"), "a:b");
  EXPECT_EQ(Resolved("${directory:" + (dir_ / "secrets").string() + ":token}"), "abc\n");
  EXPECT_EQ(Resolved("<${env:GNEISS_TEST_RACK}${env:GNEISS_TEST_RACK}>"), "<ZürichZürich>");
}

TEST_F(ConfigProvidersTest, WhatIsNoVariableOfAProviderStays) {
  for (const char* text :
       {"a", "$", "${", "${}", "${env}", "${vault:x}", "${nothing:x}", "{env:x}"}) {
    EXPECT_EQ(Resolved(text), text);
  }
  EXPECT_EQ(Resolved("${x}${env:GNEISS_TEST_RACK}"), "${x}Zürich");
}

// Kafka would go on with "${env:...}" itself.
TEST_F(ConfigProvidersTest, AValueThatAProviderDoesNotHaveIsRefusedByName) {
  ::setenv("GNEISS_TEST_RACK", "Z\xfcrich", 1);
  EXPECT_THAT(Resolved("${env:GNEISS_TEST_RACK}"), HasSubstr("not UTF-8"));
  EXPECT_THAT(Resolved("${env:GNEISS_TEST_NOTHING}"), HasSubstr("s=${env:GNEISS_TEST_NOTHING}"));
  EXPECT_THAT(Resolved("${env:/path:GNEISS_TEST_RACK}"), HasSubstr("no path"));
  EXPECT_THAT(Resolved("${file:" + (dir_ / "none").string() + ":x}"), HasSubstr("cannot read"));
  EXPECT_THAT(Resolved("${file:" + (dir_ / "secrets.properties").string() + ":x}"),
              HasSubstr("no such setting"));
  EXPECT_THAT(Resolved("${directory:" + dir_.path().string() + ":secrets}"),
              HasSubstr("no such file"));
  EXPECT_THAT(Resolved("${directory:" + (dir_ / "secrets").string() + ":../secrets.properties}"),
              HasSubstr("no such file"));
}

TEST_F(ConfigProvidersTest, ParametersLimitWhatMayBeRead) {
  more_ = {{"config.providers.env.param.allowlist.pattern", "GNEISS_TEST_[A-M].*"},
           {"config.providers.directory.param.allowed.paths", (dir_ / "secrets/").string()}};
  EXPECT_THAT(Resolved("${env:GNEISS_TEST_RACK}"), HasSubstr("allowlist.pattern"));
  EXPECT_EQ(Resolved("${directory:" + (dir_ / "secrets").string() + ":token}"), "abc\n");
  EXPECT_THAT(Resolved("${directory:" + (dir_ / "secrets/../other").string() + ":token}"),
              HasSubstr("allowed.paths"));
}

TEST_F(ConfigProvidersTest, AnotherClassIsRefused) {
  const auto resolved = ResolveVariables(
      {{"config.providers", "vault"}, {"config.providers.vault.class", "com.example.Vault"}});
  ASSERT_FALSE(resolved);
  EXPECT_THAT(resolved.error().detail, HasSubstr("config.providers.vault.class=com.example.Vault"));
}

}  // namespace
}  // namespace gneiss::server
