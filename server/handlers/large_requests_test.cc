// SPDX-License-Identifier: Apache-2.0
// Requests that an event loop passes on, since they name much or ask for all there is: their
// answers are those of small ones. That others do not wait for them is the subject of
// work_loops_test.cc.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/list_offsets.h"
#include "server/base/limits.h"
#include "server/testing/data_test.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server::testing {
namespace {

constexpr int kPartitions = 1500;
static_assert(2 * kPartitions > limits::kElementsOnLoopMax);

// Two topics that no event loop describes at a stretch.
class LargeRequestsTest : public DataTest {
 protected:
  LargeRequestsTest() {
    CreateTopic("a", kPartitions);
    CreateTopic("b", kPartitions);
  }

  // Of all partitions of both; "a" first.
  static protocol::FetchRequest FetchOfAll() {
    protocol::FetchRequest request = FetchRequestFor("a", 0, 0);
    auto& partitions = request.topics[0].partitions;
    partitions.resize(kPartitions, partitions[0]);
    for (int i = 0; i < kPartitions; ++i) partitions[static_cast<std::size_t>(i)].partition = i;
    request.topics.push_back(request.topics[0]);
    request.topics[1].topic = "b";
    request.max_wait_ms = 600'000;
    return request;
  }
  // The topic of each partition that has records in the answer.
  static std::vector<std::string> TopicsWithRecords(const protocol::FetchResponse& response) {
    std::vector<std::string> topics;
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        if (partition.records->size() > 0) topics.push_back(topic.topic);
      }
    }
    return topics;
  }
};

TEST_F(LargeRequestsTest, MetadataOfAllTopicsIsWhole) {
  protocol::MetadataRequest request;
  request.topics = std::nullopt;
  const auto response =
      client_.Call<protocol::MetadataRequest, protocol::MetadataResponse>(request, 12);
  std::size_t partitions = 0;
  for (const auto& topic : response.topics) partitions += topic.partitions.size();
  EXPECT_EQ(partitions, 2 * kPartitions);
  EXPECT_EQ(Metadata(client_, {ByName("b"), ByName("a")}).topics.at(0).partitions.size(),
            kPartitions);
}

// As many as the controller would refuse to create are not even named to it.
TEST_F(LargeRequestsTest, UnknownNamesAreAnsweredHoweverManyAndCreateNoTopics) {
  constexpr int kNames = 20'000;
  std::vector<protocol::MetadataRequest::MetadataRequestTopic> names;
  for (int i = 0; i < kNames; ++i) names.push_back(ByName("unknown-" + std::to_string(i)));
  const auto response = Metadata(client_, names, 1);  // which creates what it names
  ASSERT_EQ(response.topics.size(), kNames);
  EXPECT_EQ(response.topics.back().name, "unknown-" + std::to_string(kNames - 1));
  EXPECT_EQ(response.topics.back().error_code,
            ToWire(protocol::ErrorCode::kUnknownTopicOrPartition));
  EXPECT_EQ(Metadata(client_, {names[0]}).topics.at(0).error_code,
            ToWire(protocol::ErrorCode::kUnknownTopicOrPartition));
}

TEST_F(LargeRequestsTest, ARequestThatNamesMoreThanItMayChangeIsRefusedWhole) {
  constexpr std::size_t kTooMany = 10'001;
  protocol::CreateTopicsRequest request;
  for (std::size_t i = 0; i < kTooMany; ++i) {
    request.topics.push_back(NewTopic("new-" + std::to_string(i)));
  }
  const auto response =
      client_.Call<protocol::CreateTopicsRequest, protocol::CreateTopicsResponse>(request, 7);
  ASSERT_EQ(response.topics.size(), kTooMany);
  EXPECT_EQ(response.topics.back().name, "new-10000");
  EXPECT_EQ(response.topics.back().error_code, ToWire(protocol::ErrorCode::kPolicyViolation));
  EXPECT_EQ(response.topics.back().error_message,
            "The request changes more than the 10000 allowed.");
}

TEST_F(LargeRequestsTest, OffsetsAndSizesOfAllPartitionsAreTold) {
  protocol::ListOffsetsRequest request;
  for (const char* const topic : {"a", "b"}) {
    auto& asked = request.topics.emplace_back();
    asked.name = topic;
    for (int i = 0; i < kPartitions; ++i) {
      auto& partition = asked.partitions.emplace_back();
      partition.partition_index = i;
      partition.timestamp = i % 2 == 0 ? -1 : 1000;  // the latest; or searched for
    }
  }
  const auto offsets =
      client_.Call<protocol::ListOffsetsRequest, protocol::ListOffsetsResponse>(request, 7);
  EXPECT_EQ(offsets.topics.at(1).partitions.size(), kPartitions);
  EXPECT_EQ(offsets.topics.at(1).partitions.back().error_code, 0);

  protocol::DescribeLogDirsRequest all;
  all.topics = std::nullopt;
  const auto dirs =
      client_.Call<protocol::DescribeLogDirsRequest, protocol::DescribeLogDirsResponse>(all, 4);
  EXPECT_EQ(dirs.results.at(0).topics.size(), 2U);
  EXPECT_EQ(dirs.results.at(0).topics.at(1).partitions.size(), kPartitions);
}

TEST_F(LargeRequestsTest, ProducesToThousandsOfPartitionsKeepTheirOrder) {
  constexpr std::int64_t kRequests = 3;
  for (std::int64_t i = 0; i < kRequests; ++i) {
    protocol::ProduceRequest request = ProduceRequestFor("a", 0, MakeBatch({std::to_string(i)}));
    auto& partitions = request.topic_data[0].partition_data;
    partitions.resize(kPartitions, partitions[0]);
    for (int p = 0; p < kPartitions; ++p) partitions[static_cast<std::size_t>(p)].index = p;
    request.topic_data.push_back(request.topic_data[0]);
    request.topic_data[1].name = "b";
    client_.Send(request, 9);
  }
  for (std::int64_t i = 0; i < kRequests; ++i) {
    const auto response = client_.Receive<protocol::ProduceResponse>(9);
    std::size_t in_order = 0;
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partition_responses)
        in_order += partition.base_offset == i;
    }
    EXPECT_EQ(in_order, 2 * kPartitions) << i;
  }
}

TEST_F(LargeRequestsTest, ALargeFetchWaitsForRecordsAndGoesOnInItsSession) {
  RawClient consumer = broker_.Connect();
  protocol::FetchRequest request = FetchOfAll();
  request.session_epoch = 0;
  consumer.Send(request, 11);
  Append("b", {"first"}, 7);
  const auto first = consumer.Receive<protocol::FetchResponse>(11);
  EXPECT_EQ(TopicsWithRecords(first), (std::vector<std::string>{"b"}));
  ASSERT_NE(first.session_id, 0);

  // A few bytes that stand for all partitions.
  protocol::FetchRequest next = FetchRequestFor("b", 7, 1);
  next.session_id = first.session_id;
  next.session_epoch = 1;
  next.max_wait_ms = 600'000;
  consumer.Send(next, 11);
  Append("a", {"second"}, kPartitions - 1);
  EXPECT_EQ(TopicsWithRecords(consumer.Receive<protocol::FetchResponse>(11)),
            (std::vector<std::string>{"a"}));
}

TEST_F(LargeRequestsTest, ALargeFetchThatWaitsDoesNotHoldUpAStop) {
  RawClient consumer = broker_.Connect();
  consumer.Send(FetchOfAll(), 11);
  Metadata(client_, {ByName("a")});
  broker_.Stop();  // throws unless all requests have ended
  broker_.Start();
}

}  // namespace
}  // namespace gneiss::server::testing
