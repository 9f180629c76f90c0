// SPDX-License-Identifier: Apache-2.0
// Requests of a few megabytes that ask for gigabytes. Kafka answers a name as often as it is named.

#include "server/handlers/common/answer_bound.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/describe_producers.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/offset_fetch.h"
#include "server/testing/group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/raw_client.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kTooManyPartitions = limits::kAnswerBytesMax / AnswerBound::kElementBytes + 1;
constexpr std::size_t kTooManyGroups = limits::kAnswerBytesMax / AnswerBound::kGroupBytes + 1;

class AnswerBoundTest : public ::testing::Test {
 protected:
  AnswerBoundTest() {
    testing::RawClient client = broker_.Connect();
    testing::CreateTopic(client, "orders");
    testing::FindGroup(client);
  }

  // `ask(times)` is a request that names something as often; `count` counts the answers.
  template <class Request, class Response, class Ask, class Count>
  void Expect(std::int16_t version, std::size_t too_many, Ask ask, Count count) {
    testing::RawClient client = broker_.Connect();
    EXPECT_EQ(count(client.Call<Request, Response>(ask(3), version)), 3U);
    client.set_timeout(std::chrono::minutes(2));  // sanitizers are slow to read so much
    client.Send(ask(too_many), version);
    EXPECT_TRUE(client.ClosedByPeer());
  }

  testing::InProcessBroker broker_;
};

TEST_F(AnswerBoundTest, PartitionsAreAnsweredAsOftenAsTheyAreNamedUpToABound) {
  using protocol::AlterPartitionReassignmentsRequest;
  using protocol::AlterPartitionReassignmentsResponse;
  using protocol::DescribeProducersRequest;
  using protocol::DescribeProducersResponse;
  using protocol::ElectLeadersRequest;
  using protocol::ElectLeadersResponse;
  const auto partitions = [](std::size_t times) { return std::vector<std::int32_t>(times, 0); };
  Expect<ElectLeadersRequest, ElectLeadersResponse>(
      2, kTooManyPartitions,
      [&](std::size_t times) {
        ElectLeadersRequest request;
        request.topic_partitions = {{"orders", partitions(times)}};
        return request;
      },
      [](const auto& response) {
        return response.replica_election_results.at(0).partition_result.size();
      });
  Expect<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
      1, kTooManyPartitions,
      [&](std::size_t times) {
        AlterPartitionReassignmentsRequest request;
        request.topics.emplace_back().name = "orders";
        request.topics[0].partitions.resize(times);
        return request;
      },
      [](const auto& response) { return response.responses.at(0).partitions.size(); });
  Expect<DescribeProducersRequest, DescribeProducersResponse>(
      0, kTooManyPartitions,
      [&](std::size_t times) {
        DescribeProducersRequest request;
        request.topics = {{"orders", partitions(times)}};
        return request;
      },
      [](const auto& response) { return response.topics.at(0).partitions.size(); });
}

TEST_F(AnswerBoundTest, GroupsAndOffsetsAreAnsweredAsOftenAsTheyAreNamedUpToABound) {
  using protocol::ConsumerGroupDescribeRequest;
  using protocol::ConsumerGroupDescribeResponse;
  using protocol::DescribeGroupsRequest;
  using protocol::DescribeGroupsResponse;
  using protocol::OffsetFetchRequest;
  using protocol::OffsetFetchResponse;
  const auto groups = [](std::size_t times) { return std::vector<std::string>(times, "g"); };
  Expect<DescribeGroupsRequest, DescribeGroupsResponse>(
      6, kTooManyGroups,
      [&](std::size_t times) {
        DescribeGroupsRequest request;
        request.groups = groups(times);
        return request;
      },
      [](const auto& response) { return response.groups.size(); });
  Expect<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
      1, kTooManyGroups,
      [&](std::size_t times) {
        ConsumerGroupDescribeRequest request;
        request.group_ids = groups(times);
        return request;
      },
      [](const auto& response) { return response.groups.size(); });
  Expect<OffsetFetchRequest, OffsetFetchResponse>(
      9, kTooManyPartitions,
      [&](std::size_t times) {
        OffsetFetchRequest request;
        auto& group = request.groups.emplace_back();
        group.group_id = "g";
        group.topics.emplace();
        group.topics->emplace_back().name = "orders";
        group.topics->back().partition_indexes.assign(times, 0);
        return request;
      },
      [](const auto& response) { return response.groups.at(0).topics.at(0).partitions.size(); });
  Expect<OffsetFetchRequest, OffsetFetchResponse>(
      9, kTooManyGroups,
      [&](std::size_t times) {
        OffsetFetchRequest request;
        request.groups.resize(times);
        for (auto& group : request.groups) group.group_id = "g";
        return request;
      },
      [](const auto& response) { return response.groups.size(); });
}

}  // namespace
}  // namespace gneiss::server
