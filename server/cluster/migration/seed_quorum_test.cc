// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/seed_quorum.h"

#include <fstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/engine.h"
#include "engine/format/format.h"
#include "engine/testing/temp_dir.h"
#include "protocol/base/text.h"
#include "protocol/records/batch_builder.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/cluster/member/metadata_warnings.h"
#include "server/cluster/migration/initial_snapshot.h"
#include "server/cluster/migration/kafka_directories.h"
#include "server/cluster/migration/kafka_log.h"
#include "server/metadata/metadata_recovery.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

ControllerSurvey AllEmpty() { return {.empty = {BrokerId(2), BrokerId(3)}}; }
ControllerSurvey OneDown() { return {.empty = {BrokerId(2)}, .unreachable = {"three:1"}}; }
ControllerSurvey OneWithLog() { return {.empty = {BrokerId(2)}, .with_log = {"three:1"}}; }

class SeedQuorumTest : public ::testing::Test {
 protected:
  SeedQuorumTest() {
    protocol::FeatureLevelRecord version;
    version.name = kMetadataVersionFeature;
    version.feature_level = kMetadataVersion;
    metadata_.Apply({version});
    metadata_.AddBroker(1, 9092);
    metadata_.AddTopic("orders", {1});
    config_.log_dirs = engine_.data_dirs = {data_.path()};
    engine_.metadata_dir = data_.path();
    config_.controller.emplace().voters = {{BrokerId(1), {"one", 1}}};
  }

  void StoreBroker(const ConfigMap& properties) const {
    const auto engine = engine::Engine::Open(engine_).value();
    for (const auto& [name, value] : properties) {
      ASSERT_TRUE(engine->metadata_log().SetProperty(name, value));
    }
    ASSERT_TRUE(ReplaceLog(engine->metadata_log(), *metadata_.image()));
    ASSERT_TRUE(engine->Close());
  }
  void StoreStandalone() const { StoreBroker({{kClusterIdProperty, "c"}}); }
  void StoreBackupOfVoter() {
    for (const std::int32_t id : {1, 2, 3}) {
      protocol::RegisterControllerRecord controller;
      controller.controller_id = id;
      metadata_.Apply({controller});
    }
    StoreBroker({{kClusterIdProperty, "c"}, {kNodeIdProperty, "1"}});
  }

  // The error, or "".
  std::string Seed(const ControllerSurvey& survey = AllEmpty()) const {
    const Status seeded = SeedQuorum({.config = config_,
                                      .data = engine::FindData(config_.log_dirs, {}).value(),
                                      .kafka_directories = kafka_,
                                      .survey = [&] { return survey; },
                                      .wait_max = {}});
    return seeded ? "" : seeded.error().detail;
  }
  std::optional<SourceLog> Seeded() const { return ReadVoterLog(data_.path()).value(); }
  PartitionImage Orders() const {
    return Seeded().value().image->FindTopic("orders")->partitions[0];
  }

  engine::testing::TempDir data_;
  testing::FakeMetadata metadata_;
  BrokerConfig config_;
  engine::EngineOptions engine_;
  std::vector<fs::path> kafka_;
};

TEST_F(SeedQuorumTest, AnEmptyNodeStartsUnchanged) {
  EXPECT_EQ(Seed(), "");
  EXPECT_FALSE(Seeded());
}

TEST_F(SeedQuorumTest, AStandaloneBrokerIsSeededOnce) {
  StoreStandalone();
  ASSERT_EQ(Seed(OneDown()), "");
  const PartitionImage first = Orders();
  EXPECT_EQ(first.isr, std::vector{BrokerId(1)});
  EXPECT_GT(first.leader_epoch, LeaderEpoch(0));
  EXPECT_EQ(Seed(), "");
  EXPECT_EQ(Orders(), first);
}

TEST_F(SeedQuorumTest, ARefusedStandaloneBrokerIsUnchanged) {
  StoreStandalone();
  EXPECT_THAT(Seed(OneWithLog()), HasSubstr("running at three:1"));
  config_.first_cluster_id = "other";
  EXPECT_THAT(Seed(), HasSubstr("belongs to cluster c"));
  config_.node_id = BrokerId(7);
  EXPECT_THAT(Seed(), HasSubstr("set node.id=1"));
  std::ofstream(data_.path() / engine::format::kSnapshotFile) << "restored";
  EXPECT_THAT(Seed(OneDown()), HasSubstr("no response from three:1"));
  EXPECT_FALSE(Seeded());
}

TEST_F(SeedQuorumTest, RecoveryNeedsProofThatTheQuorumIsGone) {
  StoreBackupOfVoter();
  for (const ControllerSurvey& survey : {OneDown(), OneWithLog(), ControllerSurvey()}) {
    EXPECT_EQ(Seed(survey), "");
    EXPECT_FALSE(Seeded());
  }
}

TEST_F(SeedQuorumTest, RecoveryTrustsNoIsrEpochOrProducerId) {
  StoreBackupOfVoter();
  ASSERT_EQ(Seed(), "");
  EXPECT_EQ(Orders().leader, BrokerId(-1));
  EXPECT_TRUE(Orders().isr.empty());
  EXPECT_GE(Orders().leader_epoch, LeaderEpoch(1000));
  EXPECT_GE(Seeded()->image->next_producer_id(), 1'000'000'000);
  EXPECT_TRUE(Seeded()->image->brokers().at(BrokerId(1)).fenced);
}

TEST_F(SeedQuorumTest, RecoveryTakesTheNewestCheckpointOfItsCluster) {
  StoreBackupOfVoter();
  ControllerSurvey survey = AllEmpty();
  const auto offer = [&](const std::string& topic, const std::string& cluster, int offset) {
    metadata_.AddTopic(topic, {1});
    const SharedBytes data = MigrationSnapshot({.image = metadata_.image()}).value().data;
    survey.checkpoints.push_back(
        {.node_id = BrokerId(2), .cluster_id = cluster, .checkpoint = {Offset(offset), data}});
  };
  offer("newest", "c", 200);
  offer("older", "c", 100);
  offer("foreign", "other", 300);
  ControllerSurvey damaged = survey;
  damaged.checkpoints[0].checkpoint.data = SharedBytes::Own("damaged");
  EXPECT_THAT(Seed(damaged), HasSubstr("node 2 has newer metadata"));
  ASSERT_EQ(Seed(survey), "");
  const MetadataImagePtr image = Seeded()->image;
  EXPECT_EQ(RecoveredEndOffset(*image), Offset(201));
  EXPECT_THAT(ChangesLostInRecovery(*metadata_.image(), Offset(201), *image),
              ::testing::ElementsAre(HasSubstr("topic foreign had"), HasSubstr("topic older had")));
  EXPECT_TRUE(ChangesLostInRecovery(*metadata_.image(), Offset(200), *image).empty());
}

TEST_F(SeedQuorumTest, RecoverySuspendsCleanupExceptForInternalTopics) {
  StoreBackupOfVoter();
  ASSERT_EQ(Seed(), "");
  const MetadataImagePtr image = Seeded()->image;
  const TopicConfig orders = SuspendCleanupInRecovery(*image, "orders", {});
  EXPECT_EQ(orders.retention_ms, -1);
  EXPECT_GT(orders.min_compaction_lag_ms, Clock::System().WallMs());
  EXPECT_EQ(SuspendCleanupInRecovery(*image, "__consumer_offsets", {}).min_compaction_lag_ms, 0);
}

TEST_F(SeedQuorumTest, ABackupBesideTheLogOfAnotherClusterIsRefused) {
  StoreBackupOfVoter();
  ASSERT_EQ(Seed(), "");
  StoreBroker({{kClusterIdProperty, "other"}});
  EXPECT_THAT(Seed(), HasSubstr("restore it into an empty directory"));
}

class KafkaImportTest : public SeedQuorumTest {
 protected:
  KafkaImportTest() {
    protocol::RegisterBrokerRecord broker;
    broker.broker_id = 1;
    broker.fenced = false;
    broker.features.push_back({"kraft.version", 0, 1});
    metadata_.Apply({broker});
  }

  static protocol::TopicRecord Topic(const std::string& name) {
    protocol::TopicRecord topic;
    topic.name = name;
    topic.topic_id = Uuid::Random();
    return topic;
  }

  // One of the static voters 11, 12 and 13, with a snapshot and a batch for each record. Returns
  // the log segment.
  fs::path AddController(int id, int epoch, const std::vector<MetadataRecord>& batches) {
    const fs::path directory = kafka_.emplace_back(root_.path() / std::to_string(id));
    const fs::path partition = directory / kKafkaMetadataPartition;
    fs::create_directories(partition);
    std::ofstream(directory / "meta.properties") << "version=1\ncluster.id=c\nnode.id=" << id;
    std::ofstream(partition / "quorum-state")
        << R"({"currentVoters":[{"voterId":11},{"voterId":12},{"voterId":13}]})";
    const RaftSnapshot snapshot = MigrationSnapshot({.image = metadata_.image()}).value();
    std::ofstream(partition / KafkaSnapshotName(snapshot)) << snapshot.data.text();
    fs::path segment = partition / "00000000000000000001.log";
    Offset offset = snapshot.end_offset;
    for (const MetadataRecord& record : batches) {
      records::BatchBuilder batch({.base_offset = offset, .leader_epoch = snapshot.epoch + epoch});
      batch.Add(std::nullopt, EncodeMetadataRecord(record).value());
      std::ofstream(segment, std::ios::app) << batch.Build().value();
      ++offset;
    }
    return segment;
  }
  std::string Topics() const {
    return Join(Seeded().value().image->topics(), ",", [](const auto& one) { return one.first; });
  }

  engine::testing::TempDir root_;
};

TEST_F(KafkaImportTest, RefusesABrokerThatCannotReadVoterSets) {
  metadata_.AddBroker(2, 9094);
  for (const int id : {11, 12}) AddController(id, 1, {});
  EXPECT_THAT(Seed(), HasSubstr("broker 2 has not registered support for kraft.version 1"));
}

TEST_F(KafkaImportTest, TheLatestEpochWinsOverTheLongerLog) {
  AddController(11, 1, {Topic("a"), Topic("b")});
  EXPECT_THAT(Seed(), HasSubstr("1 of 3 voters"));
  AddController(12, 2, {Topic("c")});
  EXPECT_THAT(Seed({.foreign = {"three:1"}}), HasSubstr("stop all Kafka controllers"));
  ASSERT_EQ(Seed(), "");
  EXPECT_EQ(Topics(), "c,orders");
  EXPECT_EQ(Orders().leader, BrokerId(1));
}

TEST_F(KafkaImportTest, AnOpenTransactionAndATornBatchAreDropped) {
  AddController(11, 1, {});
  const fs::path segment = AddController(12, 1,
                                         {Topic("a"), protocol::BeginTransactionRecord(),
                                          Topic("b"), protocol::EndTransactionRecord()});
  fs::resize_file(segment, fs::file_size(segment) - 1);
  ASSERT_EQ(Seed(), "");
  EXPECT_EQ(Topics(), "a,orders");
}

TEST_F(KafkaImportTest, OnlyTheLowestVoterImports) {
  AddController(11, 1, {});
  AddController(12, 1, {});
  config_.node_id = BrokerId(2);
  EXPECT_THAT(Seed(OneDown()), HasSubstr("lowest id"));
  EXPECT_EQ(Seed(OneWithLog()), "");
  EXPECT_FALSE(Seeded());
}

TEST_F(KafkaImportTest, DamageWithinTheLogIsRefused) {
  AddController(11, 1, {});
  const fs::path segment = AddController(12, 1, {Topic("a"), Topic("b")});
  std::fstream(segment).seekp(records::kHeaderBytes) << "damage";
  EXPECT_THAT(Seed(), HasSubstr("corrupt record batch"));
  EXPECT_EQ(ReadMigrationMark(kafka_[0]).value(), MigrationMark::kNone);
}

TEST_F(KafkaImportTest, ACombinedNodeWithReplicasIsRefused) {
  metadata_.AddTopic("hosted", {12});
  AddController(11, 1, {});
  AddController(12, 1, {});
  EXPECT_THAT(Seed(), HasSubstr("12 is also a broker"));
}

TEST_F(KafkaImportTest, AnInterruptedImportResumesAndAFinishedOneNeverRepeats) {
  AddController(11, 1, {});
  AddController(12, 1, {});
  for (const char* const crash : {"before the store is seeded", "after it"}) {
    ASSERT_TRUE(WriteMigrationMark(kafka_[0], MigrationMark::kMigrating));
    ASSERT_EQ(Seed(), "") << crash;
    EXPECT_EQ(ReadMigrationMark(kafka_[0]).value(), MigrationMark::kMigrated) << crash;
  }
  fs::remove_all(data_.path() / "quorum");
  EXPECT_THAT(Seed(OneDown()), HasSubstr("was migrated before"));
  EXPECT_EQ(Seed(OneWithLog()), "");
  EXPECT_FALSE(Seeded());
}

}  // namespace
}  // namespace gneiss::server
