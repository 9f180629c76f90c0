// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/coordinator_log.h"

#include <gtest/gtest.h>

#include "server/testing/fake_partition_log.h"

namespace gneiss::server {
namespace {

constexpr LeaderEpoch kEpoch{1};

class WhenReplicatedTest : public ::testing::Test {
 protected:
  // A log with a record that no other replica has.
  WhenReplicatedTest() {
    EXPECT_TRUE(log_.BecomeLeader(kEpoch, engine::Replication::kReplicated).has_value());
    log_.Put();
  }
  void Wait() {
    WhenReplicated(log_, [this] { ++runs_; });
  }

  testing::FakePartitionLog log_{{"__consumer_offsets", PartitionId(0)}};
  int runs_ = 0;
};

TEST_F(WhenReplicatedTest, TheWorkWaitsForTheOthers) {
  Wait();
  EXPECT_EQ(runs_, 0);
  log_.ReplicatedTo(kEpoch, Offset(1));
  EXPECT_EQ(runs_, 1);
  Wait();
  EXPECT_EQ(runs_, 2) << "at once";
}

// Its coordinator would serve a part of what the last one has acknowledged, until it is closed.
TEST_F(WhenReplicatedTest, TheWorkIsDroppedWhenAnotherBrokerLeads) {
  Wait();
  log_.WakeAll();
  log_.ReplicatedTo(kEpoch, Offset(1));
  EXPECT_EQ(runs_, 0);
}

}  // namespace
}  // namespace gneiss::server
