// SPDX-License-Identifier: Apache-2.0
// A broker with an authorizer that lets everybody do what no ACL is about, as seen by somebody who
// is no super user.

#include <algorithm>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/error_codes.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/metadata.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/metadata/acl.h"
#include "server/testing/group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/raw_client.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr const char* kAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

class AclsTest : public ::testing::Test {
 protected:
  AclsTest() {
    protocol::CreateTopicsRequest request;
    for (const char* name : {"open", "secret"}) {
      auto& topic = request.topics.emplace_back();
      topic.name = name;
      topic.num_partitions = topic.replication_factor = 1;
    }
    Call<protocol::CreateTopicsResponse>(request);
  }

  template <class Response, class Request>
  Response Call(const Request& request) {
    return client_.Call<Request, Response>(request, Request::kMaxVersion);
  }

  std::int16_t Create(AclResourceType type, const std::string& name, AclOperation operation,
                      const std::string& principal = "User:bob") {
    protocol::CreateAclsRequest request;
    auto& acl = request.creations.emplace_back();
    acl.resource_type = static_cast<std::int8_t>(type);
    acl.resource_name = name;
    acl.principal = principal;
    acl.host = "*";
    acl.operation = static_cast<std::int8_t>(operation);
    acl.permission_type = static_cast<std::int8_t>(AclPermission::kAllow);
    return Call<protocol::CreateAclsResponse>(request).results.at(0).error_code;
  }

  std::size_t CountAcls() {
    protocol::DescribeAclsRequest request;
    request.resource_type_filter = request.pattern_type_filter = 1;
    request.operation = request.permission_type = 1;
    request.resource_name_filter = request.principal_filter = request.host_filter = std::nullopt;
    std::size_t count = 0;
    for (const auto& resource : Call<protocol::DescribeAclsResponse>(request).resources) {
      count += resource.acls.size();
    }
    return count;
  }

  protocol::MetadataResponse Topics(const std::vector<std::string>& names) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics.emplace();
    for (const std::string& name : names) request.topics->emplace_back().name = name;
    if (names.empty()) request.topics.reset();
    return Call<protocol::MetadataResponse>(request);
  }

  testing::InProcessBroker broker_{{.properties = {{"authorizer.class.name", kAuthorizer},
                                                   {"allow.everyone.if.no.acl.found", "true"}}}};
  testing::RawClient client_ = broker_.Connect();
};

TEST_F(AclsTest, CursorsAndCopiedOffsetsNeedRightsOnTheCluster) {
  const std::int16_t denied = ToWire(ErrorCode::kGroupAuthorizationFailed);
  testing::FindGroup(client_);
  ASSERT_EQ(testing::Commit(client_, kUpstreamGroup, "open", 0, 1), 0);
  ASSERT_EQ(Create(AclResourceType::kCluster, "kafka-cluster", AclOperation::kAlter), 0);
  EXPECT_EQ(testing::Commit(client_, kUpstreamGroup, "open", 0, 2), denied);
  EXPECT_EQ(testing::Commit(client_, "g", "open", 0, 2), 0);
  protocol::OffsetCommitRequest copy;
  copy.group_id = "g";
  copy.member_id = kCopiedOffsetsMemberId;
  copy.topics.emplace_back().partitions.emplace_back();
  EXPECT_EQ(Call<protocol::OffsetCommitResponse>(copy).topics.at(0).partitions.at(0).error_code,
            denied);
}

TEST_F(AclsTest, WhatIsCreatedIsDescribedAndDeletedOnce) {
  EXPECT_EQ(Create(AclResourceType::kTopic, "secret", AclOperation::kRead), 0);
  EXPECT_EQ(Create(AclResourceType::kTopic, "secret", AclOperation::kRead), 0);
  EXPECT_EQ(Create(AclResourceType::kGroup, "g", AclOperation::kRead), 0);
  EXPECT_EQ(CountAcls(), 2u);
  protocol::DeleteAclsRequest request;
  auto& filter = request.filters.emplace_back();
  filter.resource_type_filter = 2;
  filter.pattern_type_filter = filter.operation = filter.permission_type = 1;
  filter.resource_name_filter = filter.principal_filter = filter.host_filter = std::nullopt;
  const auto deleted = Call<protocol::DeleteAclsResponse>(request);
  ASSERT_THAT(deleted.filter_results, SizeIs(1));
  ASSERT_THAT(deleted.filter_results[0].matching_acls, SizeIs(1));
  EXPECT_EQ(deleted.filter_results[0].matching_acls[0].resource_name, "secret");
  EXPECT_EQ(CountAcls(), 1u);
}

TEST_F(AclsTest, AclsThatCannotBeAreRefused) {
  const std::int16_t invalid = ToWire(ErrorCode::kInvalidRequest);
  EXPECT_EQ(Create(AclResourceType::kCluster, "other", AclOperation::kAlter), invalid);
  EXPECT_EQ(Create(AclResourceType::kTopic, "", AclOperation::kRead), invalid);
  EXPECT_EQ(Create(AclResourceType::kTopic, "a", AclOperation::kRead, "bob"), invalid);
  EXPECT_EQ(Create(AclResourceType::kTopic, "a", AclOperation::kAny),
            ToWire(ErrorCode::kUnknownServerError));
  EXPECT_EQ(CountAcls(), 0u);
}

TEST_F(AclsTest, ATopicOfOthersIsAsIfItWereNotThere) {
  ASSERT_EQ(Create(AclResourceType::kTopic, "secret", AclOperation::kRead), 0);
  ASSERT_EQ(Create(AclResourceType::kTopic, "missing", AclOperation::kRead), 0);
  const auto listed = Topics({});
  ASSERT_THAT(listed.topics, SizeIs(1));
  EXPECT_EQ(listed.topics[0].name, "open");
  auto named = Topics({"secret", "missing"});
  ASSERT_THAT(named.topics, SizeIs(2));
  named.topics[1].name = named.topics[0].name;
  EXPECT_EQ(named.topics[0], named.topics[1]);
  EXPECT_EQ(named.topics[0].error_code, ToWire(ErrorCode::kTopicAuthorizationFailed));
  EXPECT_TRUE(named.topics[0].topic_id.IsZero());

  protocol::ListOffsetsRequest offsets;
  for (const char* name : {"open", "secret", "missing"}) {
    auto& topic = offsets.topics.emplace_back();
    topic.name = name;
    topic.partitions.emplace_back().timestamp = -1;
  }
  std::vector<std::int16_t> codes;
  for (const auto& topic : Call<protocol::ListOffsetsResponse>(offsets).topics) {
    codes.push_back(topic.partitions.at(0).error_code);
  }
  EXPECT_THAT(codes, ::testing::ElementsAre(0, 29, 29));
}

TEST_F(AclsTest, GroupsAndTransactionsOfOthersAreRefused) {
  ASSERT_EQ(Create(AclResourceType::kGroup, "g", AclOperation::kRead), 0);
  ASSERT_EQ(Create(AclResourceType::kTransactionalId, "t", AclOperation::kWrite), 0);
  protocol::HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  EXPECT_EQ(Call<protocol::HeartbeatResponse>(heartbeat).error_code,
            ToWire(ErrorCode::kGroupAuthorizationFailed));
  protocol::InitProducerIdRequest init;
  init.transactional_id = "t";
  init.transaction_timeout_ms = 1000;
  EXPECT_EQ(
      (client_.Call<protocol::InitProducerIdRequest, protocol::InitProducerIdResponse>(init, 5)
           .error_code),
      ToWire(ErrorCode::kTransactionalIdAuthorizationFailed));
}

// An answer with a field that its version lacks would close the connection.
TEST_F(AclsTest, RefusalsAreAnsweredInEveryVersion) {
  ASSERT_EQ(Create(AclResourceType::kGroup, "g", AclOperation::kRead), 0);
  protocol::DescribeGroupsRequest groups;
  groups.groups = {"g"};
  for (std::int16_t version = 0; version <= 6; ++version) {
    const auto answer =
        client_.Call<protocol::DescribeGroupsRequest, protocol::DescribeGroupsResponse>(groups,
                                                                                        version);
    ASSERT_THAT(answer.groups, SizeIs(1));
    EXPECT_EQ(answer.groups[0].error_code, ToWire(ErrorCode::kGroupAuthorizationFailed));
  }
  ASSERT_EQ(Create(AclResourceType::kCluster, std::string(kClusterResource), AclOperation::kAlter),
            0);
  protocol::ElectLeadersRequest election;
  auto& topic = election.topic_partitions.emplace().emplace_back();
  topic.topic = "open";
  topic.partitions = {0};
  for (std::int16_t version = 0; version <= 2; ++version) {
    const auto answer = client_.Call<protocol::ElectLeadersRequest, protocol::ElectLeadersResponse>(
        election, version);
    ASSERT_THAT(answer.replica_election_results, SizeIs(1));
    EXPECT_EQ(answer.replica_election_results[0].partition_result.at(0).error_code,
              ToWire(ErrorCode::kClusterAuthorizationFailed));
  }
}

TEST_F(AclsTest, WhoMayNotAlterTheClusterGivesNobodyRights) {
  ASSERT_EQ(Create(AclResourceType::kCluster, std::string(kClusterResource), AclOperation::kAlter),
            0);
  EXPECT_EQ(Create(AclResourceType::kTopic, "open", AclOperation::kAll, "User:ANONYMOUS"),
            ToWire(ErrorCode::kClusterAuthorizationFailed));
}

}  // namespace
}  // namespace gneiss::server
