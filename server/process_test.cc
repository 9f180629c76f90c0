// SPDX-License-Identifier: Apache-2.0
// The program as its users meet it: the command line, what it prints, how it ends.

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "engine/testing/temp_dir.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/net/http/control_client.h"
#include "server/testing/gneiss_process.h"
#include "server/testing/group_calls.h"
#include "server/testing/raw_client.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using testing::AddressIn;
using testing::Finished;
using testing::kAnyPort;
using testing::Process;
using testing::RunToTheEnd;

class ProcessTest : public ::testing::Test {
 protected:
  std::string DataDir(const std::string& name = "data") {
    return "--data_dir=" + (dir_ / name).string();
  }
  std::string WriteConfig(const std::string& text) {
    std::ofstream(dir_ / "server.properties") << text;
    return "--config=" + (dir_ / "server.properties").string();
  }

  engine::testing::TempDir dir_;
};

TEST_F(ProcessTest, SaysReadyOnceAndStopsCleanlyOnSigterm) {
  Process broker({"run", DataDir(), kAnyPort});
  const std::string ready = broker.ReadLine();
  EXPECT_TRUE(ready.starts_with("ready listeners=PLAINTEXT://127.0.0.1:")) << ready;
  EXPECT_TRUE(ready.ends_with(" data_dir=" + (dir_ / "data").string())) << ready;
  EXPECT_FALSE(AddressIn(ready).ends_with(":0"));
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  EXPECT_EQ(broker.Output(), "");
}

TEST_F(ProcessTest, SaysWhatClientsAreTold) {
  Process broker({DataDir(), kAnyPort});
  broker.ReadLine();
  broker.Signal(SIGINT);
  EXPECT_EQ(broker.Wait(), 0);
  EXPECT_NE(broker.Errors().find("set advertised.listeners"), std::string::npos);
}

TEST_F(ProcessTest, HealthIsAsked) {
  Process broker({DataDir(), kAnyPort});
  const std::string address = AddressIn(broker.ReadLine());
  EXPECT_EQ(RunToTheEnd({"health", "--address=" + address}).exit_code, 0);
  EXPECT_EQ(RunToTheEnd({"health", "--listeners=PLAINTEXT://" + address}).exit_code, 0);
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  const Finished dead = RunToTheEnd({"health", "--address=" + address});
  EXPECT_EQ(dead.exit_code, 1);
  EXPECT_TRUE(dead.errors.starts_with("gneiss: no broker responds on " + address)) << dead.errors;
}

TEST_F(ProcessTest, HttpIsServedWhenItIsAskedFor) {
  Process broker({DataDir(), kAnyPort, "--http_address=127.0.0.1:0"});
  const std::string ready = broker.ReadLine();
  const std::size_t at = ready.find(" http=127.0.0.1:");
  ASSERT_NE(at, std::string::npos) << ready;
  EXPECT_EQ(ready.find(":0 ", at), std::string::npos) << ready;
  const auto metrics = AskBroker(dir_ / "data", "GET", "/metrics");
  ASSERT_TRUE(metrics) << metrics.error().detail;
  EXPECT_NE(metrics->body.find("gneiss_store_commits_total"), std::string::npos) << metrics->body;
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

TEST_F(ProcessTest, ASecondBrokerOnTheDirectoryIsRefused) {
  Process broker({DataDir(), kAnyPort});
  ASSERT_NE(broker.ReadLine(), "");
  const Finished second = RunToTheEnd({DataDir(), kAnyPort});
  EXPECT_EQ(second.exit_code, 1);
  EXPECT_EQ(second.output, "");
  EXPECT_NE(second.errors.find("in use by another broker"), std::string::npos) << second.errors;
}

TEST_F(ProcessTest, APortInUseIsRefused) {
  Process broker({DataDir(), kAnyPort});
  const std::string address = AddressIn(broker.ReadLine());
  const Finished second = RunToTheEnd({DataDir("other"), "--listeners=PLAINTEXT://" + address});
  EXPECT_EQ(second.exit_code, 1);
  EXPECT_EQ(second.errors, "gneiss: cannot listen on PLAINTEXT://" + address +
                               ": the port is in use; is another broker running?\n");
}

// What cannot work ends with status 1 and one line that names what is wrong.
TEST_F(ProcessTest, WrongCommandLinesAreOneSentence) {
  const std::map<std::string, std::vector<std::string>> cases = {
      {"unknown command \"repare\"", {"repare"}},
      {"did you mean repair?", {"repare"}},
      {"did you mean topics?", {"topic", "--list"}},
      {"\"snapshot\" and \"run\" are two commands", {"run", "snapshot"}},
      {"--listeners=PLAINTEXT://HOST:PORT", {"--port=9092"}},
      {"unknown flag --port", {"--port", "9092"}},
      {"unknown flag --p. See gneiss --help", {"-p"}},
      {"--http_address needs a value", {"--http_address", "--event_loops=1"}},
      {"unknown flag --nonsense. See gneiss --help", {"--nonsense"}},
      {"unknown flag --datadir; did you mean --data_dir?", {"--datadir=/x"}},
      {"did you mean --override?", {"--overide=a=b"}},
      {"a service manager keeps it running", {"-daemon"}},
      {"--set=num.partitions=...", {"--num.partitions=3"}},
      {"give --to=DIR", {"snapshot"}},
      {"--to is only valid with snapshot", {"--to=/x"}},
      {"--scratch_dir is only valid with --from", {"--scratch_dir=/tmp"}},
      {"--from creates its own data directory", {"--from=/x"}},
      {"--join needs process.roles=broker", {"--join"}},
      {"--standalone are mutually exclusive", {"--join", "--standalone"}},
      {"--join and --standalone are only valid with run", {"repair", "--standalone"}},
      {"--http_address=9000: expected host:port", {"--http_address=9000"}},
      {"--set=abc", {"--set=abc"}},
      {"--event_loops=-1", {"--event_loops=-1"}},
      {"listener.name.ssl.ssl.keystore.location", {"--listeners=SSL://127.0.0.1:0"}},
      {"sasl.enabled.mechanisms=GSSAPI", {"--listeners=SASL_PLAINTEXT://127.0.0.1:0"}},
      {"--add_scram: the name is missing", {"--add_scram=SCRAM-SHA-256=[password=x]"}},
      {"num.partitions", {"--set=num.partitions=many"}},
      {"/no/such/file", {"--config=/no/such/file"}},
      {"log.retention.hours=0", {"--set=log.retention.hours=0"}},
  };
  for (const auto& [named, arguments] : cases) {
    std::vector<std::string> all = arguments;
    all.push_back(DataDir());
    const Finished run = RunToTheEnd(all);
    EXPECT_EQ(run.exit_code, 1) << named;
    EXPECT_EQ(run.output, "") << named;
    EXPECT_NE(run.errors.find(named), std::string::npos) << run.errors;
    EXPECT_EQ(run.errors.find('\n'), run.errors.size() - 1) << run.errors;
  }
  EXPECT_FALSE(std::filesystem::exists(dir_ / "data"));
}

TEST_F(ProcessTest, HelpAndVersionAreThereByTheWordsThatPeopleTry) {
  for (const char* const word : {"-h", "--help", "help"}) {
    const Finished help = RunToTheEnd({word});
    EXPECT_EQ(help.exit_code, 0) << word;
    EXPECT_NE(help.output.find("--data_dir="), std::string::npos) << help.output;
    EXPECT_EQ(help.output.find("--dry_run"), std::string::npos) << help.output;
  }
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"repair", "--help"}, {"help", "repair"}, {"repair", "help"}}) {
    const Finished help = RunToTheEnd(words);
    EXPECT_NE(help.output.find("--dry_run"), std::string::npos) << help.output;
    EXPECT_EQ(help.output.find("--event_loops"), std::string::npos) << help.output;
  }
  const std::string version = RunToTheEnd({"--version"}).output;
  for (const char* const word : {"version", "-v", "-V"}) {
    EXPECT_EQ(RunToTheEnd({word}).output, version) << word;
  }
}

TEST_F(ProcessTest, WordsAndFlagsComeInAnyOrder) {
  const Finished repair = RunToTheEnd({DataDir(), "repair", "--dry_run"});
  EXPECT_NE(repair.errors.find("is not a data directory"), std::string::npos) << repair.errors;

  WriteConfig("log.dirs=" + (dir_ / "from-file").string() + "\n");
  Process broker(
      {(dir_ / "server.properties").string(), "--override", "listeners=PLAINTEXT://127.0.0.1:0"});
  const std::string ready = broker.ReadLine();
  EXPECT_TRUE(ready.ends_with("/from-file")) << ready;
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

TEST_F(ProcessTest, InAContainerItTakesThePlaceOfKafka) {
  Process broker({"container", "KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0", "KAFKA_NODE_ID=7",
                  "KAFKA_LOG_DIRS=" + (dir_ / "data").string()});
  EXPECT_TRUE(broker.ReadLine().ends_with("/data"));
  EXPECT_EQ(broker.ReadLine(), "[KafkaServer id=7] started");
  EXPECT_EQ(broker.ReadLine(), "Kafka Server started");
  EXPECT_EQ(broker.ReadLine(), "Kafka broker started");
  EXPECT_EQ(broker.ReadLine(), "Transitioning from RECOVERY to RUNNING");
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

TEST_F(ProcessTest, ItSaysThatKafkaHasStartedIfItIsAskedTo) {
  Process broker({"--as_kafka", DataDir(), kAnyPort});
  EXPECT_TRUE(broker.ReadLine().starts_with("ready "));
  EXPECT_EQ(broker.ReadLine(), "[KafkaServer id=1] started");
  EXPECT_EQ(broker.ReadLine(), "Kafka Server started");
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

TEST_F(ProcessTest, AClosedTerminalStopsItCleanly) {
  Process broker({DataDir(), kAnyPort});
  broker.ReadLine();
  broker.Signal(SIGHUP);
  EXPECT_EQ(broker.Wait(), 0);
}

TEST_F(ProcessTest, ARequestForAThreadDumpDoesNotEndIt) {
  Process broker({DataDir(), kAnyPort});
  broker.ReadLine();
  broker.Signal(SIGQUIT);
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

// `gneiss 2>&1 | tee log`: Ctrl-C ends tee, too, and then the broker says that it stops.
TEST_F(ProcessTest, ItStopsCleanlyWhenNobodyReadsItsLog) {
  Process broker({DataDir(), kAnyPort});
  broker.ReadLine();
  broker.CloseErrors();
  broker.Signal(SIGINT);
  EXPECT_EQ(broker.Wait(), 0);
}

// A file of the data would get the number of a closed one, and be written to as if it was that.
TEST_F(ProcessTest, StandardStreamsThatAreClosedStayFree) {
  Process broker({DataDir(), kAnyPort});
  broker.ReadLine();
  const std::string input = "/proc/" + std::to_string(broker.pid()) + "/fd/0";
  EXPECT_EQ(std::filesystem::read_symlink(input), "/dev/null");
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

// Whoever opens a pipe waits for somebody to write to it.
TEST_F(ProcessTest, AStartThatTakesLongSaysSoAndCanBeStopped) {
  {
    Process first({DataDir(), kAnyPort});
    first.ReadLine();
    first.Signal(SIGTERM);
    EXPECT_EQ(first.Wait(), 0);
  }
  const std::filesystem::path current = dir_ / "data" / "store-00" / "CURRENT";
  ASSERT_TRUE(std::filesystem::remove(current));
  ASSERT_EQ(::mkfifo(current.c_str(), 0600), 0);
  Process broker({DataDir(), kAnyPort});
  const std::string line = broker.ReadErrorLine();
  EXPECT_NE(line.find("starting: the data is being opened"), std::string::npos) << line;
  broker.Signal(SIGINT);
  EXPECT_EQ(broker.Wait(), 128 + SIGINT);
}

TEST_F(ProcessTest, FlagsWinOverSetAndSetOverTheFile) {
  const std::string config = WriteConfig("log.dirs=" + (dir_ / "from-file").string() +
                                         "\nlisteners=PLAINTEXT://127.0.0.1:0\n");
  const std::string set = "--set=log.dirs=" + (dir_ / "from-set").string();
  const std::map<std::string, std::vector<std::string>> cases = {
      {"from-file", {config}},
      {"from-set", {config, set}},
      {"from-flag", {set, DataDir("from-flag"), config}},
  };
  for (const auto& [name, arguments] : cases) {
    Process broker(arguments);
    const std::string ready = broker.ReadLine();
    EXPECT_TRUE(ready.ends_with("/" + name)) << ready;
    broker.Signal(SIGTERM);
    EXPECT_EQ(broker.Wait(), 0);
  }
}

// A published file, tried on a port of one's own: what it says of its other listeners is not meant.
TEST_F(ProcessTest, AFileForOtherListenersAndOlderKafkasWorks) {
  Process broker({WriteConfig("broker.id=3\r\nzookeeper.connect=localhost:2181\r\n"
                              "listeners=INTERNAL://:9092,EXTERNAL://:9094\r\n"
                              "advertised.listeners=INTERNAL://kafka:9092,EXTERNAL://a.b:9094\r\n"
                              "listener.security.protocol.map=INTERNAL:PLAINTEXT,EXTERNAL:SSL\r\n"
                              "inter.broker.listener.name=INTERNAL\r\n"),
                  DataDir(), kAnyPort});
  EXPECT_NE(broker.ReadLine(), "");
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  const std::string log = broker.Errors();
  EXPECT_NE(log.find("node_id=3"), std::string::npos) << log;
  EXPECT_NE(log.find("zookeeper.connect"), std::string::npos) << log;
}

// Names come from clients and files, and whoever reads the log must be able to trust its lines.
TEST_F(ProcessTest, NobodyWritesLinesOfTheirOwnIntoTheLog) {
  Process broker({DataDir("a\nE0101 forged \x1b[31m"), kAnyPort});
  const std::string ready = broker.ReadLine();
  EXPECT_TRUE(ready.ends_with("a\\nE0101 forged \\x1b[31m")) << ready;
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  const std::string log = broker.Errors();
  EXPECT_NE(log.find("a\\nE0101 forged"), std::string::npos) << log;
  EXPECT_EQ(log.find("\nE0101 forged"), std::string::npos) << log;
  EXPECT_EQ(log.find('\x1b'), std::string::npos) << log;
}

TEST_F(ProcessTest, ListenersThatWereSetAtRunTimeAreKeptUnlessTheCommandLineNamesOthers) {
  const std::string config = WriteConfig(
      "listeners=PLAINTEXT://127.0.0.1:0\n"
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SECOND:PLAINTEXT\n");
  const auto run = [&](std::vector<std::string> arguments, bool add_second) {
    arguments.push_back(DataDir());
    Process broker(std::move(arguments));
    std::string ready = broker.ReadLine();
    const std::string address = AddressIn(ready.substr(0, ready.find(',')) + " ");
    if (add_second) {
      protocol::IncrementalAlterConfigsRequest request;
      auto& altered = request.resources.emplace_back();
      altered.resource_type = 4;
      altered.resource_name = "1";
      altered.configs.push_back({"listeners", 0, "PLAINTEXT://127.0.0.1:0,SECOND://127.0.0.1:0"});
      testing::RawClient client(
          static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
      const auto answer = client.Call<protocol::IncrementalAlterConfigsRequest,
                                      protocol::IncrementalAlterConfigsResponse>(request, 1);
      EXPECT_EQ(answer.responses.at(0).error_code, 0);
    }
    broker.Signal(SIGTERM);
    EXPECT_EQ(broker.Wait(), 0);
    return ready + broker.Errors();
  };
  run({config}, true);
  EXPECT_NE(run({config}, false).find(",SECOND://127.0.0.1:"), std::string::npos);
  EXPECT_NE(run({config, kAnyPort}, false).find("deleting the dynamic config"), std::string::npos);
  EXPECT_EQ(run({config}, false).find("SECOND"), std::string::npos);
}

TEST_F(ProcessTest, ATableOfTheApisIsPrinted) {
  const Finished table = RunToTheEnd({"--print_api_table"});
  EXPECT_EQ(table.exit_code, 0);
  EXPECT_NE(table.output.find("| 18 | ApiVersions | 0-"), std::string::npos) << table.output;
}

// The tombstones of its offsets may not have been written yet: the load must find the orphans.
TEST_F(ProcessTest, OffsetsOfATopicDeletedJustBeforeAKillAreNotThoseOfANewOne) {
  const auto connect = [](Process& broker) {
    const std::string address = AddressIn(broker.ReadLine());
    return testing::RawClient(
        static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  };
  for (int round = 0; round < 3; ++round) {
    SCOPED_TRACE(round);
    Process broker({DataDir(), kAnyPort});
    testing::RawClient client = connect(broker);
    if (round > 0) testing::WaitForGroups(client, {"g"});
    testing::CreateTopic(client, "orders");
    if (round > 0) EXPECT_EQ(testing::Committed(client, "g", "orders", 0), -1);
    testing::FindGroup(client, "g");
    ASSERT_EQ(testing::Commit(client, "g", "orders", 0, 42), 0);
    ASSERT_EQ(testing::Committed(client, "g", "orders", 0), 42);
    protocol::DeleteTopicsRequest request;
    request.topic_names = {"orders"};
    request.timeout_ms = 10'000;
    client.Call<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>(request, 5);
    broker.Signal(SIGKILL);
    broker.Wait();
  }
}

}  // namespace
}  // namespace gneiss::server
