// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include "engine/api/engine.h"
#include "engine/testing/batches.h"
#include "server/commands/set_aside_command.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using engine::testing::Values;
using ::testing::HasSubstr;
using ::testing::Not;

// A broker whose ACLs allow nothing, with a partition that its metadata do not know.
class SetAsideCommandTest : public ::testing::Test {
 protected:
  explicit SetAsideCommandTest(std::string super_user = "User:admin")
      : super_user_(std::move(super_user)) {}

  void StoreStray(const std::function<void()>& fill) {
    broker_.Stop();
    engine::EngineOptions options;
    options.data_dirs = {broker_.data_dir()};
    options.metadata_dir = broker_.data_dir();
    engine_ = engine::Engine::Open(std::move(options)).value();
    log_ = engine_->OpenPartition(tp_, Uuid::Random(), engine::testing::kForEver).value();
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(0)));
    fill();
    ASSERT_TRUE(engine_->Close());
    log_.reset();
    engine_.reset();
    broker_.Start();
  }
  void StoreEntry(const Values& values, const engine::testing::From& from = {}) {
    StoreStray([&] {
      Append(values, from);
      ASSERT_TRUE(
          engine_->SetAside({log_->topic_id(), tp_.partition}, engine::SetAsideReason::kTruncated));
      engine_->DropPartition(tp_, log_->topic_id());
    });
  }
  void Append(const Values& values, const engine::testing::From& from = {}) {
    ASSERT_TRUE(engine::testing::AppendAndWait(*log_, engine::testing::BatchOf(values, from)));
  }

  std::string Run(const SetAsideArguments& arguments) {
    BrokerConfig config;
    config.log_dirs = {broker_.data_dir()};
    const Result<std::string> text = RunSetAside(config, arguments);
    return text ? *text : "error: " + text.error().detail;
  }
  void Create(const std::string& topic, const ConfigMap& configs) {
    auto client = broker_.Connect();
    testing::CreateTopic(client, topic, 3, configs);
  }
  std::string AppendTo(const std::string& topic) {
    return Run({.words = {"restore", "my-orders"}, .topic = topic, .append = true});
  }
  Values Read(const std::string& topic) {
    const PartitionPtr partition = broker_.broker().partitions().Find(topic, tp_.partition);
    if (partition == nullptr) return {};
    return engine::testing::ValuesOf(
        partition->log->Read(Offset(0), {.bytes_max = 1 << 26, .upper_bound = Offset(1000)})
            .value());
  }

  const std::string super_user_;
  const TopicPartition tp_{"my-orders", PartitionId(2)};
  testing::InProcessBroker broker_{
      {.properties = {
           {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
           {"super.users", super_user_}}}};
  std::unique_ptr<engine::Engine> engine_;
  std::shared_ptr<engine::PartitionLog> log_;
};

TEST_F(SetAsideCommandTest, AnEntryIsListedRestoredAndPurged) {
  const Values values{"a", std::string(300'000, 'b'), "c"};
  StoreEntry(values);
  EXPECT_THAT(Run({{"list"}}),
              ::testing::ContainsRegex("my-orders +2 +0 +3 +[0-9]+ +truncated +20"));
  EXPECT_THAT(Run({{"restore", "my-orders"}, "back"}), HasSubstr("restored 3 records"));
  EXPECT_TRUE(Read("back") == values);
  EXPECT_THAT(Run({{"restore", "my-orders"}, "back"}), HasSubstr("add --append"));
  Run({.words = {"restore", "my-orders"}, .topic = "back", .append = true});
  EXPECT_EQ(Read("back").size(), 6U);
  broker_.Stop();
  EXPECT_THAT(Run({{"restore", "my-orders"}, "x"}), HasSubstr("start it first"));
  EXPECT_THAT(Run({.words = {"purge"}, .all = true}), HasSubstr("purged my-orders-2@"));
  EXPECT_THAT(Run({{"list"}}), Not(HasSubstr("my-orders")));
}

TEST_F(SetAsideCommandTest, AStrayIsRestoredWithoutAbortedRecords) {
  StoreStray([&] {
    engine::testing::From from{.producer_id = 1, .transactional = true};
    for (const auto end : {records::ControlType::kCommit, records::ControlType::kAbort}) {
      Append({end == records::ControlType::kAbort ? "aborted" : "committed"}, from);
      Append({"plain"});
      ASSERT_TRUE(engine::testing::AppendAndWait(*log_, engine::testing::MarkerOf(end, from)));
      ++from.sequence;
    }
    Append({"open"}, from);
  });
  const std::string listed = Run({{"list"}});
  EXPECT_THAT(listed, HasSubstr("stray"));
  EXPECT_THAT(Run({{"restore", "my-orders"}, "my-orders"}),
              HasSubstr("1 are of transactions that had not ended; left out 1 aborted"));
  EXPECT_EQ(Read("my-orders"), (Values{"committed", "plain", "plain", "open"}));
  EXPECT_TRUE(engine::ListSetAside(broker_.data_dir()).value().empty());
  EXPECT_THAT(Run({{"purge", "my-orders"}}), HasSubstr("purged"));
  EXPECT_THAT(Run({{"list"}}), Not(HasSubstr("stray")));
  EXPECT_EQ(Read("my-orders").size(), 4U);
}

TEST_F(SetAsideCommandTest, MistakesChangeNothing) {
  StoreEntry({"a"});
  EXPECT_THAT(Run({{"purge"}}), HasSubstr("usage"));
  EXPECT_THAT(Run({{"purge", "my-orders", "../store-00"}}), HasSubstr("No entry has"));
  EXPECT_THAT(Run({{"purge", ""}}), Not(HasSubstr("purged")));
  EXPECT_THAT(Run({{"restore", "my-orders"}, "no/name"}), HasSubstr("cannot be created"));
  EXPECT_THAT(Run({{"restore", "my-orders"}, "__consumer_offsets"}), HasSubstr("is internal"));
  EXPECT_THAT(Run({{"list", "my-orders"}}), HasSubstr("truncated"));
}

class SetAsideAppendTest : public SetAsideCommandTest {
 protected:
  SetAsideAppendTest() : SetAsideCommandTest("User:ANONYMOUS") {}
};

TEST_F(SetAsideAppendTest, ACompactedPartitionHasToBeUnwritten) {
  StoreEntry({"a"}, {.keyed = true});
  Create("table", {{"cleanup.policy", "compact,delete"}, {"retention.ms", "-1"}});
  EXPECT_THAT(AppendTo("table"), HasSubstr("restored 1 records"));
  EXPECT_THAT(AppendTo("table"), HasSubstr("compacted and table-2 has been written to"));
  EXPECT_EQ(Read("table"), Values{"a"});
}

TEST_F(SetAsideAppendTest, TheTopicTakesAllRecordsOrNone) {
  Values values(20, std::string(100, 'a'));
  values.emplace_back(900, 'b');
  StoreEntry(values);
  Create("fits", {{"max.message.bytes", "1000"}, {"retention.ms", "-1"}});
  EXPECT_THAT(AppendTo("fits"), HasSubstr("restored 21 records"));
  EXPECT_EQ(Read("fits"), values);
  const ConfigMap obstacles{{"max.message.bytes", "900"},
                            {"cleanup.policy", "compact"},
                            {"message.timestamp.before.max.ms", "1"}};
  for (const auto& [name, value] : obstacles) {
    Create(name, {{name, value}});
    EXPECT_THAT(AppendTo(name), HasSubstr("Nothing was restored: the topic would refuse"));
    EXPECT_EQ(Read(name), Values());
  }
}

}  // namespace
}  // namespace gneiss::server
