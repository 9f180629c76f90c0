// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/copy_plan.h"

#include <gtest/gtest.h>

#include "server/config/effective_config.h"

namespace gneiss::server {
namespace {

TEST(CopyPlanTest, CopiesTheConfigsThatApplyHereAndNamesTheOthers) {
  protocol::DescribeConfigsResponse::DescribeConfigsResult described;
  const auto add = [&described](ConfigSource source, const ConfigMap& configs) {
    for (const auto& [name, value] : configs) {
      described.configs.emplace_back().name = name;
      described.configs.back().value = value;
      described.configs.back().config_source = static_cast<std::int8_t>(source);
    }
  };
  add(ConfigSource::kDefault, {{"cleanup.policy", "delete"}, {"compression.type", "producer"}});
  add(ConfigSource::kStaticBroker, {{"max.compaction.lag.ms", "9"}, {"flush.ms", "9"}});
  add(ConfigSource::kTopic, {{"flush.messages", "1"},
                             {"retention.ms", "soon"},
                             {"min.insync.replicas", "2"},
                             {"remote.storage.enable", "true"},
                             {"unknown", "1"},
                             {kUpstreamModeConfig, "forward"}});
  const ConfigCopy copy = CopiedConfigs(described, /*replicas=*/1);
  EXPECT_EQ(copy.copied, (ConfigMap{{"cleanup.policy", "delete"},
                                    {"flush.messages", "1"},
                                    {"max.compaction.lag.ms", "9"}}));
  EXPECT_EQ(copy.skipped, (std::set<std::string>{"min.insync.replicas", "remote.storage.enable",
                                                 "retention.ms", "unknown"}));
  EXPECT_EQ(CopiedConfigs(described, /*replicas=*/3).copied.at("min.insync.replicas"), "2");
  EXPECT_TRUE(CopiedConfigs(described, /*replicas=*/2).skipped.contains("min.insync.replicas"));
}

TEST(CopyPlanTest, TheTimestampLimitsOfAnOlderKafkaAreKept) {
  const std::string none = std::to_string(INT64_MAX);
  const auto copied = [](const ConfigMap& defaults) {
    protocol::DescribeConfigsResponse::DescribeConfigsResult described;
    for (const auto& [name, value] : defaults) {
      described.configs.emplace_back().name = "message.timestamp." + name + ".max.ms";
      described.configs.back().value = value;
      described.configs.back().config_source = std::to_underlying(ConfigSource::kDefault);
    }
    return CopiedConfigs(described, /*replicas=*/1).copied;
  };
  const std::string after = "message.timestamp.after.max.ms";
  EXPECT_EQ(copied({{"difference", none}}), (ConfigMap{{after, none}}));
  EXPECT_EQ(copied({{"difference", "5"}, {"after", "7"}, {"before", none}}),
            (ConfigMap{{after, "7"}, {"message.timestamp.before.max.ms", "5"}}));
  EXPECT_EQ(copied({{"after", "3600000"}, {"before", none}}), ConfigMap());
}

TEST(CopyPlanTest, OnlyCopiedValuesFollowUpstream) {
  CopiedValues copied{{"segment.ms", "1"}, {"flush.ms", "5"}};
  const ConfigMap current{{"segment.ms", "1"}, {"flush.ms", "1"}, {"retention.ms", "1"}};
  for (int attempt = 0; attempt < 2; ++attempt) {  // the first change has failed
    ConfigMap wanted{{"segment.ms", "2"}, {"flush.ms", "2"}, {"retention.ms", "2"}};
    EXPECT_EQ(KeepLocalConfigs(current, wanted, copied), std::set<std::string>{"flush.ms"});
    EXPECT_EQ(wanted, (ConfigMap{{"segment.ms", "2"}, {"retention.ms", "2"}}));
  }
}

TEST(CopyPlanTest, NewCopyRecordsItsSourceAndKeepsAllIfRetentionIsUnknown) {
  for (const Uuid& id : {Uuid(), Uuid::Random()}) {
    const ConfigMap configs =
        ConfigsOfNewCopy(UpstreamMode::kMirror, {.cluster_id = "a:b", .id = id}, {});
    EXPECT_EQ(configs.at("retention.ms"), "-1");
    EXPECT_EQ(ReadTopicLink(configs),
              (TopicLink{UpstreamMode::kMirror, UpstreamSource{"a:b", id}}));
  }
}

TEST(CopyPlanTest, SourceIsGoneOnlyOnEvidence) {
  using enum SourceMatch;
  const Uuid id = Uuid::Random();
  const UpstreamSource source{"c", id};
  EXPECT_EQ(MatchSource(source, {.cluster_id = "c", .id = id}), kSame);
  EXPECT_EQ(MatchSource({"c", Uuid()}, {.cluster_id = "c", .id = id}), kSame);
  EXPECT_EQ(MatchSource(source, {.cluster_id = "c", .id = Uuid::Random()}), kGone);
  EXPECT_EQ(MatchSource(source, {.cluster_id = "d", .id = id}), kGone);
  EXPECT_EQ(MatchSource(source, {.error = protocol::ErrorCode::kUnknownTopicOrPartition}), kGone);
  EXPECT_EQ(MatchSource(source, {.error = protocol::ErrorCode::kTopicAuthorizationFailed}),
            kUnknown);
}

}  // namespace
}  // namespace gneiss::server
