// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/copy_plan.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TEST(CopyPlanTest, CopiesOnlyListedConfigsWithValidValues) {
  protocol::DescribeConfigsResponse::DescribeConfigsResult described;
  for (const auto& [name, value] : ConfigMap{{"cleanup.policy", "compact"},
                                             {"retention.ms", "soon"},
                                             {"min.insync.replicas", "2"},
                                             {kUpstreamModeConfig, "forward"}}) {
    described.configs.emplace_back().name = name;
    described.configs.back().value = value;
  }
  EXPECT_EQ(CopiedConfigs(described), (ConfigMap{{"cleanup.policy", "compact"}}));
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
