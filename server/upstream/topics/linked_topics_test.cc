// SPDX-License-Identifier: Apache-2.0
// Two brokers: the fixture's own is the upstream of `edge_`.
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/cluster/controller/controller.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/captured_log.h"
#include "server/testing/data_test.h"
#include "server/testing/topic_calls.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

using engine::testing::ComesTrue;
using protocol::ErrorCode;
using testing::InProcessBroker;

class LinkedTopicsTest : public testing::DataTest {
 protected:
  LinkedTopicsTest() : DataTest({.properties = {{"num.partitions", "3"}}}) {}

  void StartEdge(ConfigMap properties = {}) {
    properties["upstream.bootstrap.servers"] = "127.0.0.1:" + std::to_string(broker_.port());
    edge_.emplace(testing::InProcessOptions{.properties = std::move(properties)});
  }
  MetadataImagePtr Image() { return edge_->broker().metadata().image(); }
  UpstreamMode ModeOf(const std::string& topic) { return ReadTopicLink(*Image(), topic).mode; }
  bool IsUpstream(const std::string& topic) {
    return broker_.broker().metadata().image()->FindTopic(topic) != nullptr;
  }
  static ErrorCode Code(std::int16_t code) { return protocol::ErrorCodeFromWire(code); }

  template <class Response, class Request>
  static Response Ask(const InProcessBroker& broker, const Request& request) {
    return broker.Connect().Call<Request, Response>(request, Request::kMaxVersion);
  }
  std::size_t PartitionsAtEdge(const std::string& topic, bool creates = false) {
    protocol::MetadataRequest request;
    request.topics.emplace().push_back(testing::ByName(topic));
    request.allow_auto_topic_creation = creates;
    return Ask<protocol::MetadataResponse>(*edge_, request).topics.at(0).partitions.size();
  }
  ErrorCode CreateAtEdge(const std::string& topic, const ConfigMap& configs = {}) {
    protocol::CreateTopicsRequest request;
    request.topics = {testing::NewTopic(topic, 2, configs)};
    return Code(Ask<protocol::CreateTopicsResponse>(*edge_, request).topics.at(0).error_code);
  }
  // Without a value, deletes the config.
  static ErrorCode Set(const InProcessBroker& broker, const std::string& topic,
                       const std::string& name, const std::optional<std::string>& value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({2, topic, {{name, static_cast<std::int8_t>(!value), value}}});
    return Code(
        Ask<protocol::IncrementalAlterConfigsResponse>(broker, request).responses.at(0).error_code);
  }
  static ErrorCode Grow(const InProcessBroker& broker, const std::string& topic, int count) {
    protocol::CreatePartitionsRequest request;
    request.timeout_ms = 10'000;
    request.topics.push_back({topic, count, std::nullopt});
    return Code(Ask<protocol::CreatePartitionsResponse>(broker, request).results.at(0).error_code);
  }
  static void Delete(const InProcessBroker& broker, const std::string& topic,
                     ErrorCode expected = ErrorCode::kNone) {
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = 10'000;
    request.topics.emplace_back().name = topic;
    EXPECT_EQ(Ask<protocol::DeleteTopicsResponse>(broker, request).responses.at(0).error_code,
              ToWire(expected));
  }

  std::optional<InProcessBroker> edge_;
};

TEST_F(LinkedTopicsTest, ClientsSeeNewUpstreamTopicsWithoutARefresh) {
  StartEdge();
  EXPECT_EQ(PartitionsAtEdge("named"), 0U);
  const Uuid id = CreateTopic("named", 2);
  EXPECT_EQ(PartitionsAtEdge("named"), 2U);
  EXPECT_EQ(ReadTopicLink(*Image(), "named"),
            (TopicLink{UpstreamMode::kCache, UpstreamSource{broker_.broker().cluster_id(), id}}));

  CreateTopic("listed");
  protocol::MetadataRequest all;
  all.topics.reset();
  EXPECT_EQ(Ask<protocol::MetadataResponse>(*edge_, all).topics.size(), 2U);
}

TEST_F(LinkedTopicsTest, CopiesAreCreatedUpstreamOrNotAtAll) {
  StartEdge();
  EXPECT_EQ(PartitionsAtEdge("automatic", true), 3U);
  EXPECT_EQ(CreateAtEdge("explicit"), ErrorCode::kNone);
  EXPECT_TRUE(IsUpstream("explicit"));
  EXPECT_EQ(ModeOf("explicit"), UpstreamMode::kCache);
  EXPECT_EQ(CreateAtEdge("explicit"), ErrorCode::kTopicAlreadyExists);
  Delete(*edge_, "explicit", ErrorCode::kPolicyViolation);
  EXPECT_TRUE(IsUpstream("explicit"));

  broker_.Stop();
  EXPECT_EQ(CreateAtEdge("offline"), ErrorCode::kBrokerNotAvailable);
  EXPECT_EQ(PartitionsAtEdge("offline", true), 0U);
  EXPECT_EQ(PartitionsAtEdge("automatic"), 3U);
}

TEST_F(LinkedTopicsTest, AMirrorPatternWithoutAMatchIsLoggedOnceAndCounted) {
  const testing::CapturedLog log;
  CreateTopic("orders");
  StartEdge({{"upstream.mirror.topics", "ord*"}, {"upstream.refresh.ms", "10"}});
  const ProblemLog& problems = edge_->broker().upstream()->client().problems();
  ASSERT_TRUE(ComesTrue([&] { return problems.reports() > 2; }));
  EXPECT_EQ(log.Count("upstream.mirror.topics matches no topic"), 1);
}

TEST_F(LinkedTopicsTest, ReadOnlyCreatesNothingUpstream) {
  StartEdge({{"upstream.read.only", "true"}});
  EXPECT_EQ(CreateAtEdge("t"), ErrorCode::kPolicyViolation);
  EXPECT_EQ(PartitionsAtEdge("t", true), 0U);
  EXPECT_FALSE(IsUpstream("t"));
}

TEST_F(LinkedTopicsTest, PatternsGiveModesAndNoneOptsOut) {
  StartEdge({{"upstream.forward.topics", "f.*"}, {"upstream.mirror.topics", "m.*|f.*"}});
  for (const char* name : {"f1", "m1", "other"}) EXPECT_EQ(CreateAtEdge(name), ErrorCode::kNone);
  EXPECT_EQ(ModeOf("f1"), UpstreamMode::kForward);
  EXPECT_EQ(ModeOf("m1"), UpstreamMode::kMirror);
  EXPECT_EQ(CreateAtEdge("m2", {{kUpstreamModeConfig, "none"}}), ErrorCode::kNone);
  EXPECT_FALSE(IsUpstream("m2"));
  EXPECT_EQ(CreateAtEdge("x", {{kUpstreamModeConfig, "forward"}}), ErrorCode::kInvalidConfig);

  protocol::DescribeConfigsRequest request;
  const std::vector<std::string> keys = {kUpstreamModeConfig, kUpstreamSourceConfig};
  request.resources = {{2, "other", keys}, {2, "m1", keys}};
  const auto described = Ask<protocol::DescribeConfigsResponse>(*edge_, request);
  EXPECT_EQ(described.results.at(0).configs.size(), 0U);
  EXPECT_EQ(described.results.at(1).configs.size(), 2U);
}

TEST_F(LinkedTopicsTest, CloneOfACopyIsAFormerCopy) {
  StartEdge({{"upstream.mirror.topics", "m.*"}});
  ASSERT_EQ(CreateAtEdge("m1"), ErrorCode::kNone);
  EXPECT_EQ(CreateAtEdge("m2", {{"gneiss.clone.source", "m1"}}), ErrorCode::kPolicyViolation);
  EXPECT_EQ(CreateAtEdge("clone", {{"gneiss.clone.source", "m1"}}), ErrorCode::kNone);
  EXPECT_EQ(ModeOf("clone"), UpstreamMode::kNone);
  EXPECT_TRUE(ReadTopicLink(*Image(), "clone").IsOrWasCopy());
}

TEST_F(LinkedTopicsTest, PartitionsAndConfigsFollowUpstreamOnly) {
  StartEdge({{"upstream.refresh.ms", "100"}});
  ASSERT_EQ(CreateAtEdge("t"), ErrorCode::kNone);
  EXPECT_EQ(Grow(*edge_, "t", 4), ErrorCode::kPolicyViolation);
  protocol::DeleteRecordsRequest request;
  request.topics.push_back({"t", {{0, 0}}});
  const auto deleted = Ask<protocol::DeleteRecordsResponse>(*edge_, request);
  EXPECT_EQ(Code(deleted.topics.at(0).partitions.at(0).error_code), ErrorCode::kPolicyViolation);

  ASSERT_EQ(Grow(broker_, "t", 5), ErrorCode::kNone);
  ASSERT_EQ(Set(broker_, "t", "retention.ms", "123456"), ErrorCode::kNone);
  EXPECT_TRUE(ComesTrue([&] {
    return PartitionsAtEdge("t") == 5 &&
           Image()->Configs(ConfigResourceType::kTopic, "t").at("retention.ms") == "123456";
  }));
}

TEST_F(LinkedTopicsTest, CachesGoWithTheirSourceAndMirrorsStay) {
  StartEdge({{"upstream.refresh.ms", "100"},
             {"upstream.mirror.topics", "mirror"},
             {"upstream.cache.topics", ".*"}});
  for (const char* name : {"mirror", "deleted", "recreated"}) {
    ASSERT_EQ(CreateAtEdge(name), ErrorCode::kNone);
    Delete(broker_, name);
  }
  CreateTopic("recreated", 1);
  EXPECT_TRUE(ComesTrue(
      [&] { return PartitionsAtEdge("deleted") == 0 && PartitionsAtEdge("recreated") == 1; }));
  EXPECT_EQ(ModeOf("mirror"), UpstreamMode::kMirror);
}

TEST_F(LinkedTopicsTest, ClientsCannotForgeOrDropALink) {
  StartEdge();
  ASSERT_EQ(CreateAtEdge("t"), ErrorCode::kNone);
  const TopicLink link = ReadTopicLink(*Image(), "t");
  for (const char* config : kTopicLinkConfigs) {
    EXPECT_EQ(Set(*edge_, "t", config, std::nullopt), ErrorCode::kInvalidConfig);
    for (const char* value : {"mirror", "forward", "promote", ""}) {
      EXPECT_EQ(Set(*edge_, "t", config, value), ErrorCode::kInvalidConfig) << value;
    }
  }
  protocol::AlterConfigsRequest replace;
  replace.resources.push_back({2, "t", {}});
  replace.resources.push_back({4, "", {{LinkAlias("t", kUpstreamModeConfig), "none"}}});
  const auto replaced = Ask<protocol::AlterConfigsResponse>(*edge_, replace);
  EXPECT_EQ(Code(replaced.responses.at(0).error_code), ErrorCode::kNone);
  EXPECT_EQ(Code(replaced.responses.at(1).error_code), ErrorCode::kInvalidConfig);
  EXPECT_EQ(ReadTopicLink(*Image(), "t"), link);

  EXPECT_EQ(Set(*edge_, "t", kUpstreamModeConfig, "none"), ErrorCode::kNone);
  edge_->Restart();
  EXPECT_EQ(ReadTopicLink(*Image(), "t"), (TopicLink{UpstreamMode::kNone, link.source}));
}

TEST_F(LinkedTopicsTest, ChangingTheModeNeedsAlterOnTheCluster) {
  StartEdge({{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
             {"allow.everyone.if.no.acl.found", "true"}});
  ASSERT_EQ(CreateAtEdge("t"), ErrorCode::kNone);
  protocol::CreateAclsRequest request;
  auto& acl = request.creations.emplace_back();
  acl.resource_type = static_cast<std::int8_t>(AclResourceType::kCluster);
  acl.resource_name = kClusterResource;
  acl.principal = "User:admin";
  acl.host = "*";
  acl.operation = static_cast<std::int8_t>(AclOperation::kAlter);
  acl.permission_type = static_cast<std::int8_t>(AclPermission::kAllow);
  ASSERT_EQ(Ask<protocol::CreateAclsResponse>(*edge_, request).results.at(0).error_code, 0);

  EXPECT_EQ(Set(*edge_, "t", "flush.ms", "5"), ErrorCode::kNone);
  EXPECT_EQ(Set(*edge_, "t", kUpstreamModeConfig, "none"), ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(CreateAtEdge("u", {{kUpstreamModeConfig, "none"}}),
            ErrorCode::kClusterAuthorizationFailed);
}

TEST_F(LinkedTopicsTest, PromotionTakesPartitionsAndRecordsThatNoRefreshHasSeen) {
  StartEdge({{"upstream.mirror.topics", "t"}});
  ASSERT_EQ(CreateAtEdge("t"), ErrorCode::kNone);
  ASSERT_EQ(Grow(broker_, "t", 3), ErrorCode::kNone);
  Append("t", {"a", "b"}, 2);
  ASSERT_EQ(Set(*edge_, "t", kUpstreamModeConfig, "promote"), ErrorCode::kNone);
  ASSERT_TRUE(ComesTrue([&] { return ModeOf("t") == UpstreamMode::kNone; }));
  const PartitionPtr added = edge_->broker().partitions().Find("t", PartitionId(2));
  ASSERT_NE(added, nullptr);
  EXPECT_EQ(added->log->offsets().last_stable, Offset(2));
}

}  // namespace
}  // namespace gneiss::server
