// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/quorum_follower.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/testing/captured_log.h"
#include "server/testing/fake_quorum.h"

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using testing::FakeQuorum;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::Topic;

class QuorumFollowerTest : public ::testing::Test {
 protected:
  // Until the follower has all that is committed. The names of the topics then.
  std::vector<std::string> Follow() {
    std::vector<std::string> names;
    do {
      const Result<MetadataImagePtr> polled = follower_.Poll(FakeQuorum::kPatience);
      if (!polled) return {polled.error().detail};
      image_ = *polled;
    } while (!follower_.is_caught_up());
    for (const auto& [name, topic] : image_->topics()) names.push_back(name);
    return names;
  }

  void SetConfig(ConfigResourceType type, const std::string& entity, std::string_view name,
                 const std::string& value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(type);
    record.resource_name = entity;
    record.name = name;
    record.value = value;
    quorum_.Write({record});
  }

  const BrokerConfig config_{};
  FakeQuorum quorum_;
  ActiveController controller_{{quorum_.address()}, {}};
  QuorumFollower follower_{controller_, {}, config_};
  MetadataImagePtr image_;
};

TEST_F(QuorumFollowerTest, TheLogLeadsToAnImageThatFollowsIt) {
  quorum_.Write({Topic("a"), Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
  EXPECT_EQ(image_->offset(), Offset(1));
  const Offset last = quorum_.Write({Topic("c"), protocol::NoOpRecord()});
  EXPECT_THAT(Follow(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(image_->offset(), last);
}

// Controllers take any value for a broker. Read as 0, this one deleted all records.
TEST_F(QuorumFollowerTest, ARetentionWithAUnitKeepsAllAndIsLoggedOnce) {
  const testing::CapturedLog log;
  SetConfig(ConfigResourceType::kBroker, "", "log.retention.ms", "7d");
  SetConfig(ConfigResourceType::kBroker, "", "log.retention.bytes", "5000");
  Follow();
  const TopicConfig topic = ResolveTopicConfig(config_, *image_, {});
  EXPECT_EQ(topic.retention_ms, -1);
  EXPECT_EQ(topic.retention_bytes, 5000);
  EXPECT_EQ(log.Count("Invalid value 7d for configuration log.retention.ms"), 1);
}

TEST_F(QuorumFollowerTest, NoInvalidOrReadOnlyBrokerConfigReachesTheImageFromASnapshot) {
  for (const char* const entity : {"", "1"}) {
    for (const ConfigKey& key : BrokerKeys()) {
      if (!key.dynamic) {
        SetConfig(ConfigResourceType::kBroker, entity, key.name, "1");
      } else if (!CheckConfigValue(key, "7d")) {
        SetConfig(ConfigResourceType::kBroker, entity, key.name, "7d");
      }
    }
  }
  SetConfig(ConfigResourceType::kBroker, "", "log.retention.ms", "0");
  SetConfig(ConfigResourceType::kBroker, "", "min.insync.replicas", "0");
  SetConfig(ConfigResourceType::kBroker, "", "ssl.client.auth", "none");
  SetConfig(ConfigResourceType::kTopic, "a", "retention.ms", "7d");
  quorum_.TakeSnapshot();
  Follow();
  EXPECT_EQ(image_->all_configs().size(), 3U);
  for (const auto& [resource, configs] : image_->all_configs()) {
    const bool is_topic = resource.first == ConfigResourceType::kTopic;
    EXPECT_EQ(configs, (ConfigMap{{is_topic ? "retention.ms" : "log.retention.ms", "-1"}}));
  }
}

TEST_F(QuorumFollowerTest, AConnectionLimitThatLocksEverybodyOutIsIgnored) {
  BrokerConfig member;
  member.quorum.emplace();
  for (const int limit : {5, 0}) {
    SetConfig(ConfigResourceType::kBroker, "", "max.connections.per.ip", std::to_string(limit));
    Follow();
    EXPECT_EQ(ResolveBrokerConfig(member, *image_).max_connections_per_ip,
              limit > 0 ? limit : member.max_connections_per_ip);
  }
}

// What a controller has alone may be replaced by what its successor has.
TEST_F(QuorumFollowerTest, RecordsCountWhenTheyAreCommitted) {
  quorum_.Write({Topic("a")});
  quorum_.Propose({Topic("proposed")});
  EXPECT_THAT(Follow(), ElementsAre("a"));
  follower_.StayWithLog();
  ASSERT_TRUE(follower_.Poll(FakeQuorum::kPatience));
  EXPECT_THAT(Follow(), ElementsAre("a"));
  quorum_.LoseProposals();
  quorum_.Write({Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
}

TEST_F(QuorumFollowerTest, ASnapshotComesFirstAndTheLogBehindIt) {
  quorum_.Write({Topic("a"), Topic("b")});
  const Offset last = quorum_.Write({Topic("c")});
  quorum_.TakeSnapshot();
  EXPECT_THAT(Follow(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(image_->offset(), last);
  quorum_.Write({Topic("d")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b", "c", "d"));
}

TEST_F(QuorumFollowerTest, WhoIsFarBehindIsSentASnapshotToo) {
  quorum_.Write({Topic("a")});
  EXPECT_THAT(Follow(), ElementsAre("a"));
  quorum_.Write({Topic("b")});
  quorum_.TakeSnapshot();
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
}

TEST_F(QuorumFollowerTest, AGroupOfRecordsIsSeenWhole) {
  quorum_.Write({Topic("a"), protocol::BeginTransactionRecord(), Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a"));
  EXPECT_EQ(image_->offset(), Offset(0));
  quorum_.Write({Topic("c"), protocol::EndTransactionRecord()});
  EXPECT_THAT(Follow(), ElementsAre("a", "b", "c"));
}

TEST_F(QuorumFollowerTest, ALostControllerIsAnErrorAndThenForgotten) {
  quorum_.Write({Topic("a")});
  EXPECT_THAT(Follow(), ElementsAre("a"));
  quorum_.node().CloseConnections();
  quorum_.Write({Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
  quorum_.Stop();
  EXPECT_FALSE(follower_.Poll(std::chrono::milliseconds(1)));
}

TEST_F(QuorumFollowerTest, ALogThatOnlyANewerBuildCanReadIsRefusedWithItsReason) {
  protocol::FeatureLevelRecord version;
  version.name = std::string(kMetadataVersionFeature);
  version.feature_level = kMetadataVersion + 1;
  quorum_.Write({version});
  EXPECT_THAT(Follow(), ElementsAre(HasSubstr("knows versions up to")));
}

TEST_F(QuorumFollowerTest, AnotherLogUnderTheSameClusterIdIsReadAnew) {
  quorum_.Write({Topic("a"), Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
  quorum_.LoseEverything();
  quorum_.Write({Topic("c")});
  EXPECT_THAT(Follow(), ElementsAre("c"));
}

// Controllers from a backup: whoever goes back with them would delete what came since.
TEST_F(QuorumFollowerTest, ALogThatLacksWhatWasReadIsAnErrorForGood) {
  quorum_.Write({Topic("a"), Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
  follower_.StayWithLog();
  quorum_.LoseEverything();
  quorum_.Write({Topic("a")});
  EXPECT_THAT(Follow(), ElementsAre(HasSubstr("lack metadata that were committed")));
  quorum_.Write({Topic("c"), Topic("d")});  // it is longer now
  EXPECT_THAT(Follow(), ElementsAre(HasSubstr("lack metadata that were committed")));
}

TEST_F(QuorumFollowerTest, ASnapshotThatEndsBeforeWhatWasReadIsOfSuchALogToo) {
  quorum_.Write({Topic("a"), Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
  follower_.StayWithLog();
  quorum_.node().On<protocol::FetchRequest, protocol::FetchResponse>([](const auto&, auto) {
    protocol::FetchResponse response;
    auto& log = response.responses.emplace_back().partitions.emplace_back();
    log.current_leader = {FakeQuorum::kNodeId, 2};
    log.snapshot_id = {1, 2};
    return response;
  });
  const Result<MetadataImagePtr> polled = follower_.Poll(FakeQuorum::kPatience);
  ASSERT_FALSE(polled.has_value());
  EXPECT_THAT(polled.error().detail, HasSubstr("lack metadata that were committed"));
}

// Whoever has a log that cannot be read may bring back an older one.
TEST_F(QuorumFollowerTest, AnOlderLogIsNoticedAlsoWhileTheLogIsReadAnew) {
  quorum_.Write({Topic("a"), Topic("b")});
  EXPECT_THAT(Follow(), ElementsAre("a", "b"));
  follower_.StayWithLog();
  protocol::RemoveTopicRecord removal;
  removal.topic_id = Uuid::Random();  // there is none
  quorum_.Write({removal});
  EXPECT_THAT(Follow(), ElementsAre(HasSubstr("offset 2 of the metadata log")));
  quorum_.LoseEverything();
  quorum_.Write({Topic("a")});
  EXPECT_THAT(Follow(), ElementsAre(HasSubstr("lack metadata that were committed")));
}

// It has no record among the metadata.
TEST_F(QuorumFollowerTest, TheLevelOfTheQuorumItselfIsAFeatureToo) {
  quorum_.Write({Topic("a")});
  quorum_.WriteKraftVersion(1);
  EXPECT_THAT(Follow(), ElementsAre("a"));
  EXPECT_EQ(image_->offset(), Offset(1));
  EXPECT_EQ(image_->features().at("kraft.version"), 1);
}

TEST_F(QuorumFollowerTest, AnEmptyLogIsAnEmptyImage) {
  quorum_.Write({protocol::NoOpRecord()});
  EXPECT_THAT(Follow(), IsEmpty());
}

}  // namespace
}  // namespace gneiss::server
