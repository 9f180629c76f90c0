// SPDX-License-Identifier: Apache-2.0
// Which data a broker serves after its directories were named otherwise, and what it says of it.

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "server/security/first_users.h"
#include "server/security/scram_user.h"
#include "server/testing/gneiss_process.h"
#include "server/testing/group_calls.h"
#include "server/testing/raw_client.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;
using testing::Finished;
using ::testing::HasSubstr;
using testing::kAnyPort;
using testing::Process;
using testing::RawClient;
using testing::RunToTheEnd;

class DataAtStartTest : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return (dir_ / name).string(); }

  static RawClient Connect(Process& broker) {
    const std::string address = testing::AddressIn(broker.ReadLine());
    return RawClient(static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  }
  // What the broker has logged.
  static std::string Stop(Process& broker) {
    broker.Signal(SIGTERM);
    EXPECT_EQ(broker.Wait(), 0);
    return broker.Errors();
  }

  // A cluster in the directories a and b, with a group that has read up to 42.
  std::string Fill() {
    Process broker({"--data_dir=" + Path("a") + "," + Path("b"), kAnyPort});
    RawClient client = Connect(broker);
    testing::CreateTopic(client, "orders", 6);
    testing::FindGroup(client, "g");
    EXPECT_EQ(testing::Commit(client, "g", "orders", 0, 42), 0);
    return Stop(broker);
  }

  engine::testing::TempDir dir_;
};

TEST_F(DataAtStartTest, OneLineTellsANewDirectoryFromData) {
  EXPECT_THAT(Fill(), HasSubstr("no data found, creating a new data directory data_dir=" +
                                Path("a") + "," + Path("b") + "\n"));
  Process broker({"--data_dir=" + Path("a") + "," + Path("b"), kAnyPort});
  Connect(broker);
  const std::string log = Stop(broker);
  EXPECT_THAT(log, HasSubstr("data found data_dir=" + Path("a") + "," + Path("b") + " topics=2"));
  EXPECT_THAT(log, ::testing::ContainsRegex(" partitions=56 bytes=[1-9][0-9]* since=20[0-9-]*T"));
  EXPECT_THAT(log, ::testing::Not(HasSubstr("no data found")));
}

TEST_F(DataAtStartTest, TheOrderOfTheDirectoriesDoesNotMatter) {
  Fill();
  Process broker({"--data_dir=" + Path("b") + "," + Path("a"), kAnyPort});
  RawClient client = Connect(broker);
  EXPECT_EQ(testing::Metadata(client, {testing::ByName("orders")}).topics.at(0).partitions.size(),
            6u);
  testing::WaitForGroups(client, {"g"});
  EXPECT_EQ(testing::Committed(client, "g", "orders", 0), 42);
  // Whoever names the directories finds the broker that runs on them.
  const Finished snapshot = RunToTheEnd(
      {"snapshot", "--data_dir=" + Path("a") + "," + Path("b"), "--to=" + Path("snapshot")});
  EXPECT_EQ(snapshot.exit_code, 0) << snapshot.errors;
  EXPECT_THAT(Stop(broker), HasSubstr(" metadata_dir=" + Path("a")));
}

TEST_F(DataAtStartTest, WithoutTheDiskOfTheMetadataThereIsNoStart) {
  Fill();
  fs::rename(dir_ / "a", dir_ / "not-mounted");
  fs::create_directory(dir_ / "a");
  const Finished run = RunToTheEnd({"--data_dir=" + Path("a") + "," + Path("b"), kAnyPort});
  EXPECT_EQ(run.exit_code, 1);
  EXPECT_EQ(run.output, "");
  EXPECT_THAT(run.errors, HasSubstr("gneiss: The data directory " + Path("b") +
                                    " belongs to a cluster whose metadata is not there"));
  EXPECT_EQ(run.errors.find('\n'), run.errors.size() - 1) << run.errors;
  EXPECT_TRUE(fs::is_empty(dir_ / "a"));

  fs::remove(dir_ / "a");
  fs::rename(dir_ / "not-mounted", dir_ / "a");
  Process broker({"--data_dir=" + Path("a") + "," + Path("b"), kAnyPort});
  RawClient client = Connect(broker);
  testing::WaitForGroups(client, {"g"});
  EXPECT_EQ(testing::Committed(client, "g", "orders", 0), 42);
  Stop(broker);
}

TEST_F(DataAtStartTest, NothingIsWrittenToALogDirectoryOfApacheKafka) {
  fs::create_directory(dir_ / "kafka");
  std::ofstream(dir_ / "kafka/meta.properties") << "version=1\n";
  const Finished run = RunToTheEnd({"--data_dir=" + Path("new") + "," + Path("kafka"), kAnyPort});
  EXPECT_EQ(run.exit_code, 1);
  EXPECT_THAT(run.errors, HasSubstr("is a log directory of Apache Kafka"));
  EXPECT_FALSE(fs::exists(dir_ / "new"));
  EXPECT_EQ(std::distance(fs::directory_iterator(dir_ / "kafka"), {}), 1);
}

TEST_F(DataAtStartTest, UsersOfKafkaStorageAreTheFirst) {
  fs::create_directory(dir_ / "a");
  const ScramUser alice = ParseScramUser("SCRAM-SHA-256=[name=alice,password=hush]").value();
  std::ofstream(dir_ / "a" / kFirstUsersFile) << FirstUsersText({alice});
  // A broker that nobody can log in to does not start.
  Process broker({"--data_dir=" + Path("a"), "--listeners=SASL_PLAINTEXT://127.0.0.1:0",
                  "--set=sasl.enabled.mechanisms=SCRAM-SHA-256"});
  EXPECT_THAT(broker.ReadLine(), HasSubstr("ready"));
  Stop(broker);
}

}  // namespace
}  // namespace gneiss::server
