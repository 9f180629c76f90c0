// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/offline_store.h"
#include "server/cluster/raft/testing/raft_fixture.h"
#include "server/net/client/quorum_calls.h"

namespace gneiss::server {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;
using protocol::FetchResponse;
using ::testing::ElementsAre;

// The log begins with a snapshot at offset 100 in epoch 7; epoch 5 ended at 60. Three control
// records follow.
class MetadataFeedTest : public RaftFixture {
 protected:
  void SetUp() override {
    SnapshotBuilder snapshot(Offset(100), LeaderEpoch(7), 0);
    snapshot.Add("seeded");
    ASSERT_TRUE(SeedQuorumStore(cluster_.store(1), {.node_id = BrokerId(1),
                                                    .cluster_id = "ours",
                                                    .snapshot = snapshot.Finish(),
                                                    .epoch = LeaderEpoch(kEpoch - 1),
                                                    .epoch_ends = {{LeaderEpoch(5), Offset(60)}}}));
    cluster_.options(1).snapshot_interval_bytes = 2000;
    StartAll();
  }

  static protocol::FetchRequest FetchAt(std::int64_t offset, int last_epoch, int epoch = kEpoch) {
    protocol::FetchRequest request = MetadataFetch("ours");
    request.replica_state.replica_id = 9;
    request.max_wait_ms = 500;
    auto& partition = request.topics[0].partitions[0];
    partition.current_leader_epoch = epoch;
    partition.fetch_offset = offset;
    partition.last_fetched_epoch = last_epoch;
    return request;
  }
  static FetchResponse::PartitionData LogOf(const FetchResponse& response) {
    return response.responses.at(0).partitions.at(0);
  }
  FetchResponse::PartitionData Fetch(std::int64_t offset, int last_epoch, int epoch = kEpoch) {
    return LogOf(Call<FetchResponse>(1, FetchAt(offset, last_epoch, epoch)));
  }

  static constexpr int kEpoch = 1008;
};

TEST_F(MetadataFeedTest, RedirectsToTheLeaderAndItsEpoch) {
  EXPECT_EQ(Fetch(0, 0, 0).error_code, ToWire(ErrorCode::kFencedLeaderEpoch));
  EXPECT_EQ(Fetch(0, 0, 0).current_leader.leader_epoch, kEpoch);
  EXPECT_EQ(Fetch(0, 0, kEpoch + 1).error_code, ToWire(ErrorCode::kUnknownLeaderEpoch));
  EXPECT_EQ(Fetch(-1, 0).error_code, ToWire(ErrorCode::kInvalidRequest));
  const auto response = Call<FetchResponse>(2, FetchAt(0, 0));
  EXPECT_EQ(LogOf(response).error_code, ToWire(ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(response.node_endpoints.at(0).host, "node-1");
  EXPECT_EQ(Call<FetchResponse>(1, MetadataFetch("other")).error_code,
            ToWire(ErrorCode::kInconsistentClusterId));
  EXPECT_EQ(Call<FetchResponse>(1, protocol::FetchRequest()).error_code,
            ToWire(ErrorCode::kInvalidRequest));
}

TEST_F(MetadataFeedTest, WaitsForCommittedBatches) {
  const auto response = Send<FetchResponse>(1, FetchAt(103, kEpoch));
  cluster_.Run(200ms);
  EXPECT_FALSE(*response);
  Commit("a");
  EXPECT_THAT(RecordValuesIn(LogOf(response->value()).records->Contiguous()), ElementsAre("a"));
  cluster_.Isolate(1);
  ASSERT_TRUE(cluster_.voter(1).Append(std::vector<std::string>{"uncommitted"}));
  const auto log = Fetch(104, kEpoch);
  EXPECT_TRUE(log.records->empty());
  EXPECT_EQ(log.high_watermark, 104);
}

TEST_F(MetadataFeedTest, ABrokerThatHasReadMoreDivergesAndGetsNoSnapshot) {
  for (int i = 0; i < 30; ++i) Commit("a");
  for (const auto& [offset, epoch, end] :
       {std::tuple{101, 7, 100}, {61, 5, 60}, {60, 6, 60}, {90, 8, 100}, {200, kEpoch, 133}}) {
    EXPECT_EQ(Fetch(offset, epoch).diverging_epoch.end_offset, end) << offset;
    EXPECT_EQ(Fetch(offset, epoch).snapshot_id.end_offset, -1) << offset;
  }
  for (const auto& [offset, epoch] : {std::pair{0, 0}, {10, 2}, {60, 5}, {100, 7}}) {
    EXPECT_GT(Fetch(offset, epoch).snapshot_id.end_offset, 103) << offset;
  }
}

TEST_F(MetadataFeedTest, ServesTheSnapshotInChunks) {
  const auto id = Fetch(0, 0).snapshot_id;
  protocol::FetchSnapshotRequest request;
  request.max_bytes = 50;
  request.topics = {{"__cluster_metadata", {{0, kEpoch, {id.end_offset, id.epoch}, 0, Uuid()}}}};
  auto& wanted = request.topics[0].partitions[0];
  const auto next = [&] {
    return Call<protocol::FetchSnapshotResponse>(1, request).topics.at(0).partitions.at(0);
  };
  std::string data;
  for (; next().error_code == 0; wanted.position = std::ssize(data)) {
    data += next().unaligned_records.Contiguous().text();
  }
  EXPECT_EQ(next().error_code, ToWire(ErrorCode::kPositionOutOfRange));
  EXPECT_THAT(RecordValuesIn(SharedBytes::Own(data)), ElementsAre("seeded"));
  ++wanted.snapshot_id.end_offset;
  EXPECT_EQ(next().error_code, ToWire(ErrorCode::kSnapshotNotFound));
}

TEST_F(MetadataFeedTest, ALeaderThatWasPausedServesOnlyAfterANewCommit) {
  cluster_.Pause(1);
  cluster_.Run(700ms);
  cluster_.Resume(1);
  EXPECT_EQ(Fetch(100, 7).error_code, 0);
  cluster_.Pause(1);
  cluster_.Isolate(1);
  cluster_.Run(5s);
  Commit("missed");
  cluster_.Resume(1);
  EXPECT_EQ(Fetch(100, 7).error_code, ToWire(ErrorCode::kNotLeaderOrFollower));
}

TEST_F(MetadataFeedTest, ALeaderThatPausesAtEveryStepStillServes) {
  cluster_.network() = {.delay = 1, .delay_max = 1ms};
  const auto response = Send<FetchResponse>(1, FetchAt(100, 7));
  for (int step = 0; step < 4; ++step) {
    cluster_.Pause(1);
    cluster_.Run(700ms);
    cluster_.Resume(1);
    cluster_.Settle();
  }
  EXPECT_EQ(LogOf(response->value()).error_code, 0);
}

TEST_F(MetadataFeedTest, StopCompletesWaitingAndLaterFetches) {
  const auto response = Send<FetchResponse>(1, FetchAt(103, kEpoch));
  cluster_.voter(1).Stop();
  EXPECT_EQ(LogOf(response->value()).error_code, ToWire(ErrorCode::kNotLeaderOrFollower));
  EXPECT_TRUE(*Send<FetchResponse>(1, FetchAt(103, kEpoch)));
}

TEST_F(MetadataFeedTest, DescribesVotersAndObservers) {
  cluster_.Kill(3);
  Commit("a");
  Fetch(100, 7);
  const protocol::DescribeQuorumRequest request{{{"__cluster_metadata", {{0}}}}};
  const auto response = Call<protocol::DescribeQuorumResponse>(1, request);
  const auto& quorum = response.topics.at(0).partitions.at(0);
  EXPECT_EQ(quorum.high_watermark, 104);
  EXPECT_EQ(quorum.current_voters.at(1).log_end_offset, 104);
  EXPECT_EQ(quorum.current_voters.at(1).replica_directory_id, StatusOf(2).directory_id);
  EXPECT_EQ(quorum.current_voters.at(2).log_end_offset, 103);
  EXPECT_EQ(quorum.observers.at(0).replica_id, 9);
  EXPECT_EQ(response.nodes.size(), 3U);
}

}  // namespace
}  // namespace gneiss::server
