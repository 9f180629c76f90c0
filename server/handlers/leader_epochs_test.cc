// SPDX-License-Identifier: Apache-2.0
// Each start begins a new leader epoch. Whoever tells of it, or asks a client for it, means the
// same one; what was written before keeps its own.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/batches.h"
#include "protocol/messages/describe_topic_partitions.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/offset_for_leader_epoch.h"
#include "protocol/records/record_batch.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/data_test.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server::testing {
namespace {

using ::testing::ElementsAre;

class LeaderEpochsTest : public DataTest {
 protected:
  using End = std::pair<std::int32_t, std::int64_t>;

  void Restart() {
    broker_.Restart();
    client_ = broker_.Connect();
  }

  std::int32_t EpochInMetadata(const std::string& topic) {
    return Metadata(client_, {ByName(topic)}).topics.at(0).partitions.at(0).leader_epoch;
  }
  std::int32_t EpochInDescription(const std::string& topic) {
    using protocol::DescribeTopicPartitionsRequest;
    using protocol::DescribeTopicPartitionsResponse;
    DescribeTopicPartitionsRequest request;
    request.topics.emplace_back().name = topic;
    return client_.Call<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(request, 0)
        .topics.at(0)
        .partitions.at(0)
        .leader_epoch;
  }
  // Of the record that ListOffsets finds: -1 latest, -2 earliest.
  std::int32_t EpochAt(std::int64_t timestamp) {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().timestamp = timestamp;
    return client_.Call<protocol::ListOffsetsRequest, protocol::ListOffsetsResponse>(request, 9)
        .topics.at(0)
        .partitions.at(0)
        .leader_epoch;
  }
  End EndOf(std::int32_t epoch) {
    using protocol::OffsetForLeaderEpochRequest;
    using protocol::OffsetForLeaderEpochResponse;
    OffsetForLeaderEpochRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    topic.partitions.emplace_back().leader_epoch = epoch;
    const auto end =
        client_.Call<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(request, 4)
            .topics.at(0)
            .partitions.at(0);
    return {end.leader_epoch, end.end_offset};
  }
  // What a consumer is answered that believes in this epoch.
  Fetched FetchBelieving(std::int32_t epoch) {
    auto request = FetchRequestFor("t", 0, 0);
    request.topics[0].partitions[0].current_leader_epoch = epoch;
    return Call(request, 12).responses.at(0).partitions.at(0);
  }
  // Of each batch that a consumer gets.
  std::vector<std::int32_t> EpochsOfBatches() {
    std::vector<std::int32_t> epochs;
    const SharedBytes fetched = Fetch("t", 0).records.value().Contiguous();
    const std::span<const std::byte> bytes = fetched.view();
    for (std::size_t at = 0; at < bytes.size();) {
      const auto batch = records::RecordBatchView::Parse(bytes.subspan(at)).value();
      epochs.push_back(batch.header().leader_epoch.value());
      at += batch.bytes().size();
    }
    return epochs;
  }
};

TEST_F(LeaderEpochsTest, AllAnswersAgreeOnTheEpochThatAStartHasBegun) {
  CreateTopic("t");
  Append("t", {"a", "b"});
  EXPECT_EQ(EpochInMetadata("t"), 0);
  Restart();
  const std::int32_t now = EpochInMetadata("t");
  EXPECT_GT(now, 0);
  EXPECT_EQ(EpochInDescription("t"), now);
  EXPECT_EQ(EndOf(0), End(0, 2)) << "where its readers compare their offsets";
  EXPECT_EQ(EndOf(now), End(now, 2));
  Append("t", {"c"});
  EXPECT_THAT(EpochsOfBatches(), ElementsAre(0, now));
  EXPECT_EQ(EpochAt(-2), 0);
  EXPECT_EQ(EpochAt(-1), now);
  EXPECT_EQ(EndOf(0), End(0, 2));
  EXPECT_EQ(EndOf(now), End(now, 3));
}

TEST_F(LeaderEpochsTest, WhoBelievesInAnotherEpochIsRefusedAndToldTheRightOne) {
  CreateTopic("t");
  Append("t", {"a"});
  Restart();
  const std::int32_t now = EpochInMetadata("t");
  EXPECT_EQ(FetchBelieving(now).error_code, 0);
  const Fetched old = FetchBelieving(0);
  EXPECT_EQ(old.error_code, ToWire(ErrorCode::kFencedLeaderEpoch));
  EXPECT_EQ(old.current_leader.leader_epoch, now);
  EXPECT_EQ(FetchBelieving(now + 1).error_code, ToWire(ErrorCode::kUnknownLeaderEpoch));
}

// Some clients know a topic by its name alone, and ignore an epoch that is older than one they saw.
TEST_F(LeaderEpochsTest, ANewTopicBeginsInTheSameEpoch) {
  CreateTopic("t");
  Restart();
  CreateTopic("later");
  EXPECT_EQ(EpochInMetadata("later"), EpochInMetadata("t"));
}

// A group that has read everything comes back after retention has taken all of it.
TEST_F(LeaderEpochsTest, AnEpochThatIsForgottenEndsAtTheLogStart) {
  CreateTopic("t");
  Append("t", {"a", "b"});
  Restart();
  Append("t", {"c"});
  const PartitionPtr partition = broker_.broker().partitions().Find("t", PartitionId(0));
  ASSERT_TRUE(engine::testing::AdvanceLogStartAndWait(*partition->log, Offset(2)).has_value());
  EXPECT_EQ(EndOf(0), End(0, 2));
}

}  // namespace
}  // namespace gneiss::server::testing
