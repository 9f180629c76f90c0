// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "protocol/records/record_iterator.h"
#include "server/broker/broker_impl.h"
#include "server/config/broker_config_parser.h"
#include "server/testing/group_calls.h"

namespace gneiss::seed {
namespace {

using ::testing::HasSubstr;

class SeederTest : public ::testing::Test {
 protected:
  // Starts a broker with this seed. Returns the error, or "".
  std::string Start(const std::string& yaml) {
    broker_.reset();
    std::ofstream(home_.path() / "seed.yaml") << yaml;
    auto started =
        server::BrokerImpl::Start({.config = server::ParseBrokerConfig(settings_).value().config,
                                   .event_loops = 1,
                                   .seed = {.path = home_.path() / "seed.yaml"}});
    if (!started) return started.error().detail;
    broker_ = std::move(*started);
    return "";
  }
  server::PartitionPtr Find(const std::string& topic, std::int32_t index = 0) const {
    return broker_->partitions().Find(topic, PartitionId(index));
  }
  // Each is followed by a space.
  std::string Values(const std::string& topic, std::int32_t index = 0) const {
    const engine::PartitionLog& log = *Find(topic, index)->log;
    const auto view =
        log.Read(Offset(0), {.bytes_max = 1 << 20, .upper_bound = log.offsets().log_end}).value();
    std::string values;
    for (const SharedBytes& bytes : view.batches) {
      auto batch =
          records::RecordIterator::Open(records::RecordBatchView::Parse(bytes.view()).value());
      while (const auto record = batch->Next().value())
        values.append(record->value.value_or("null")) += ' ';
    }
    return values;
  }

  engine::testing::TempDir home_;
  server::ConfigMap settings_ = {{"listeners", "PLAINTEXT://127.0.0.1:0"},
                                 {"log.dirs", home_.path() / "data"},
                                 {"offsets.topic.num.partitions", "1"}};
  std::unique_ptr<server::BrokerImpl> broker_;
};

TEST_F(SeederTest, RecordsKeepTheirOrderAndOffsetsAreResolvedAfterThem) {
  ASSERT_EQ(Start(R"(
offsets: [{group: g, topic: t, offset: latest}]
topics: [{name: t, partitions: 2, records: [a, {value: b, partition: 1}, {key: k, value: null, partition: 0}]}]
records: [{topic: implied, value: c}])"),
            "");
  EXPECT_EQ(Values("t", 0), "a null ");
  EXPECT_EQ(Values("t", 1), "b ");
  EXPECT_EQ(Values("implied"), "c ");
  server::testing::RawClient client(broker_->listeners().at(0)->port());
  EXPECT_EQ(server::testing::Committed(client, "g", "t", 0), 2);
  EXPECT_EQ(server::testing::Committed(client, "g", "t", 1), 1);
}

TEST_F(SeederTest, OnlyNewDataAreSeeded) {
  ASSERT_EQ(Start("topics: [{name: t, records: [a]}]"), "");
  ASSERT_EQ(Start("topics: [{name: t, records: [b]}]"), "");
  EXPECT_EQ(Values("t"), "a ");
}

TEST_F(SeederTest, AnErrorNamesItsFieldAndLeavesNothingBehind) {
  const std::string table[][2] = {
      {"topics: [{name: t}, {name: t}]", "already defined"},
      {"topics: [{name: __consumer_offsets}]", "internal topic"},
      {"topics: [{name: t, configs: {retention.ms: soon}}]", "retention.ms: "},
      {"topics: [{name: t, records: [{value: a, partition: 1}]}]", "last partition of t is 0"},
      {"topics: [{name: t, configs: {cleanup.policy: compact}, records: [\n{key: k, value: a},\n"
       "keyless,\n{key: k, value: b}]}]",
       "seed.yaml:3: key: "},
      {"topics: [{name: t, configs: {max.message.bytes: 10}, records: [a]}]",
       "value: the record exceeds"},
      {"records: [{topic: t, value: a, timestamp: 9999-01-31}]", "message.timestamp.after.max.ms"},
      {"offsets: [{group: g, topic: none, offset: 0}]", "there is no topic none"},
      {"topics: [{name: t, records: [a]}]\noffsets: [{group: g, topic: t, offset: 2}]",
       "seed.yaml:2: offset: "},
      {"schemas: [{subject: s, schema: '\"int\"'}]", "the Schema Registry is off"},
  };
  for (const auto& [yaml, error] : table) EXPECT_THAT(Start(yaml), HasSubstr(error));
  ASSERT_EQ(Start("topics: [{name: other}]"), "");
  EXPECT_NE(Find("other"), nullptr);
  EXPECT_EQ(Find("t"), nullptr);
}

TEST_F(SeederTest, ABatchThatIsTooLargeIsSplitAndThenCompressed) {
  const std::string large(1000, 'x');
  ASSERT_EQ(Start("topics: [{name: t, configs: {max.message.bytes: 200}, records: [a, " + large +
                  ", b]}]"),
            "");
  EXPECT_EQ(Values("t"), "a " + large + " b ");
}

TEST_F(SeederTest, OldRecordsTurnOnlyTheDefaultRetentionOff) {
  ASSERT_EQ(Start(R"(
topics:
  - {name: old, records: [{value: a, timestamp: 2001-01-01}]}
  - {name: own, configs: {retention.ms: 5}, records: [{value: a, timestamp: 2001-01-01}]}
  - {name: new, records: [a]})"),
            "");
  EXPECT_EQ(Find("old")->config->retention_ms, -1);
  EXPECT_EQ(Find("own")->config->retention_ms, 5);
  EXPECT_GT(Find("new")->config->retention_ms, 0);
}

TEST_F(SeederTest, RestoredRecordsPassTheChecksThatThenApply) {
  ASSERT_EQ(Start(R"(
name: t
restore: true
configs: {cleanup.policy: [compact, delete], max.message.bytes: 10, retention.ms: 5}
records: [{value: a, timestamp: 2001-01-01}, {value: b, timestamp: 9999-01-01}])"),
            "");
  EXPECT_EQ(Values("t"), "a b ");
  EXPECT_EQ(broker_->metadata().image()->Configs(server::ConfigResourceType::kTopic, "t"),
            (server::ConfigMap{{"cleanup.policy", "compact,delete"},
                               {"gneiss.replication", "auto"},
                               {"max.message.bytes", "10"},
                               {"retention.ms", "-1"}}));
}

TEST_F(SeederTest, ValuesAreSerializedWithTheSchemaOfTheirTopic) {
  settings_["schema.registry.listeners"] = "http://127.0.0.1:0";
  const std::string schema = "schemas: [{subject: t-value, schema: '\"int\"'}]\n";
  EXPECT_THAT(Start(schema + "records: [{topic: t, value: text}]"),
              HasSubstr("does not match version 1 of t-value"));
  EXPECT_THAT(Start("schemas: [{subject: s, file: missing.avsc}]"), HasSubstr("cannot read"));
  ASSERT_EQ(Start(schema + "records: [{topic: t, value: 3}, {topic: plain, value: 3}]"), "");
  EXPECT_EQ(Values("t"), std::string("\0\0\0\0\1\6 ", 7));
  EXPECT_EQ(Values("plain"), "3 ");
}

TEST_F(SeederTest, ASeedInProgressIsNotDiscardedByAnotherBroker) {
  const Directories directories = {home_.path()};
  const auto marker = SeedMarker::Create(directories).value();
  EXPECT_FALSE(SeedMarker::DiscardUnfinished(directories));
  EXPECT_FALSE(SeedMarker::Create(directories));
  ASSERT_TRUE(marker->Commit());
  EXPECT_TRUE(SeedMarker::CheckAbsent(directories));
}

}  // namespace
}  // namespace gneiss::seed
