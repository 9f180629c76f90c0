// SPDX-License-Identifier: Apache-2.0
// What a quorum's active controller does about replication and retention that nobody has stated.
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/cluster/controller/alter_configs_plan.h"
#include "server/cluster/controller/create_topics_plan.h"
#include "server/cluster/controller/min_isr_plan.h"
#include "server/cluster/controller/replication/broker_plans.h"
#include "server/cluster/controller/replication/controller_plans.h"
#include "server/cluster/controller/replication/partition_plans.h"
#include "server/cluster/controller/replication/replica_growth.h"
#include "server/cluster/controller/retention_plan.h"
#include "server/cluster/member/registration_request.h"
#include "server/config/effective_config.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

class DefaultPlansTest : public ::testing::Test {
 protected:
  DefaultPlansTest() {
    config_.node_id = BrokerId(100);
    config_.controller.emplace();
    config_.quorum.emplace();
    config_.has_broker_role = false;
    Replay(PlanActivation(image(), config_));
  }

  const MetadataImage& image() const { return fold_.image(); }
  const PartitionImage& PartitionOf(const std::string& topic) const {
    return image().FindTopic(topic)->partitions[0];
  }
  TopicConfig Resolved(const std::string& topic = "") const {
    return ResolveTopicConfig(config_, image(), image().Configs(ConfigResourceType::kTopic, topic));
  }

  void Replay(const std::vector<MetadataRecord>& records) {
    for (const MetadataRecord& record : records)
      ASSERT_TRUE(fold_.Apply(image().offset() + 1, record).has_value());
    fold_.Publish();
  }
  void Tick() {
    Replay(PlanKeptRetention(image()));
    Replay(PlanClusterMinIsr(image(), context_));
    Replay(PlanReplicaGrowth(image(), context_));
  }

  // With `file` as its settings. A broker of 0.6.0 does not know the defaults.
  void Start(int id, const ConfigMap& file = {}, bool knows_defaults = true) {
    BrokerConfig own;
    own.node_id = BrokerId(id);
    own.static_values = file;
    protocol::BrokerRegistrationRequest request = DescribeSelf(own, {});
    std::erase_if(request.features, [&](const auto& one) {
      return !knows_defaults && one.name == kDefaultReplicationFeature;
    });
    request.incarnation_id = Uuid::Random();
    request.log_dirs = {Uuid::Random()};
    if (const BrokerImage* const known = image().FindBroker(own.node_id)) {
      request.log_dirs = known->log_dirs;
      Replay(PlanFenceBroker(image(), context_, own.node_id));
    }
    Replay(PlanBrokerRegistration(image(), context_, {"", image().offset() + 1}, request).records);
    protocol::BrokerHeartbeatRequest heartbeat;
    heartbeat.broker_id = id;
    heartbeat.broker_epoch = heartbeat.current_metadata_offset =
        image().brokers().at(own.node_id).epoch;
    Replay(PlanBrokerHeartbeat(image(), context_, {}, heartbeat).plan.records);
    Tick();
  }

  void Create(const std::string& name, std::int16_t factor = -1) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back({name, 1, factor, {}, {}});
    const auto plan = PlanCreateTopics(image(), context_, request);
    ASSERT_EQ(plan.response.topics[0].error_code, 0);
    Replay(plan.records);
  }

  void SetClusterMinIsr(const std::string& value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {std::to_underlying(ConfigResourceType::kBroker), "", {{kMinIsrConfig, 0, value}}});
    Replay(PlanIncrementalAlterConfigs(image(), context_, request).records);
  }

  BrokerConfig config_;
  PlanContext context_{.config = config_, .directory_id = {}, .voters = {BrokerId(100)}};
  MetadataFold fold_;
};

TEST_F(DefaultPlansTest, ATopicGetsAReplicaOnEachBrokerUpToThree) {
  for (int brokers = 1; brokers <= 4; ++brokers) {
    Start(brokers);
    const std::string name = "t" + std::to_string(brokers);
    Create(name);
    EXPECT_EQ(std::ssize(PartitionOf(name).replicas), std::min(brokers, 3));
    EXPECT_EQ(MinIsrOf(Resolved(name), PartitionOf(name)), brokers < 3 ? 1 : 2);
  }
}

TEST_F(DefaultPlansTest, OnlyATopicWithoutAStatedFactorGrows) {
  Start(1);
  Start(2);
  Create("default");
  Create("stated", 2);
  Start(3);
  EXPECT_EQ(PartitionOf("default").adding_replicas, std::vector{BrokerId(3)});
  EXPECT_EQ(MinIsrOf(Resolved("default"), PartitionOf("default")), 1) << "until it has caught up";
  EXPECT_EQ(PartitionOf("stated").replicas.size(), 2);
  EXPECT_TRUE(PlanReplicaGrowth(image(), context_).empty());
}

TEST_F(DefaultPlansTest, ACancelledGrowthDoesNotBeginAgain) {
  Start(1);
  Create("default");
  Start(2);
  protocol::AlterPartitionReassignmentsRequest cancel;
  cancel.topics.push_back({"default", {{0, std::nullopt}}});
  Replay(PlanAlterReassignments(image(), context_, cancel).records);
  Tick();
  EXPECT_EQ(PartitionOf("default").replicas, std::vector{BrokerId(1)});
}

TEST_F(DefaultPlansTest, TheHighestMinimumOfAnyFileAppliesUntilAnOperatorSetsOne) {
  Start(1, {{kMinIsrConfig, "1"}});
  EXPECT_EQ(Resolved().min_insync_replicas, 1);
  Start(2, {{kMinIsrConfig, "3"}});
  EXPECT_EQ(Resolved().min_insync_replicas, 3);
  EXPECT_FALSE(Resolved().has_default_min_isr);
  SetClusterMinIsr("2");
  Start(3, {{kMinIsrConfig, "4"}});
  EXPECT_EQ(Resolved().min_insync_replicas, 2);
}

TEST_F(DefaultPlansTest, TheMinimumStaysWhileAnOlderBrokerRuns) {
  Start(1, {{kMinIsrConfig, "1"}});
  Start(2, {}, /*knows_defaults=*/false);
  Start(1);
  EXPECT_EQ(Resolved().min_insync_replicas, 1);
  Start(2);
  EXPECT_EQ(Resolved().min_insync_replicas, 2);
  EXPECT_TRUE(Resolved().has_default_min_isr);
}

TEST_F(DefaultPlansTest, ABrokerThatStatesNoRetentionKeepsWhatAnotherKeeps) {
  constexpr std::int64_t kHourMs = 3'600'000;
  Start(1, {{"log.retention.hours", "1"}});
  EXPECT_EQ(Resolved().retention_ms, 168 * kHourMs);
  Start(2, {{"log.retention.hours", "720"}, {"log.cleanup.policy", "compact"}});
  EXPECT_EQ(Resolved().retention_ms, 720 * kHourMs);
  EXPECT_FALSE(Resolved().cleanup_delete);
  config_.static_values["log.retention.hours"] = "2";
  EXPECT_EQ(Resolved().retention_ms, 2 * kHourMs);
  config_.static_values.clear();

  Start(1);
  Start(2);
  EXPECT_EQ(Resolved().retention_ms, 720 * kHourMs);
  Start(2, {{"log.retention.hours", "168"}});
  EXPECT_EQ(Resolved().retention_ms, 168 * kHourMs);
  EXPECT_FALSE(Resolved().cleanup_delete);
}

}  // namespace
}  // namespace gneiss::server
