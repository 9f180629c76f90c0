// SPDX-License-Identifier: Apache-2.0
// What the program says to a command line, beside what process_test.cc has.
#include <csignal>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/json/parse.hpp>

#include "engine/testing/temp_dir.h"
#include "protocol/messages/metadata.h"
#include "server/base/burst_log.h"
#include "server/base/host_port.h"
#include "server/base/text.h"
#include "server/net/client/blocking_client.h"
#include "server/testing/gneiss_process.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

// A service has the flag, and the file may come from a Kafka.
TEST(CommandLineTest, TheDirectoryOfTheFlagIsNamedWhereTheFileHasAnother) {
  const engine::testing::TempDir dir;
  const std::string file = (dir / "server.properties").string();
  const std::string data = (dir / "data").string();
  std::ofstream(file) << "log.dirs=/var/lib/kafka\n";
  testing::Process broker({file, "--data_dir=" + data, testing::kAnyPort});
  EXPECT_THAT(broker.ReadLine(), HasSubstr("ready"));
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  EXPECT_THAT(broker.Errors(), HasSubstr("--data_dir=" + data + ", which overrides log.dirs"));
}

TEST(CommandLineTest, TopicsThatCannotBeAutoCreatedAreLoggedWithTheReasonUpToALimit) {
  const engine::testing::TempDir dir;
  testing::Process broker({"--data_dir=" + (dir / "data").string(), testing::kAnyPort,
                           "--set=default.replication.factor=3"});
  const HostPort address = ParseHostAndPort(testing::AddressIn(broker.ReadLine())).value();
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "a b";
  for (int i = 0; i <= BurstLog::kLinesPerInterval; ++i)
    request.topics->emplace_back().name = "t" + std::to_string(i);
  auto client = BlockingClient::Connect(address.host, address.port, std::chrono::seconds(30));
  ASSERT_TRUE(
      (client.value().Call<protocol::MetadataRequest, protocol::MetadataResponse>(request, 12)));
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  const std::string log = broker.Errors();
  EXPECT_THAT(log, HasSubstr("auto-creation failed topic=t0 error=INVALID_REPLICATION_FACTOR"));
  EXPECT_THAT(log, HasSubstr("topic=a b: the name is invalid"));
  EXPECT_FALSE(log.contains("topic=" + *request.topics->back().name));
}

// Throws unless every line is a JSON object.
std::string LevelsAndMessages(std::string_view log) {
  std::string text;
  for (const std::string_view line : Split(Trim(log), '\n')) {
    const boost::json::value fields = boost::json::parse(line);
    EXPECT_THAT(fields.at("time").as_string().c_str(),
                ::testing::MatchesRegex(R"([0-9-]{10}T[0-9:]{8}\.[0-9]{6}Z)"));
    text.append(fields.at("level").as_string()).append(" ");
    text.append(fields.at("message").as_string()).append("\n");
  }
  return text;
}

TEST(CommandLineTest, AJsonLogHasNoOtherLines) {
  const engine::testing::TempDir dir;
  testing::Process broker({"--config=", "--data_dir=" + (dir / "a\"\nb").string(),
                           testing::kAnyPort, "--set=gneiss.log.format=json",
                           "--set=no.such.setting=1"});
  EXPECT_THAT(broker.ReadLine(), HasSubstr("ready"));
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  const std::string log = LevelsAndMessages(broker.Errors());
  EXPECT_THAT(log, HasSubstr("WARN gneiss: --config is empty"));
  EXPECT_THAT(log, HasSubstr("WARN unknown settings, which have no effect: no.such.setting\n"));
  EXPECT_THAT(log, HasSubstr(R"(a"\nb)"));
  EXPECT_THAT(log, HasSubstr("INFO stopped\n"));
}

TEST(CommandLineTest, AFailedStartIsLoggedInTheChosenFormat) {
  const auto run = testing::RunToTheEnd({"--set=gneiss.log.format=json", "--set=node.id=x"});
  EXPECT_THAT(LevelsAndMessages(run.errors), HasSubstr("ERROR gneiss: node.id=x"));
  const engine::testing::TempDir dir;
  const auto wrong = testing::RunToTheEnd(
      {"--set=gneiss.log.format=xml", "--data_dir=" + (dir / "data").string(), testing::kAnyPort});
  EXPECT_THAT(wrong.errors, ::testing::ContainsRegex("gneiss.log.format=xml: .*text.*json"));
}

TEST(CommandLineTest, AnOverrideInTwoWordsIsToldItsForm) {
  const testing::Finished run = testing::RunToTheEnd({"--override", "num.partitions", "3"});
  EXPECT_EQ(run.errors,
            "gneiss: --override=num.partitions: a setting is name=value, in one word\n");
}

}  // namespace
}  // namespace gneiss::server
