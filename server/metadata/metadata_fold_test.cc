// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/metadata_fold.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Uuid Id(std::uint8_t number) {
  Uuid id;
  id.bytes[15] = number;
  return id;
}

class MetadataFoldTest : public ::testing::Test {
 protected:
  Status Apply(const MetadataRecord& record) { return fold_.Apply(Offset(next_++), record); }

  Status CreateTopic(const std::string& name, const Uuid& id) {
    protocol::TopicRecord topic;
    topic.name = name;
    topic.topic_id = id;
    return Apply(topic);
  }
  Status AddPartition(const Uuid& id, std::int32_t partition) {
    protocol::PartitionRecord record;
    record.topic_id = id;
    record.partition_id = partition;
    record.replicas = record.isr = {1};
    record.leader = 1;
    record.leader_epoch = 0;
    record.partition_epoch = 0;
    return Apply(record);
  }
  Status RemoveTopic(const Uuid& id) {
    protocol::RemoveTopicRecord record;
    record.topic_id = id;
    return Apply(record);
  }
  Status SetConfig(const std::string& topic, const std::string& name,
                   std::optional<std::string> value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ConfigResourceType::kTopic);
    record.resource_name = topic;
    record.name = name;
    record.value = std::move(value);
    return Apply(record);
  }
  const ConfigMap& Configs(const std::string& topic) {
    return fold_.image().Configs(ConfigResourceType::kTopic, topic);
  }

  MetadataFold fold_;
  std::int64_t next_ = 0;
};

TEST_F(MetadataFoldTest, LinkAliasIsAConfigOfItsTopicWhicheverComesFirst) {
  protocol::ConfigRecord alias;
  alias.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
  alias.name = "gneiss.topic.a.b.gneiss.upstream";
  alias.value = "mirror";
  ASSERT_TRUE(Apply(alias));
  EXPECT_THAT(Configs("a.b"), IsEmpty());
  ASSERT_TRUE(CreateTopic("a.b", Id(2)));
  EXPECT_EQ(Configs("a.b"), (ConfigMap{{"gneiss.upstream", "mirror"}}));
  alias.value = "none";
  ASSERT_TRUE(Apply(alias));
  EXPECT_EQ(Configs("a.b"), (ConfigMap{{"gneiss.upstream", "none"}}));
  alias.value.reset();
  ASSERT_TRUE(Apply(alias));
  EXPECT_THAT(Configs("a.b"), IsEmpty());
}

TEST_F(MetadataFoldTest, TopicsAreFoundByNameAndById) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  ASSERT_TRUE(AddPartition(Id(2), 0));
  ASSERT_TRUE(AddPartition(Id(2), 1));
  const MetadataImagePtr image = fold_.Publish();
  ASSERT_NE(image->FindTopic("orders"), nullptr);
  EXPECT_EQ(image->FindTopic("orders"), image->FindTopic(Id(2)));
  EXPECT_EQ(image->FindTopic("orders")->partitions.size(), 2U);
  EXPECT_EQ(image->FindTopic("orders")->partitions[1].leader, BrokerId(1));
  EXPECT_EQ(image->offset(), Offset(2));
  EXPECT_EQ(image->FindTopic("order"), nullptr);
}

TEST_F(MetadataFoldTest, APublishedImageNeverChanges) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  ASSERT_TRUE(AddPartition(Id(2), 0));
  ASSERT_TRUE(SetConfig("orders", "retention.ms", "1"));
  const MetadataImagePtr before = fold_.Publish();
  ASSERT_TRUE(AddPartition(Id(2), 1));
  ASSERT_TRUE(CreateTopic("bills", Id(3)));
  ASSERT_TRUE(SetConfig("orders", "retention.ms", "2"));
  ASSERT_TRUE(RemoveTopic(Id(2)));
  EXPECT_EQ(before->topics().size(), 1U);
  EXPECT_EQ(before->FindTopic("orders")->partitions.size(), 1U);
  EXPECT_EQ(before->Configs(ConfigResourceType::kTopic, "orders").at("retention.ms"), "1");
  EXPECT_EQ(before->offset(), Offset(2));
}

TEST_F(MetadataFoldTest, ImagesShareTheTopicsWhileNoneChanges) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  const MetadataImagePtr before = fold_.Publish();
  protocol::ProducerIdsRecord ids;
  ids.next_producer_id = 1000;
  ASSERT_TRUE(Apply(ids));
  const MetadataImagePtr after = fold_.Publish();
  EXPECT_EQ(&before->topics(), &after->topics());
  EXPECT_EQ(after->next_producer_id(), 1000);
  EXPECT_EQ(before->next_producer_id(), 0);
}

TEST_F(MetadataFoldTest, ConfigsAreSetAndRemoved) {
  ASSERT_TRUE(SetConfig("orders", "retention.ms", "1"));
  ASSERT_TRUE(SetConfig("orders", "segment.ms", "2"));
  ASSERT_TRUE(SetConfig("orders", "retention.ms", std::nullopt));
  EXPECT_EQ(Configs("orders"), (ConfigMap{{"segment.ms", "2"}}));
  ASSERT_TRUE(SetConfig("orders", "segment.ms", std::nullopt));
  EXPECT_THAT(fold_.image().all_configs(), IsEmpty());
}

// A topic that is made again under its name must not find the settings of the old one.
TEST_F(MetadataFoldTest, ATopicsConfigsGoWithIt) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  ASSERT_TRUE(SetConfig("orders", "retention.ms", "1"));
  ASSERT_TRUE(RemoveTopic(Id(2)));
  ASSERT_TRUE(CreateTopic("orders", Id(3)));
  EXPECT_THAT(Configs("orders"), IsEmpty());
  EXPECT_EQ(fold_.image().FindTopic(Id(2)), nullptr);
  EXPECT_EQ(fold_.image().FindTopic("orders")->id, Id(3));
}

TEST_F(MetadataFoldTest, EveryPartitionChangeCountsAndOnlyALeaderChangeIsANewEpoch) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  ASSERT_TRUE(AddPartition(Id(2), 0));
  protocol::PartitionChangeRecord isr;
  isr.topic_id = Id(2);
  isr.partition_id = 0;
  isr.isr = {{1, 2}};
  ASSERT_TRUE(Apply(isr));
  protocol::PartitionChangeRecord leader;
  leader.topic_id = Id(2);
  leader.partition_id = 0;
  leader.leader = -1;
  ASSERT_TRUE(Apply(leader));
  const PartitionImage& partition = fold_.image().FindTopic("orders")->partitions[0];
  EXPECT_THAT(partition.isr, ElementsAre(BrokerId(1), BrokerId(2)));
  EXPECT_EQ(partition.leader, BrokerId(-1));
  EXPECT_EQ(partition.leader_epoch, LeaderEpoch(1));
  EXPECT_EQ(partition.partition_epoch, 2);
}

TEST_F(MetadataFoldTest, AReassignmentAndWhoMayLeadAreKept) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  protocol::PartitionRecord record;
  record.topic_id = Id(2);
  record.partition_id = 0;
  record.replicas = {1, 2, 3};
  record.adding_replicas = {3};
  record.removing_replicas = {1};
  record.eligible_leader_replicas = {{2}};
  record.last_known_elr = {{1}};
  record.leader_recovery_state = 1;
  ASSERT_TRUE(Apply(record));
  const PartitionImage& partition = fold_.image().FindTopic("orders")->partitions[0];
  EXPECT_THAT(partition.adding_replicas, ElementsAre(BrokerId(3)));
  EXPECT_THAT(partition.removing_replicas, ElementsAre(BrokerId(1)));
  EXPECT_THAT(partition.eligible_leader_replicas, ElementsAre(BrokerId(2)));
  EXPECT_THAT(partition.last_known_elr, ElementsAre(BrokerId(1)));
  EXPECT_TRUE(partition.is_recovering);

  protocol::PartitionChangeRecord change;  // names only what changes
  change.topic_id = Id(2);
  change.partition_id = 0;
  change.replicas = {{2, 3}};
  change.adding_replicas.emplace();
  change.removing_replicas.emplace();
  change.leader_recovery_state = 0;
  ASSERT_TRUE(Apply(change));
  const PartitionImage& changed = fold_.image().FindTopic("orders")->partitions[0];
  EXPECT_THAT(changed.adding_replicas, IsEmpty());
  EXPECT_THAT(changed.removing_replicas, IsEmpty());
  EXPECT_THAT(changed.eligible_leader_replicas, ElementsAre(BrokerId(2)));
  EXPECT_THAT(changed.last_known_elr, ElementsAre(BrokerId(1)));
  EXPECT_FALSE(changed.is_recovering);
}

TEST_F(MetadataFoldTest, EligibleReplicasAreClearedForOneTopicOrForAll) {
  protocol::PartitionChangeRecord change;
  change.partition_id = 0;
  change.eligible_leader_replicas = {{2}};
  for (const auto& [name, id] : {std::pair("orders", Id(2)), std::pair("bills", Id(3))}) {
    ASSERT_TRUE(CreateTopic(name, id));
    ASSERT_TRUE(AddPartition(id, 0));
    change.topic_id = id;
    ASSERT_TRUE(Apply(change));
  }
  const auto partition = [&](const char* topic) {
    return fold_.image().FindTopic(topic)->partitions[0];
  };
  protocol::ClearElrRecord clear;
  clear.topic_name = "orders";
  ASSERT_TRUE(Apply(clear));
  EXPECT_THAT(partition("orders").eligible_leader_replicas, IsEmpty());
  EXPECT_EQ(partition("orders").partition_epoch, 2);
  EXPECT_THAT(partition("bills").eligible_leader_replicas, ElementsAre(BrokerId(2)));
  clear.topic_name.clear();
  ASSERT_TRUE(Apply(clear));
  EXPECT_THAT(partition("bills").eligible_leader_replicas, IsEmpty());
  EXPECT_EQ(partition("orders").partition_epoch, 2);  // had none any more
}

TEST_F(MetadataFoldTest, AGroupOfRecordsIsSeenWhole) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  ASSERT_TRUE(AddPartition(Id(2), 0));
  ASSERT_TRUE(Apply(protocol::BeginTransactionRecord()));
  ASSERT_TRUE(CreateTopic("bills", Id(3)));
  ASSERT_TRUE(AddPartition(Id(2), 1));
  const MetadataImagePtr within = fold_.Publish();
  EXPECT_EQ(within->FindTopic("bills"), nullptr);
  EXPECT_EQ(within->FindTopic("orders")->partitions.size(), 1U);
  EXPECT_EQ(within->offset(), Offset(1));
  ASSERT_TRUE(AddPartition(Id(3), 0));
  ASSERT_TRUE(Apply(protocol::EndTransactionRecord()));
  const MetadataImagePtr after = fold_.Publish();
  EXPECT_EQ(after->FindTopic("bills")->partitions.size(), 1U);
  EXPECT_EQ(after->FindTopic("orders")->partitions.size(), 2U);
  EXPECT_EQ(within->FindTopic("orders")->partitions.size(), 1U);
}

TEST_F(MetadataFoldTest, AGroupThatIsAbortedNeverWas) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  ASSERT_TRUE(Apply(protocol::BeginTransactionRecord()));
  EXPECT_EQ(Apply(protocol::BeginTransactionRecord()).error().code, Errc::kCorrupt);
  ASSERT_TRUE(AddPartition(Id(2), 0));
  ASSERT_TRUE(CreateTopic("bills", Id(3)));
  ASSERT_TRUE(Apply(protocol::AbortTransactionRecord()));
  ASSERT_TRUE(AddPartition(Id(2), 0));
  const MetadataImagePtr after = fold_.Publish();
  EXPECT_EQ(after->FindTopic("bills"), nullptr);
  EXPECT_EQ(after->FindTopic("orders")->partitions.size(), 1U);
  EXPECT_EQ(Apply(protocol::AbortTransactionRecord()).error().code, Errc::kCorrupt);
  EXPECT_EQ(Apply(protocol::EndTransactionRecord()).error().code, Errc::kCorrupt);
}

TEST_F(MetadataFoldTest, RemovedTopicsAreToldOnceAndOnlyIfTheyAreGone) {
  for (const auto number : {std::uint8_t{2}, std::uint8_t{3}, std::uint8_t{4}}) {
    ASSERT_TRUE(CreateTopic("topic-" + std::to_string(number), Id(number)));
  }
  ASSERT_TRUE(RemoveTopic(Id(2)));
  ASSERT_TRUE(Apply(protocol::BeginTransactionRecord()));
  ASSERT_TRUE(RemoveTopic(Id(3)));
  EXPECT_THAT(fold_.TakeRemovedTopics(), IsEmpty());
  ASSERT_TRUE(Apply(protocol::AbortTransactionRecord()));
  EXPECT_THAT(fold_.TakeRemovedTopics(), ElementsAre(Id(2)));
  ASSERT_TRUE(RemoveTopic(Id(4)));
  EXPECT_THAT(fold_.TakeRemovedTopics(), ElementsAre(Id(4)));
  EXPECT_THAT(fold_.TakeRemovedTopics(), IsEmpty());
}

TEST_F(MetadataFoldTest, LeaderEpochsAreRaisedAndNeverTakenBack) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  ASSERT_TRUE(AddPartition(Id(2), 0));
  const MetadataImagePtr before = fold_.Publish();
  fold_.RaiseLeaderEpochs(LeaderEpoch(7));
  ASSERT_TRUE(AddPartition(Id(2), 1));
  fold_.RaiseLeaderEpochs(LeaderEpoch(5));
  const MetadataImagePtr after = fold_.Publish();
  EXPECT_EQ(before->FindTopic("orders")->partitions[0].leader_epoch, LeaderEpoch(0));
  EXPECT_EQ(after->FindTopic("orders")->partitions[0].leader_epoch, LeaderEpoch(7));
  EXPECT_EQ(after->FindTopic(Id(2))->partitions[1].leader_epoch, LeaderEpoch(5));
}

TEST_F(MetadataFoldTest, BrokersAreRegisteredFencedAndForgotten) {
  protocol::RegisterBrokerRecord registration;
  registration.broker_id = 7;
  registration.broker_epoch = 41;
  registration.rack = "r1";
  ASSERT_TRUE(Apply(registration));
  EXPECT_EQ(fold_.image().brokers().at(BrokerId(7)).epoch, 41);
  EXPECT_TRUE(fold_.image().brokers().at(BrokerId(7)).fenced);
  protocol::BrokerRegistrationChangeRecord change;
  change.broker_id = 7;
  change.fenced = -1;
  ASSERT_TRUE(Apply(change));
  EXPECT_FALSE(fold_.image().brokers().at(BrokerId(7)).fenced);
  protocol::BrokerRegistrationChangeRecord leaving;
  leaving.broker_id = 7;
  leaving.in_controlled_shutdown = 1;
  leaving.cordoned_log_dirs = {{Id(9)}};
  ASSERT_TRUE(Apply(leaving));
  EXPECT_FALSE(fold_.image().brokers().at(BrokerId(7)).fenced);
  EXPECT_TRUE(fold_.image().brokers().at(BrokerId(7)).in_controlled_shutdown);
  EXPECT_THAT(fold_.image().brokers().at(BrokerId(7)).cordoned_log_dirs, ElementsAre(Id(9)));
  protocol::FenceBrokerRecord fence;
  fence.id = 7;
  ASSERT_TRUE(Apply(fence));
  EXPECT_TRUE(fold_.image().brokers().at(BrokerId(7)).fenced);
  protocol::UnfenceBrokerRecord unfence;
  unfence.id = 7;
  ASSERT_TRUE(Apply(unfence));
  EXPECT_FALSE(fold_.image().brokers().at(BrokerId(7)).fenced);
  protocol::UnregisterBrokerRecord unregister;
  unregister.broker_id = 7;
  ASSERT_TRUE(Apply(unregister));
  EXPECT_THAT(fold_.image().brokers(), IsEmpty());
}

TEST_F(MetadataFoldTest, FeaturesAreFinalizedAndAtLevelZeroForgotten) {
  protocol::FeatureLevelRecord feature;
  feature.name = "group.version";
  feature.feature_level = 1;
  ASSERT_TRUE(Apply(feature));
  EXPECT_EQ(fold_.image().features().at("group.version"), 1);
  feature.feature_level = 0;
  ASSERT_TRUE(Apply(feature));
  EXPECT_THAT(fold_.image().features(), IsEmpty());
}

TEST_F(MetadataFoldTest, ANewerMetadataVersionIsRefused) {
  protocol::FeatureLevelRecord feature;
  feature.name = std::string(kMetadataVersionFeature);
  feature.feature_level = kMetadataVersion + 1;
  const Status applied = Apply(feature);
  ASSERT_FALSE(applied.has_value());
  EXPECT_EQ(applied.error().code, Errc::kUnsupportedVersion);
}

TEST_F(MetadataFoldTest, RecordsThatContradictWhatIsThereAreCorrupt) {
  EXPECT_EQ(AddPartition(Id(2), 0).error().code, Errc::kCorrupt);
  EXPECT_EQ(RemoveTopic(Id(2)).error().code, Errc::kCorrupt);
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  EXPECT_EQ(CreateTopic("orders", Id(3)).error().code, Errc::kCorrupt);
  EXPECT_EQ(CreateTopic("bills", Id(2)).error().code, Errc::kCorrupt);
  EXPECT_EQ(AddPartition(Id(2), -1).error().code, Errc::kCorrupt);
  protocol::PartitionChangeRecord change;
  change.topic_id = Id(2);
  change.partition_id = 0;
  EXPECT_EQ(Apply(change).error().code, Errc::kCorrupt);
  protocol::FenceBrokerRecord fence;
  fence.id = 7;
  EXPECT_THAT(Apply(fence).error().detail, HasSubstr("broker 7"));
}

// Two clients that expire one token at the same time make the controller write two removals.
TEST_F(MetadataFoldTest, RemovingWhatIsNotThereDoesNothing) {
  EXPECT_TRUE(Apply(protocol::RemoveDelegationTokenRecord()));
  EXPECT_TRUE(Apply(protocol::RemoveUserScramCredentialRecord()));
  EXPECT_TRUE(Apply(protocol::RemoveAccessControlEntryRecord()));
  EXPECT_TRUE(Apply(protocol::UnregisterBrokerRecord()));
}

TEST_F(MetadataFoldTest, ProducerIdsNeverGoBack) {
  protocol::ProducerIdsRecord ids;
  for (const std::int64_t next : {2000, 1000}) {
    ids.next_producer_id = next;
    EXPECT_TRUE(Apply(ids));
  }
  EXPECT_EQ(fold_.image().next_producer_id(), 2000);
}

TEST_F(MetadataFoldTest, PartitionsMayComeInAnyOrderButNoneMayBeMissing) {
  ASSERT_TRUE(CreateTopic("orders", Id(2)));
  for (const int index : {3, 1, 0}) ASSERT_TRUE(AddPartition(Id(2), index));
  ASSERT_FALSE(fold_.CheckComplete());
  EXPECT_THAT(fold_.CheckComplete().error().detail, HasSubstr("orders lacks partition 2"));
  ASSERT_TRUE(AddPartition(Id(2), 2));
  EXPECT_TRUE(fold_.CheckComplete());
  EXPECT_EQ(fold_.Publish()->FindTopic("orders")->partitions.size(), 4U);
}

TEST_F(MetadataFoldTest, ChangesListWhatIsNewGoneAndDifferent) {
  ASSERT_TRUE(CreateTopic("a-kept", Id(2)));
  ASSERT_TRUE(CreateTopic("b-grown", Id(3)));
  ASSERT_TRUE(CreateTopic("c-deleted", Id(4)));
  ASSERT_TRUE(CreateTopic("d-again", Id(5)));
  ASSERT_TRUE(SetConfig("a-kept", "retention.ms", "1"));
  const MetadataImagePtr before = fold_.Publish();
  ASSERT_TRUE(AddPartition(Id(3), 0));
  ASSERT_TRUE(RemoveTopic(Id(4)));
  ASSERT_TRUE(RemoveTopic(Id(5)));
  ASSERT_TRUE(CreateTopic("d-again", Id(6)));
  ASSERT_TRUE(SetConfig("b-grown", "retention.ms", "1"));
  const MetadataImagePtr after = fold_.Publish();

  std::vector<std::string> changes;
  for (const TopicChange& change : ChangedTopics(*before, *after)) {
    changes.push_back((change.before ? change.before->name : "-") + ">" +
                      (change.after ? change.after->name : "-"));
  }
  EXPECT_THAT(changes, ElementsAre("c-deleted>-", "d-again>-", "b-grown>b-grown", "->d-again"));
  EXPECT_THAT(ChangedConfigs(*before, *after),
              ElementsAre(ConfigResource(ConfigResourceType::kTopic, "b-grown")));
  EXPECT_THAT(ChangedTopics(*after, *after), IsEmpty());
  EXPECT_THAT(ChangedConfigs(*after, *after), IsEmpty());
}

}  // namespace
}  // namespace gneiss::server
