// SPDX-License-Identifier: Apache-2.0
// The plans of a quorum, upon images that they have made. compat-tests/controller/ compares them
// with Kafka's controller; here are the main rules, and those that Kafka does not have.
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/cluster/controller/alter_configs_plan.h"
#include "server/cluster/controller/create_partitions_plan.h"
#include "server/cluster/controller/create_topics_plan.h"
#include "server/cluster/controller/elections.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/replication/broker_plans.h"
#include "server/cluster/controller/replication/controller_plans.h"
#include "server/cluster/controller/replication/election_plans.h"
#include "server/cluster/controller/replication/partition_plans.h"
#include "server/cluster/controller/snapshot_records.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/controller/update_features_plan.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_recovery.h"
#include "server/metadata/recovery_plan.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;
using Ids = std::vector<std::int32_t>;

// Brokers 1 to 4, and a topic with the replicas 1, 2, 3 and min.insync.replicas=2.
class ReplicationPlansTest : public ::testing::Test {
 protected:
  enum class Restart : std::uint8_t { kClean, kUnclean, kEmptyDisk };

  ReplicationPlansTest() { Bootstrap(kMetadataVersion); }

  void Bootstrap(std::int16_t version) {
    fold_ = MetadataFold();
    config_.node_id = BrokerId(100);
    config_.static_values["min.insync.replicas"] = "2";
    config_.controller.emplace().bootstrap_features["metadata.version"] = version;
    Replay(PlanActivation(image(), config_));
    for (const int id : {1, 2, 3, 4}) Start(id, Restart::kEmptyDisk);
    Create("t", 1);
  }

  const MetadataImage& image() const { return fold_.image(); }
  const BrokerImage& broker(int id) const { return image().brokers().at(BrokerId(id)); }
  const PartitionImage& partition() const { return image().FindTopic("t")->partitions[0]; }
  Uuid topic_id() const { return image().FindTopic("t")->id; }

  void Replay(const std::vector<MetadataRecord>& records) {
    for (const MetadataRecord& record : records) {
      ASSERT_TRUE(fold_.Apply(image().offset() + 1, record).has_value());
      ASSERT_TRUE(EncodeMetadataRecord(record, image().metadata_version()).has_value());
    }
    fold_.Publish();
  }
  template <class Response>
  Response Commit(const Plan<Response>& plan) {
    Replay(plan.records);
    return plan.response;
  }

  std::string State() const {
    const auto digits = [](const std::vector<BrokerId>& ids) {
      std::string text;
      for (const BrokerId id : ids) text += std::to_string(id.value());
      return text;
    };
    return "leader=" + digits({partition().leader}) + " isr=" + digits(partition().isr) +
           " elr=" + digits(partition().eligible_leader_replicas) +
           (partition().is_recovering ? " recovering" : "");
  }

  void Create(const std::string& name, int partitions) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = topic.replication_factor = -1;
    for (int i = 0; i < partitions; ++i) topic.assignments.push_back({i, {1, 2, 3}});
    ASSERT_EQ(Commit(PlanCreateTopics(image(), context_, request)).topics[0].error_code, 0);
  }

  Plan<protocol::BrokerRegistrationResponse> Registration(int id, Restart restart) const {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.incarnation_id = Uuid::Random();
    request.log_dirs =
        restart == Restart::kEmptyDisk ? std::vector{Uuid::Random()} : broker(id).log_dirs;
    if (restart == Restart::kClean) request.previous_broker_epoch = broker(id).epoch;
    for (const Feature& feature : id == java_broker_ ? QuorumFeatures() : MemberFeatures()) {
      request.features.push_back({std::string(feature.name), feature.min, feature.max});
    }
    if (registers_tiering_) request.features.push_back({std::string(kTieredStorageFeature), 0, 1});
    return PlanBrokerRegistration(image(), context_, {"", image().offset() + 1}, request);
  }

  protocol::BrokerHeartbeatRequest Heartbeat(int id) const {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = request.current_metadata_offset = broker(id).epoch;
    return request;
  }
  void Unfence(int id) { Commit(PlanBrokerHeartbeat(image(), context_, {}, Heartbeat(id)).plan); }
  void Start(int id, Restart restart) {
    ASSERT_EQ(Commit(Registration(id, restart)).error_code, 0);
    Unfence(id);
  }
  void Fence(const Ids& ids) {
    for (const int id : ids) Replay(PlanFenceBroker(image(), context_, BrokerId(id)));
  }

  void Report(int id, int last_epoch, int end, ReplicaLogState state = ReplicaLogState::kStored) {
    auto& reports = log_ends_[{topic_id(), PartitionId(0)}];
    reports.push_back({BrokerId(id), broker(id).epoch, partition().leader_epoch,
                       LeaderEpoch(last_epoch), Offset(end), state});
    Replay(PlanUncleanRecovery(image(), context_, log_ends_, absent_));
  }

  void StartOn(int id, const Uuid& directory) {
    auto plan = Registration(id, Restart::kUnclean);
    std::get<protocol::RegisterBrokerRecord>(plan.records.back()).log_dirs = {directory};
    Commit(plan);
    Unfence(id);
  }

  void ElectUnclean() {
    protocol::ElectLeadersRequest request;
    request.election_type = kUncleanElectionType;
    request.topic_partitions = std::nullopt;
    Commit(PlanElectLeaders(image(), context_, log_ends_, request));
  }

  ErrorCode AlterIsr(const Ids& isr) {
    protocol::AlterPartitionRequest request;
    request.broker_id = partition().leader.value();
    request.broker_epoch = broker(request.broker_id).epoch;
    request.topics = {
        {topic_id(),
         {{0, partition().leader_epoch.value(), isr, {}, 0, partition().partition_epoch}}}};
    const auto response = Commit(PlanAlterPartition(image(), context_, 2, request));
    return protocol::ErrorCodeFromWire(response.topics[0].partitions[0].error_code);
  }

  void Reassign(const std::vector<std::optional<Ids>>& targets) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.emplace_back().name = "t";
    for (const auto& target : targets) request.topics[0].partitions.push_back({0, target});
    Commit(PlanAlterReassignments(image(), context_, request));
  }

  void Assign(int id, const Uuid& directory) {
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = id;
    request.broker_epoch = broker(id).epoch;
    request.directories = {{directory, {{topic_id(), {{0}}}}}};
    Commit(PlanAssignReplicasToDirs(image(), context_, request));
  }

  void SetTopicConfig(const std::string& name, const std::string& value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources = {{2, "t", {{name, 0, value}}}};
    Commit(PlanIncrementalAlterConfigs(image(), context_, request));
  }

  BrokerConfig config_;
  PlanContext context_{.config = config_, .directory_id = {}, .voters = {BrokerId(100)}};
  MetadataFold fold_;
  ReportedLogEnds log_ends_;
  std::vector<BrokerId> absent_;
  int java_broker_ = -1;
  bool registers_tiering_ = false;
};

TEST_F(ReplicationPlansTest, OnlyACleanShutdownKeepsAReplicaEligible) {
  Fence({1, 2, 3});
  EXPECT_EQ(State(), "leader=-1 isr= elr=23");
  Start(1, Restart::kClean);
  Start(3, Restart::kUnclean);
  EXPECT_EQ(State(), "leader=-1 isr= elr=2");
  Start(2, Restart::kClean);
  EXPECT_EQ(State(), "leader=2 isr=2 elr=");
}

TEST_F(ReplicationPlansTest, AChangeOfMinIsrClearsTheElr) {
  Fence({1, 2});
  EXPECT_EQ(State(), "leader=3 isr=3 elr=2");
  SetTopicConfig("min.insync.replicas", "1");
  EXPECT_EQ(State(), "leader=3 isr=3 elr=");
}

TEST_F(ReplicationPlansTest, UncleanRecoveryWaitsForAllAndElectsTheLongestLog) {
  for (const int id : {1, 2, 3}) Start(id, Restart::kUnclean);
  EXPECT_EQ(PartitionsNeedingLogEnds(image()).at(0).replicas.size(), 3U);
  Report(1, 4, 900);
  Start(1, Restart::kUnclean);  // which makes that report stale
  Report(2, 5, 100);
  Report(3, 5, 99);
  EXPECT_EQ(State(), "leader=-1 isr= elr=");
  Report(1, 4, 900);
  EXPECT_EQ(State(), "leader=2 isr=2 elr= recovering");
}

TEST_F(ReplicationPlansTest, OnlyAnOperatorElectsAmongReplacedDirectories) {
  for (const int id : {1, 2, 3}) Start(id, Restart::kEmptyDisk);
  for (const int id : {1, 2, 3}) Report(id, 0, id);
  EXPECT_EQ(State(), "leader=-1 isr= elr=");
  ElectUnclean();
  EXPECT_EQ(State(), "leader=3 isr=3 elr= recovering");
  EXPECT_EQ(DirectoryOf(partition(), BrokerId(3)), broker(3).log_dirs.front());
}

TEST_F(ReplicationPlansTest, WithoutElrAnEmptyDiskInTheIsrDoesNotLead) {
  Bootstrap(21);
  for (const int id : {1, 2}) Start(id, Restart::kUnclean);
  Start(3, Restart::kEmptyDisk);
  EXPECT_EQ(State(), "leader=-1 isr=3 elr=");
  for (const int id : {1, 2}) Report(id, 0, id);
  Report(3, -1, 0);
  EXPECT_EQ(State(), "leader=2 isr=2 elr= recovering");
}

TEST_F(ReplicationPlansTest, ALostFollowerIsNotWaitedFor) {
  Assign(1, kLostDirectory);
  EXPECT_EQ(State(), "leader=2 isr=23 elr=");
  for (const int id : {2, 3}) Start(id, Restart::kUnclean);
  for (const int id : {2, 3}) Report(id, 0, id);
  EXPECT_EQ(State(), "leader=3 isr=3 elr= recovering");
}

TEST_F(ReplicationPlansTest, ALostReplicaReturnsInANewLeaderEpoch) {
  const LeaderEpoch before = partition().leader_epoch;
  Assign(3, kLostDirectory);
  EXPECT_EQ(partition().leader_epoch, before);
  for (int report = 0; report < 2; ++report) {
    Assign(3, broker(3).log_dirs.front());
    EXPECT_EQ(State(), "leader=1 isr=12 elr=");
    EXPECT_EQ(partition().leader_epoch, before + 1);
  }
}

TEST_F(ReplicationPlansTest, RefusingAFencedReplicaFencesCopiesOfThatRequest) {
  Fence({3});
  const PartitionImage before = partition();
  EXPECT_EQ(AlterIsr({1, 2, 3}), ErrorCode::kIneligibleReplica);
  EXPECT_EQ(State(), "leader=1 isr=12 elr=");
  EXPECT_EQ(partition().leader_epoch, before.leader_epoch);
  EXPECT_EQ(partition().partition_epoch, before.partition_epoch + 1);
}

TEST_F(ReplicationPlansTest, RecoveryNeedsALogThatHadAllCommittedRecords) {
  const Uuid volume = broker(3).log_dirs.front();
  Start(1, Restart::kUnclean);  // 2 and 3 may commit more
  for (const int id : {2, 3}) Start(id, Restart::kEmptyDisk);
  Report(1, 0, 10);
  Report(2, -1, -1, ReplicaLogState::kMissing);
  Report(3, -1, 0, ReplicaLogState::kBlank);
  EXPECT_EQ(State(), "leader=-1 isr= elr=");
  StartOn(3, volume);
  Report(3, 0, 20);
  EXPECT_EQ(State(), "leader=3 isr=3 elr= recovering");
}

TEST_F(ReplicationPlansTest, ABlankReplicaIsNoLogEvenInTheRecordedDirectory) {
  for (const int id : {1, 2, 3}) Start(id, Restart::kUnclean);
  for (const int id : {1, 2, 3}) Report(id, 0, id % 3, ReplicaLogState::kBlank);
  EXPECT_EQ(State(), "leader=-1 isr= elr=");
  ElectUnclean();
  EXPECT_EQ(State(), "leader=2 isr=2 elr= recovering");
  EXPECT_TRUE(partition().last_known_elr.empty());
}

TEST_F(ReplicationPlansTest, ANewDiskCountsFromWhenItJoinsTheIsr) {
  Start(3, Restart::kEmptyDisk);
  EXPECT_EQ(AlterIsr({1, 2, 3}), ErrorCode::kNone);
  EXPECT_EQ(DirectoryOf(partition(), BrokerId(3)), broker(3).log_dirs.front());
}

TEST_F(ReplicationPlansTest, OnlyTheLastKnownElrIsAwaitedAmongAbsentBrokers) {
  Fence({3});
  for (const int id : {1, 2}) Start(id, Restart::kUnclean);
  absent_ = ToBrokerIds({1, 3});
  Report(2, 0, 5);
  EXPECT_EQ(State(), "leader=-1 isr= elr=");
  Report(1, 0, 6);
  EXPECT_EQ(State(), "leader=1 isr=1 elr= recovering");
  EXPECT_EQ(ToWireIds(partition().last_known_elr), Ids{2});
  EXPECT_EQ(AlterIsr({1, 2}), ErrorCode::kNone);
  EXPECT_TRUE(partition().last_known_elr.empty());
}

TEST_F(ReplicationPlansTest, AnOfflinePartitionCanCancelAReplicaThatNeverJoined) {
  Reassign({Ids{1, 2, 4}});
  Fence({1, 2, 3, 4});
  Reassign({std::nullopt});
  EXPECT_EQ(ToWireIds(partition().replicas), (Ids{1, 2, 3}));
  EXPECT_EQ(State(), "leader=-1 isr= elr=23");
}

TEST_F(ReplicationPlansTest, RecoveredMetadataWaitForAllAndAcceptASnapshot) {
  for (const int id : {1, 2, 3}) Start(id, Restart::kEmptyDisk);
  protocol::PartitionChangeRecord recovered;
  recovered.topic_id = topic_id();
  recovered.partition_id = 0;
  recovered.last_known_elr = Ids{kUnknownIsr.value()};
  Replay({recovered});
  absent_ = ToBrokerIds({3});
  Report(1, -1, 0, ReplicaLogState::kBlank);
  Report(2, 0, 5);
  EXPECT_EQ(State(), "leader=-1 isr= elr=");
  Report(3, -1, 0, ReplicaLogState::kBlank);
  EXPECT_EQ(State(), "leader=2 isr=2 elr= recovering");

  Start(2, Restart::kEmptyDisk);
  Replay({recovered});
  Reassign({Ids{4}});
  for (const int id : {1, 2, 3}) Report(id, -1, 0, ReplicaLogState::kBlank);
  Report(4, -1, 0);
  EXPECT_EQ(partition().leader, kNoBrokerId) << "a new replica is no log either";
}

TEST_F(ReplicationPlansTest, APartitionThatIsAddedDuringARecoveryMayHaveALogAlready) {
  protocol::PartitionRecord recovered;
  recovered.topic_id = topic_id();
  recovered.partition_id = 0;
  recovered.replicas = {1, 2, 3};
  recovered.leader_epoch = kEpochGap + 7;
  Replay({recovered, protocol::ConfigRecord{4, "", kRecoveryKey, "1"}});
  protocol::CreatePartitionsRequest request;
  request.timeout_ms = 1000;
  request.topics = {{"t", 2, std::nullopt}};
  Commit(PlanCreatePartitions(image(), context_, request));
  const PartitionImage& added = image().FindTopic("t")->partitions.at(1);
  EXPECT_EQ(added.leader_epoch, LeaderEpoch(kEpochGap));
  EXPECT_EQ(added.leader, kNoBrokerId);
}

TEST_F(ReplicationPlansTest, TheImageRemembersTheLastElectionThatMayHaveLostRecords) {
  Fence({1});
  EXPECT_EQ(partition().history.clean_since, LeaderEpoch(0));
  Fence({2, 3});
  Unfence(1);
  ElectUnclean();
  EXPECT_EQ(partition().history.clean_since, partition().leader_epoch);
}

TEST_F(ReplicationPlansTest, AnUncleanElectionTakesTheLongestLogPresent) {
  for (const int id : {1, 2, 3}) Start(id, Restart::kUnclean);
  for (const int id : {1, 2}) Report(id, 0, id);
  EXPECT_TRUE(PlanUncleanElections(image(), context_, log_ends_).empty());
  protocol::ElectLeadersRequest request;
  request.election_type = kUncleanElectionType;
  request.topic_partitions = std::nullopt;
  const auto by_request = PlanElectLeaders(image(), context_, log_ends_, request).records;
  SetTopicConfig("unclean.leader.election.enable", "true");
  EXPECT_TRUE(PlanUncleanElections(image(), context_, log_ends_) == by_request);
  Replay(by_request);
  EXPECT_EQ(State(), "leader=2 isr=2 elr= recovering");
}

TEST_F(ReplicationPlansTest, AJavaLastKnownLeaderIsElectedUnlessItsDiskWasReplaced) {
  java_broker_ = 3;
  Bootstrap(kMetadataVersion);
  for (const int id : {1, 2, 3}) Start(id, Restart::kUnclean);
  EXPECT_EQ(State(), "leader=3 isr=3 elr= recovering");
  Commit(Registration(3, Restart::kEmptyDisk));
  Assign(3, broker(3).log_dirs.front());
  Unfence(3);
  EXPECT_EQ(State(), "leader=-1 isr= elr= recovering");
}

TEST_F(ReplicationPlansTest, TheRegistrationFollowsThePartitionChanges) {
  const auto plan = Registration(1, Restart::kUnclean);
  ASSERT_EQ(plan.records.size(), 2U);
  EXPECT_TRUE(std::holds_alternative<protocol::RegisterBrokerRecord>(plan.records.back()));
  Replay(plan.records);
  EXPECT_EQ(broker(1).epoch, image().offset().value());
}

TEST_F(ReplicationPlansTest, ActivationCompletesAnInterruptedUnfencing) {
  Fence({1, 2, 3});
  EXPECT_TRUE(PlanActivation(image(), config_).empty());
  Replay({PlanBrokerHeartbeat(image(), context_, {}, Heartbeat(2)).plan.records.front()});
  Replay(PlanActivation(image(), config_));
  EXPECT_EQ(State(), "leader=2 isr=2 elr=3");
}

TEST_F(ReplicationPlansTest, AControlledShutdownWaitsForTheOtherBrokers) {
  auto request = Heartbeat(1);
  request.want_shut_down = true;
  const auto may_stop = [&](const HeartbeatFacts& facts) {
    return Commit(PlanBrokerHeartbeat(image(), context_, facts, request).plan).should_shut_down;
  };
  EXPECT_FALSE(may_stop({}));
  EXPECT_EQ(State(), "leader=2 isr=23 elr=");
  EXPECT_EQ(AlterIsr({1, 2, 3}), ErrorCode::kIneligibleReplica);
  EXPECT_FALSE(may_stop({Offset(20), Offset(19)}));
  EXPECT_TRUE(may_stop({Offset(20), Offset(20)}));
  EXPECT_TRUE(broker(1).fenced);
}

TEST_F(ReplicationPlansTest, AReassignmentCompletesWhenTheNewReplicaIsInSync) {
  Reassign({Ids{4, 2, 3}});
  EXPECT_EQ(ToWireIds(partition().replicas), (Ids{4, 2, 3, 1}));
  EXPECT_EQ(AlterIsr({1, 2, 2}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(AlterIsr({1, 2, 3, 4}), ErrorCode::kNewLeaderElected);
  EXPECT_EQ(State(), "leader=4 isr=234 elr=");
}

TEST_F(ReplicationPlansTest, APartitionThatIsNamedTwiceIsChangedInOrder) {
  Reassign({Ids{3}, Ids{2, 1, 3}});
  EXPECT_EQ(State(), "leader=3 isr=3 elr=");
  EXPECT_EQ(ToWireIds(partition().adding_replicas), (Ids{1, 2}));
  Reassign({std::nullopt});
  EXPECT_EQ(partition().directories, broker(3).log_dirs);
}

TEST_F(ReplicationPlansTest, AReplicaThatWasRemovedAndAddedAgainIsNotEligible) {
  Reassign({Ids{3}});
  Fence({3});
  Reassign({Ids{1, 2, 3}});
  EXPECT_EQ(State(), "leader=-1 isr= elr=3");
}

TEST_F(ReplicationPlansTest, ThePreferredReplicaLeadsOnceItIsInSync) {
  Start(1, Restart::kClean);
  EXPECT_TRUE(PlanPreferredElections(image(), context_).empty());
  EXPECT_EQ(AlterIsr({1, 2, 3}), ErrorCode::kNone);
  Replay(PlanPreferredElections(image(), context_));
  EXPECT_EQ(State(), "leader=1 isr=123 elr=");
}

TEST_F(ReplicationPlansTest, FencesABrokerWithManyPartitions) {
  for (int i = 0; i < 20; ++i) Create("many" + std::to_string(i), 5000);
  const auto records = PlanFenceBroker(image(), context_, BrokerId(1));
  EXPECT_EQ(records.size(), 100'002U);
  EXPECT_TRUE(std::holds_alternative<protocol::BrokerRegistrationChangeRecord>(records.back()));
  Replay(records);
  EXPECT_EQ(image().FindTopic("many19")->partitions.back().leader, BrokerId(2));
}

TEST_F(ReplicationPlansTest, AnUpgradeNeedsEveryVoterAndSnapshotsKeepTheirRegistrations) {
  Bootstrap(21);
  EXPECT_EQ(image().features().size(), 1U);
  context_.voters.emplace_back(101);
  protocol::UpdateFeaturesRequest upgrade;
  upgrade.feature_updates = {{"metadata.version", kMetadataVersion}};
  EXPECT_THAT(Commit(PlanUpdateFeatures(image(), context_, 2, upgrade)).error_message.value(),
              HasSubstr("Controller 101 has not registered"));

  protocol::ControllerRegistrationRequest registration;
  registration.controller_id = 101;
  registration.features = ControllerFeatures();
  Commit(PlanControllerRegistration(image(), registration));
  MetadataFold loaded;
  const auto load = [&](const MetadataRecord& record) { return loaded.Apply(Offset(0), record); };
  ASSERT_TRUE(VisitSnapshotRecords(image(), load).has_value());
  Commit(PlanUpdateFeatures(loaded.image(), context_, 2, upgrade));
  EXPECT_EQ(image().metadata_version(), kMetadataVersion);
}

TEST_F(ReplicationPlansTest, TieringNeedsAllBrokersFromThenOn) {
  const ConfigResource topic{ConfigResourceType::kTopic, "t"},
      cluster{ConfigResourceType::kBroker, ""};
  const auto alter = [this](const ConfigResource& resource, ConfigMap after) {
    if (!PlanRemoteConfigs(image(), context_, resource, after)) return false;
    for (const auto& [name, value] : after) {
      auto record = ClusterConfigRecord(name, value);
      record.resource_type = std::to_underlying(resource.first);
      record.resource_name = resource.second;
      Replay({record});
    }
    return true;
  };
  registers_tiering_ = true;
  for (const int id : {1, 2, 3, 4}) {
    Start(id, Restart::kClean);
    EXPECT_EQ(alter(topic, {{"remote.storage.enable", "true"}, {kRemoteEpochConfig, "5"}}),
              id == 4);
  }
  registers_tiering_ = false;
  EXPECT_NE(Registration(5, Restart::kEmptyDisk).response.error_code, 0);
  EXPECT_FALSE(alter(cluster, {{kRemoteOwnerConfig, "new"}}));
  EXPECT_FALSE(alter(cluster, {{kRemoteOwnerConfig, "mine"}}));
  EXPECT_FALSE(
      alter(cluster, {{std::string(kRemoteDeletedPrefix) + topic_id().ToString(), "true"}}));

  EXPECT_TRUE(alter(topic, {{"remote.storage.enable", "false"}}));
  EXPECT_EQ(TierEpochOf(image().Configs(topic.first, topic.second)), 1);
  EXPECT_EQ(Registration(5, Restart::kEmptyDisk).response.error_code, 0);
  EXPECT_TRUE(alter(cluster, {{kRemoteOwnerConfig, "new"}}));
}

}  // namespace
}  // namespace gneiss::server
