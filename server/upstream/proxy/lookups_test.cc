// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <latch>
#include "server/testing/gate.h"
#include "server/upstream/client/problem_log.h"
#include "server/upstream/proxy/lookup_workers.h"
#include "server/upstream/proxy/upstream_positions.h"

namespace gneiss::server {

namespace {

using protocol::ErrorCode;

TEST(UpstreamPositionsTest, OnlyCommittedAndUnstableOffsetsArePositions) {
  client::OffsetFetch::Reply reply;
  const auto add = [&reply](const std::string& topic, ErrorCode error, std::int64_t offset) {
    reply.partitions.push_back(
        {{topic, PartitionId(0)}, ToWire(error), Offset(offset), kNoLeaderEpoch, ""});
  };
  add("committed", ErrorCode::kNone, 5);
  add("none", ErrorCode::kNone, -1);
  add("denied", ErrorCode::kTopicAuthorizationFailed, 0);
  add("unstable", ErrorCode::kUnstableOffsetCommit, -1);
  ProblemLog problems;
  const auto positions = ReadUpstreamPositions("g", reply, problems).partitions;
  EXPECT_EQ(positions.size(), 2U);
  EXPECT_EQ(positions.at({"committed", PartitionId(0)}).offset, Offset(5));
  EXPECT_TRUE(positions.at({"unstable", PartitionId(0)}).is_unstable);
}

TEST(UpstreamPositionsTest, ClientsWaitForAFailoverButNotForAnOutage) {
  ProblemLog problems;
  const auto must_retry = [&problems](ErrorCode error) {
    return ReadUpstreamPositions("g", {ToWire(error)}, problems).must_retry;
  };
  EXPECT_TRUE(must_retry(ErrorCode::kCoordinatorLoadInProgress));
  EXPECT_TRUE(must_retry(ErrorCode::kNotCoordinator));
  EXPECT_FALSE(must_retry(ErrorCode::kNetworkException));
  EXPECT_EQ(problems.reports(), 0U);
  EXPECT_FALSE(must_retry(ErrorCode::kGroupAuthorizationFailed));
  EXPECT_EQ(problems.reports(), 1U);
}

TEST(LookupWorkersTest, ASlowBrokerDelaysNoOtherAndAStopReleasesAllLookups) {
  std::latch running(4);
  const testing::Gate released;
  const auto held = std::make_shared<int>();
  LookupWorkers workers;
  for (const int broker : {1, 1, 1, 2}) {
    workers.Post(BrokerId(broker), [&] {
      running.count_down();
      released.Await();
    });
  }
  running.wait();
  workers.Post(BrokerId(1), [held] {});
  EXPECT_EQ(held.use_count(), 2);
  released.Open();
  workers.Stop();
  workers.Post(BrokerId(3), [held] { ADD_FAILURE(); });
  EXPECT_EQ(held.use_count(), 1);
}

}  // namespace

}  // namespace gneiss::server
