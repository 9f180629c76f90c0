// SPDX-License-Identifier: Apache-2.0
#include "server/remote/catalog_metadata.h"

#include <gtest/gtest.h>

#include "server/cluster/controller/tiering_plan.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server::remote {
namespace {

class CatalogMetadataTest : public ::testing::Test {
 protected:
  CatalogMetadataTest() {
    protocol::TopicRecord topic;
    topic.name = "orders";
    topic.topic_id = id_;
    protocol::PartitionRecord partition;
    partition.topic_id = id_;
    partition.partition_id = 0;
    partition.replicas = partition.isr = {7, 8};
    partition.leader = 7;
    Apply(topic);
    Apply(partition);
  }
  void Apply(const MetadataRecord& record) { ASSERT_TRUE(fold_.Apply(Offset(0), record)); }
  engine::CatalogContent Content() const {
    return CatalogUpdateOf(broker_, fold_.image()).value().content;
  }

  const Uuid id_ = Uuid::Random();
  BrokerConfig broker_;
  MetadataFold fold_;
};

TEST_F(CatalogMetadataTest, SecretsAndElectionsDoNotChangeIt) {
  const engine::CatalogContent before = Content();
  Apply(ClusterConfigRecord("listener.name.a.ssl.key.password", "secret"));
  Apply(ClusterConfigRecord("gneiss.remote.s3.secret.access.key", "secret"));
  Apply(ClusterConfigRecord("of.a.plugin", "secret"));
  protocol::PartitionChangeRecord change;
  change.topic_id = id_;
  change.partition_id = 0;
  change.leader = 8;
  Apply(change);
  EXPECT_TRUE(Content() == before);
  Apply(ClusterConfigRecord("log.retention.ms", "5"));
  EXPECT_FALSE(Content() == before);
}

TEST_F(CatalogMetadataTest, ARestoredBrokerLeadsAllAndSkipsProducerIds) {
  const engine::Catalog catalog{.head = {{Uuid::Random(), 1}}, .content = Content()};
  const auto topics = SelectTopics(broker_, catalog.content, {}).value();
  const MetadataImagePtr image = RestoredImage(broker_, catalog, topics, {}).value();
  EXPECT_EQ(image->FindTopic(id_)->partitions.at(0).replicas, std::vector{broker_.node_id});
  EXPECT_GE(image->next_producer_id(), 1'000'000'000);
  EXPECT_TRUE(MembershipOf(*image).owner == catalog.head.owner);
}

TEST_F(CatalogMetadataTest, TheRetentionOfALostConfigFileIsKept) {
  broker_.static_values["log.retention.hours"] = "-1";
  const MetadataImagePtr image = RestoredImage({}, {.content = Content()}, {}, {}).value();
  const ConfigMap& defaults = image->Configs(ConfigResourceType::kBroker, "");
  EXPECT_EQ(defaults.at("log.retention.ms"), "-1");
  EXPECT_FALSE(defaults.contains("log.cleanup.policy"));
}

TEST_F(CatalogMetadataTest, TheLongerRetentionOfADetachedDirectoryIsKept) {
  const engine::Catalog catalog{.content = Content()};
  Apply(ClusterConfigRecord("log.retention.ms", "-1"));
  Apply(ClusterConfigRecord("log.retention.bytes", "5"));
  const auto topics = SelectTopics(broker_, catalog.content, {}).value();
  const MetadataImagePtr image = RestoredImage(broker_, catalog, topics, fold_.image()).value();
  EXPECT_EQ(image->Configs(ConfigResourceType::kTopic, "orders"),
            (ConfigMap{{"retention.ms", "-1"}}));
}

TEST_F(CatalogMetadataTest, ADeletedTopicWhoseNameIsTakenIsSelectedById) {
  engine::CatalogContent content = Content();
  const Uuid deleted = Uuid::Random();
  content.topics[{deleted}] = {.name = "orders", .is_live = false, .deleted_at = 5};
  const auto select = [&](const std::vector<std::string>& wanted) {
    return SelectTopics(broker_, content, wanted);
  };
  EXPECT_EQ(select({"orders"}).value().at(0).id, id_);
  EXPECT_EQ(select({deleted.ToString()}).value().at(0).id, deleted);
  EXPECT_FALSE(select({"orders", deleted.ToString()}));
  EXPECT_FALSE(select({"other"}));
}

}  // namespace
}  // namespace gneiss::server::remote
