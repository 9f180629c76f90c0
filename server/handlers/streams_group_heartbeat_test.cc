// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/streams_group_heartbeat.h"

#include <gtest/gtest.h>

#include "protocol/messages/create_acls.h"
#include "server/coordinator/group/testing/streams_requests.h"
#include "server/metadata/acl.h"
#include "server/testing/consumer_group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

class StreamsGroupHeartbeatTest : public ::testing::Test {
 protected:
  using Handler = StreamsGroupHeartbeatHandler;

  StreamsGroupHeartbeatTest() {
    testing::FindGroup(client_);
    testing::CreateTopic(client_, "in", 2);
  }
  Handler::Response Send(const Handler::Request& request, std::int16_t version = 1) {
    return client_.Call<Handler::Request, Handler::Response>(request, version);
  }
  protocol::StreamsGroupDescribeResponse::DescribedGroup Describe(std::int16_t version = 1) {
    protocol::StreamsGroupDescribeRequest request;
    request.group_ids = {"g"};
    return client_.Call<decltype(request), protocol::StreamsGroupDescribeResponse>(request, version)
        .groups.at(0);
  }
  // A resource without ACLs allows everything.
  void AllowOnly(AclOperation operation, AclResourceType type, const std::string& name) {
    protocol::CreateAclsRequest request;
    request.creations.push_back(
        {.resource_type = static_cast<std::int8_t>(type),
         .resource_name = name,
         .principal = "User:*",
         .host = "*",
         .operation = static_cast<std::int8_t>(operation),
         .permission_type = static_cast<std::int8_t>(AclPermission::kAllow)});
    client_.Call<decltype(request), protocol::CreateAclsResponse>(request, 3);
  }

  testing::InProcessBroker broker_{
      {.properties = {
           {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
           {"allow.everyone.if.no.acl.found", "true"},
           {"group.streams.initial.rebalance.delay.ms", "0"},
           {"group.streams.assignment.interval.ms", "0"}}}};
  testing::RawClient client_ = broker_.Connect();
  Handler::Request join_ = StreamsJoin("a", "p").fields;
};

TEST_F(StreamsGroupHeartbeatTest, CreatesInternalTopicsAndThenAssigns) {
  const auto joined = Send(join_, 0);
  EXPECT_EQ(joined.status->at(0).status_detail, "Internal topics are missing: log, rep");
  EXPECT_EQ(Describe(0).group_state, "NotReady");
  const auto assigned = Send(StreamsBeat("a", joined.member_epoch).fields);
  EXPECT_TRUE(assigned.status->empty());
  EXPECT_EQ(TasksIn(assigned).size(), 4U);
  const auto group = Describe();
  EXPECT_EQ(group.group_state, "Stable");
  EXPECT_EQ(group.topology->subtopologies->at(1).state_changelog_topics.at(0).partitions, 2);
}

TEST_F(StreamsGroupHeartbeatTest, StatusTellsWhyATopicWasNotCreated) {
  join_.topology->subtopologies[1].state_changelog_topics[0].replication_factor = 3;
  EXPECT_TRUE(Send(join_).status->at(0).status_detail.contains("; Creation failed: log ("));
}

TEST_F(StreamsGroupHeartbeatTest, TopicsNeedTheClientsPermissions) {
  AllowOnly(AclOperation::kAlter, AclResourceType::kCluster, "kafka-cluster");
  AllowOnly(AclOperation::kDescribe, AclResourceType::kTopic, "log");
  Send(join_);
  EXPECT_EQ(Send(join_).status->at(0).status_detail,
            "Internal topics are missing: log; Unauthorized to CREATE on topics log.");
  AllowOnly(AclOperation::kCreate, AclResourceType::kTopic, "rep");
  EXPECT_EQ(Send(join_).error_code, ToWire(ErrorCode::kTopicAuthorizationFailed));
  EXPECT_EQ(Describe().error_code, ToWire(ErrorCode::kTopicAuthorizationFailed));
  EXPECT_FALSE(Describe().topology.has_value());
}

TEST_F(StreamsGroupHeartbeatTest, InvalidJoinsLeaveNoGroup) {
  std::vector<Handler::Request> bad(5, join_);
  bad[0].topology.reset();
  bad[1].standby_tasks.reset();
  bad[2].member_id = " ";
  bad[3].member_epoch = 1;
  bad[4].topology->subtopologies[0].source_topic_regex = {"in.*"};
  for (const auto& request : bad) {
    EXPECT_EQ(Send(request).error_code, ToWire(ErrorCode::kInvalidRequest));
  }
  join_.topology->subtopologies[0].source_topics = {"__consumer_offsets"};
  EXPECT_EQ(Send(join_).error_code, ToWire(ErrorCode::kStreamsInvalidTopology));
  EXPECT_EQ(Describe().error_code, ToWire(ErrorCode::kGroupIdNotFound));
}

}  // namespace

}  // namespace gneiss::server
