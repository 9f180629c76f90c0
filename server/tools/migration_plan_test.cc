// SPDX-License-Identifier: Apache-2.0
#include "server/tools/migration_plan.h"

#include <optional>
#include <utility>

#include <gtest/gtest.h>

#include "server/config/properties_file.h"

namespace gneiss::tools {
namespace {

class MigrationPlanTest : public ::testing::Test {
 protected:
  void Set(const char* name, std::optional<std::string> value,
           ConfigSource source = ConfigSource::kStaticBroker) {
    ConfigEntry entry;
    entry.name = name;
    entry.is_sensitive = !value;
    entry.value = std::move(value);
    entry.config_source = std::to_underlying(source);
    for (auto& [id, broker] : cluster_.brokers) broker.configs.push_back(entry);
  }
  server::ConfigMap Printed() const {
    return server::ParseProperties(PlanMigration(cluster_).settings).value();
  }
  std::string Blockers() const { return FindingsText(PlanMigration(cluster_).blockers); }
  std::string Notes() const { return FindingsText(PlanMigration(cluster_).notes); }

  SourceCluster cluster_{
      .brokers = {{1, {17, 21, {}, 19}}, {2, {17, 21, {}, 19}}, {3, {18, 27, {}, 19}}}};
};

TEST_F(MigrationPlanTest, TheOldestBrokerDecidesTheWay) {
  EXPECT_EQ(ChooseWay(cluster_), MigrationWay::kReassignment);
  cluster_.brokers[2].metadata_version_max = 20;
  EXPECT_EQ(ChooseWay(cluster_), MigrationWay::kMirror);
  cluster_.brokers[1].fetch_version_max = 8;
  EXPECT_EQ(ChooseWay(cluster_), MigrationWay::kMirrorMaker);
}

TEST_F(MigrationPlanTest, AnOldMetadataVersionHasToBeRaised) {
  cluster_.brokers[1].metadata_version = 14;
  EXPECT_EQ(ChooseWay(cluster_), MigrationWay::kReassignment);
  EXPECT_TRUE(Blockers().contains("metadata.version is below 3.7"));
}

TEST_F(MigrationPlanTest, ABrokerThatJoinsGetsWhatTheMetadataLack) {
  Set("node.id", "1");
  Set("controller.quorum.voters", "9@host:9093");
  Set("log.retention.hours", "8760");
  Set("num.partitions", "1");
  Set("min.insync.replicas", "2", ConfigSource::kDefaultBroker);
  Set("inter.broker.protocol.version", "3.9");
  Set("ssl.principal.mapping.rules", "RULE:^CN=(\\w+)$/$1/\nlog.dirs=/");
  EXPECT_EQ(Printed(), (server::ConfigMap{
                           {"controller.quorum.voters", "9@host:9093"},
                           {"log.retention.hours", "8760"},
                           {"process.roles", "broker"},
                           {"ssl.principal.mapping.rules", "RULE:^CN=(\\w+)$/$1/\nlog.dirs=/"}}));
  EXPECT_EQ(Blockers() + Notes(), "");
}

TEST_F(MigrationPlanTest, AMirrorGetsDynamicDefaultsAndThoseOfTheOlderVersion) {
  Set("zookeeper.connect", "host:2181");
  Set("min.insync.replicas", "2", ConfigSource::kDefaultBroker);
  Set("log.message.timestamp.difference.max.ms", std::to_string(INT64_MAX), ConfigSource::kDefault);
  Set("num.recovery.threads.per.data.dir", "1", ConfigSource::kDefault);
  EXPECT_EQ(Printed(),
            (server::ConfigMap{{"log.message.timestamp.after.max.ms", std::to_string(INT64_MAX)},
                               {"min.insync.replicas", "2"}}));
  EXPECT_TRUE(Notes().contains("ACLs"));
}

TEST_F(MigrationPlanTest, UndisclosedAndDifferingValuesAreNamed) {
  Set("super.users", std::nullopt);
  Set("ssl.key.password", std::nullopt, ConfigSource::kDefault);
  Set("log.retention.hours", "8760");
  cluster_.brokers[1].configs.back().value = "24";
  EXPECT_EQ(Printed().at("log.retention.hours"), "8760");
  EXPECT_FALSE(Printed().contains("super.users"));
  EXPECT_TRUE(Notes().contains(": super.users\n"));
  EXPECT_TRUE(Notes().contains(": log.retention.hours\n"));
}

TEST_F(MigrationPlanTest, OnlyAPluginThatDecidesAccessBlocks) {
  Set("metric.reporters", "org.apache.kafka.common.metrics.JmxReporter, com.example.Reporter");
  Set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
  EXPECT_EQ(Blockers(), "");
  EXPECT_TRUE(Notes().contains("metric.reporters"));
  Set("listener.name.in.plain.sasl.server.callback.handler.class", "com.example.Ldap");
  EXPECT_TRUE(Blockers().contains("callback.handler.class"));
}

TEST_F(MigrationPlanTest, TopicsBlockOnlyTheWaysThatCannotMoveThem) {
  cluster_.tiered_topics = {"tiered"};
  cluster_.old_format = {"old-0"};
  EXPECT_TRUE(Blockers().contains(": tiered") && Blockers().contains("old-0"));
  Set("zookeeper.connect", "host:2181");
  EXPECT_TRUE(!Blockers().contains(": tiered") && Blockers().contains("old-0"));
  cluster_.brokers[1].fetch_version_max = 8;
  EXPECT_EQ(Blockers(), "");
  cluster_.unchecked["Not checked"] = {"secret"};
  EXPECT_EQ(Blockers(), "Not checked: secret\n");
}

}  // namespace
}  // namespace gneiss::tools
