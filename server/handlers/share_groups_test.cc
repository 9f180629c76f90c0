// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/base/error_mapping.h"
#include "server/handlers/alter_share_group_offsets.h"
#include "server/handlers/delete_share_group_offsets.h"
#include "server/handlers/describe_share_group_offsets.h"
#include "server/handlers/share_group_describe.h"
#include "server/handlers/share_group_heartbeat.h"
#include "server/testing/consumer_group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

class ShareGroupHandlersTest : public ::testing::Test {
 protected:
  ShareGroupHandlersTest() {
    testing::FindGroup(client_);
    testing::CreateTopic(client_, "jobs");
  }

  template <class Handler>
  typename Handler::Response Call(const typename Handler::Request& request) {
    using Request = typename Handler::Request;
    return client_.Call<Request, typename Handler::Response>(request, Request::kMaxVersion);
  }
  protocol::ShareGroupHeartbeatResponse Join(const std::string& member,
                                             const std::vector<std::string>& topics) {
    return Call<ShareGroupHeartbeatHandler>({"g", member, 0, std::nullopt, topics});
  }
  std::int16_t Alter(const std::string& topic, std::int32_t partition, std::int64_t offset) {
    protocol::AlterShareGroupOffsetsRequest request;
    request.group_id = "g";
    request.topics.push_back({topic, {{partition, offset}}});
    const auto response = Call<AlterShareGroupOffsetsHandler>(request);
    if (response.error_code != 0) return response.error_code;
    return response.responses.at(0).partitions.at(0).error_code;
  }
  std::int16_t DeleteOffsets() {
    protocol::DeleteShareGroupOffsetsRequest request;
    request.group_id = "g";
    request.topics.emplace_back().topic_name = "jobs";
    const auto response = Call<DeleteShareGroupOffsetsHandler>(request);
    return response.error_code != 0 ? response.error_code : response.responses.at(0).error_code;
  }
  std::int64_t StartOffset() {
    protocol::DescribeShareGroupOffsetsRequest request;
    request.groups.emplace_back().group_id = "g";
    request.groups[0].topics->push_back({"jobs", {0}});
    const auto response = Call<DescribeShareGroupOffsetsHandler>(request);
    return response.groups.at(0).topics.at(0).partitions.at(0).start_offset;
  }

  testing::InProcessBroker broker_;
  testing::RawClient client_ = broker_.Connect();
};

TEST_F(ShareGroupHandlersTest, OffsetsAreAlteredDescribedAndDeleted) {
  const std::int16_t unknown = ToWire(ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(StartOffset(), -1);
  EXPECT_EQ(Alter("missing", 0, 7), unknown);
  EXPECT_EQ(DeleteOffsets(), ToWire(ErrorCode::kGroupIdNotFound));
  EXPECT_EQ(Alter("jobs", 1, 7), unknown);
  EXPECT_EQ(Alter("jobs", 0, 7), 0);
  EXPECT_EQ(StartOffset(), 7);
  EXPECT_EQ(DeleteOffsets(), 0);
  EXPECT_EQ(StartOffset(), -1);
  EXPECT_EQ(DeleteOffsets(), unknown);
}

TEST_F(ShareGroupHandlersTest, AMemberIsAssignedAndDescribed) {
  EXPECT_EQ(Join("", {"jobs"}).error_code, ToWire(ErrorCode::kInvalidRequest));
  EXPECT_EQ(Join("a", {}).error_code, ToWire(ErrorCode::kInvalidRequest));
  ASSERT_EQ(Alter("jobs", 0, 0), 0);
  EXPECT_EQ(Join("a", {"jobs"}).assignment.value().topic_partitions.size(), 1U);
  EXPECT_EQ(Alter("jobs", 0, 0), ToWire(ErrorCode::kNonEmptyGroup));
  protocol::ShareGroupDescribeRequest request;
  request.group_ids = {"g", "other"};
  const auto groups = Call<ShareGroupDescribeHandler>(request).groups;
  EXPECT_EQ(groups.at(0).group_state, "Stable");
  EXPECT_EQ(groups.at(0).members.at(0).assignment.topic_partitions.at(0).topic_name, "jobs");
  EXPECT_EQ(groups.at(1).error_code, ToWire(ErrorCode::kGroupIdNotFound));
}

}  // namespace
}  // namespace gneiss::server
