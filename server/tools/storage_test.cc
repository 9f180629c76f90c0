// SPDX-License-Identifier: Apache-2.0
// What kafka-storage leaves for the broker that comes after it.
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "server/config/properties_file.h"
#include "server/security/first_users.h"
#include "server/tools/failure.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

namespace fs = std::filesystem;

class StorageTest : public ::testing::Test {
 protected:
  StorageTest() { std::ofstream(config_) << "log.dirs=" << dir_.string() << "\n"; }
  ~StorageTest() override {
    fs::remove_all(dir_);
    fs::remove(config_);
  }
  int Format(const std::string& config, const std::string& user) {
    return RunStorage({"format", "--cluster-id", "x", "-c", config, "--add-scram", user});
  }

  const fs::path dir_ = ::testing::TempDir() + "gneiss_storage_test";
  const std::string config_ = dir_.string() + ".properties";
};

TEST_F(StorageTest, UsersWaitInTheDirectoryForItsBroker) {
  EXPECT_EQ(Format(config_, "SCRAM-SHA-512=[name=alice,password=hush]"), 0);
  const auto users = server::ReadFirstUsers(dir_);
  ASSERT_TRUE(users) << users.error().detail;
  ASSERT_EQ(users->size(), 1u);
  EXPECT_EQ(users->front().name, "alice");
  EXPECT_EQ(fs::status(dir_ / server::kFirstUsersFile).permissions(),
            fs::perms::owner_read | fs::perms::owner_write);
}

TEST_F(StorageTest, AUserWhoCannotBeKeptIsAFailure) {
  EXPECT_THROW(Format(config_, "SCRAM-SHA-512=[name=alice]"), Failure);
  EXPECT_THROW(Format("", "SCRAM-SHA-512=[name=alice,password=hush]"), Failure);
}

TEST_F(StorageTest, AControllerKeepsTheChoicesOfTheFormatBeforeItsFirstStart) {
  std::ofstream(config_, std::ios::app) << "process.roles=controller\n";
  EXPECT_THROW(RunStorage({"format", "-t", "one", "-c", config_, "-r", "2.8"}), Failure);
  EXPECT_EQ(RunStorage(
                {"format", "-t", "one", "-c", config_, "-r", "4.0", "-N", "-f", "kraft.version=1"}),
            0);
  std::ofstream(dir_ / "FORMAT") << "started";
  EXPECT_EQ(RunStorage({"format", "-t", "two", "-c", config_}), 0);
  EXPECT_EQ(server::ReadPropertiesFile(dir_ / "BOOTSTRAP").value(),
            (server::ConfigMap{{"cluster.id", "one"},
                               {"gneiss.bootstrap.features", "metadata.version=25"},
                               {"gneiss.initial.controllers", "none"}}));
}

TEST_F(StorageTest, AStandaloneBrokerKeepsOnlyTheClusterId) {
  EXPECT_THROW(RunStorage({"format", "-t", "a\nb", "-c", config_}), Failure);
  EXPECT_THROW(RunStorage({"format", "-t", "one", "-c", config_, "-s", "-N"}), Exit);
  EXPECT_EQ(RunStorage({"format", "-t", "one\r", "-c", config_, "--standalone"}), 0);
  EXPECT_EQ(RunStorage({"format", "-t", "two", "-c", config_, "--ignore-formatted"}), 0);
  EXPECT_EQ(server::ReadPropertiesFile(dir_ / "BOOTSTRAP").value(),
            (server::ConfigMap{{"standalone.cluster.id", "one"}}));
}

TEST_F(StorageTest, ABrokerOnlyNodeKeepsOnlyTheClusterId) {
  std::ofstream(config_, std::ios::app) << "process.roles=broker\n";
  EXPECT_EQ(RunStorage({"format", "-t", "one", "-c", config_, "-N"}), 0);
  EXPECT_EQ(server::ReadPropertiesFile(dir_ / "BOOTSTRAP").value(),
            (server::ConfigMap{{"cluster.id", "one"}}));
}

TEST_F(StorageTest, ASettingsFileWithoutANameIsNone) {
  EXPECT_EQ(RunStorage({"format", "--cluster-id", "x", "--config", ""}), 0);
}

}  // namespace
}  // namespace gneiss::tools
