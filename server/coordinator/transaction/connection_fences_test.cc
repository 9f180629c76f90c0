// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/connection_fences.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using enum ConnectionFences::Kind;

class ConnectionFencesTest : public ::testing::Test {
 protected:
  std::uint64_t Connect() { return ++newest_; }
  bool Admits(ConnectionFences::Kind kind, std::uint64_t connection, const char* id = "t") {
    return fences_.Admit({kind, id, producer_, coordinator_epoch_, connection, newest_}, now_);
  }

  ConnectionFences fences_;
  ProducerIdentity producer_{ProducerId(7), 1};
  LeaderEpoch coordinator_epoch_{0};
  std::uint64_t newest_ = 0;
  TimePoint now_;
};

TEST_F(ConnectionFencesTest, ARetryFencesTheConnectionOfTheOriginal) {
  for (const auto kind : {kEnd, kOffsets}) {
    const auto first = Connect(), second = Connect();
    EXPECT_TRUE(Admits(kind, second));
    EXPECT_FALSE(Admits(kind, first));
    EXPECT_TRUE(Admits(kind, second));
    EXPECT_TRUE(Admits(kind, first, "another"));
  }
}

TEST_F(ConnectionFencesTest, APoolMayRetryOnAnOlderConnection) {
  const auto older = Connect(), newer = Connect();
  EXPECT_TRUE(Admits(kAdd, newer));
  EXPECT_TRUE(Admits(kAdd, older));
  EXPECT_TRUE(Admits(kEnd, older));
  EXPECT_TRUE(Admits(kOffsets, newer)) << "clients send those on a connection of their own";
  EXPECT_FALSE(Admits(kAdd, newer));
  EXPECT_TRUE(Admits(kAdd, newer)) << "it has read the response, so it still uses the connection";
  EXPECT_TRUE(Admits(kEnd, newer));
  EXPECT_FALSE(Admits(kEnd, older));
  EXPECT_TRUE(Admits(kEnd, Connect()));
}

TEST_F(ConnectionFencesTest, OnlyANewerProducerEpochLiftsTheFence) {
  const auto first = Connect();
  EXPECT_TRUE(Admits(kEnd, Connect()));
  --producer_.epoch;
  EXPECT_TRUE(Admits(kEnd, first)) << "the coordinator responds that it is fenced";
  ++producer_.epoch;
  EXPECT_FALSE(Admits(kEnd, first));
  ++producer_.epoch;
  EXPECT_TRUE(Admits(kEnd, first));
}

// The retry has gone to another broker.
TEST_F(ConnectionFencesTest, ACoordinatorThatReturnsFencesAllOpenConnections) {
  const auto first = Connect();
  EXPECT_TRUE(Admits(kEnd, first));
  coordinator_epoch_ = LeaderEpoch(1);  // as when a follower is removed
  EXPECT_TRUE(Admits(kEnd, first));
  coordinator_epoch_ = LeaderEpoch(3);
  EXPECT_FALSE(Admits(kEnd, first));
  EXPECT_TRUE(Admits(kEnd, Connect()));
}

TEST_F(ConnectionFencesTest, AFenceIsForgottenOnlyAfterALongPause) {
  const auto first = Connect(), second = Connect();
  EXPECT_TRUE(Admits(kEnd, Connect()));
  now_ += std::chrono::minutes(31);
  EXPECT_FALSE(Admits(kEnd, second));
  for (int i = 0; i < 2; ++i) {
    now_ += std::chrono::minutes(31);
    EXPECT_TRUE(Admits(kEnd, first, "another"));
  }
  EXPECT_TRUE(Admits(kEnd, first));
}

}  // namespace
}  // namespace gneiss::server
