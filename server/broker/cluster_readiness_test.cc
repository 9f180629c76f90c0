// SPDX-License-Identifier: Apache-2.0
#include "server/broker/cluster_readiness.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "server/metadata/lost_replicas.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

constexpr BrokerId kSelf{1};

class ClusterReadinessTest : public ::testing::Test {
 protected:
  ClusterReadinessTest() {
    metadata_.AddBroker(1, 1);
    metadata_.AddBroker(2, 2);
  }
  // All partitions are led by broker 1, and have a replica on brokers 2 and 3.
  void AddTopic(const std::string& name, int partitions, const std::vector<std::int32_t>& isr) {
    protocol::TopicRecord topic;
    topic.name = name;
    topic.topic_id = Uuid::Random();
    std::vector<MetadataRecord> records{topic};
    for (int i = 0; i < partitions; ++i) {
      protocol::PartitionRecord partition;
      partition.topic_id = topic.topic_id;
      partition.partition_id = i;
      partition.replicas = {1, 2, 3};
      partition.isr = isr;
      partition.leader = 1;
      records.emplace_back(partition);
    }
    metadata_.Apply(records);
  }
  void AddLostReplica(std::int32_t leader, std::int32_t lost) {
    protocol::TopicRecord topic;
    topic.name = "a";
    topic.topic_id = Uuid::Random();
    protocol::PartitionRecord partition;
    partition.topic_id = topic.topic_id;
    partition.partition_id = 0;
    partition.replicas = {leader, lost};
    partition.isr = {leader};
    partition.leader = leader;
    partition.directories = {Uuid::Random(), kLostDirectory};
    metadata_.Apply({topic, partition});
  }
  // Of each topic the first partition alone is fetched.
  Readiness Look(const Standing& standing = {.is_serving = true, .is_heard = true}) {
    return AmongOthers({.ready = true, .text = "ready\n"}, *metadata_.image(), kSelf, standing,
                       [](BrokerId, const Uuid&, PartitionId id) { return id == PartitionId(0); });
  }

  testing::FakeMetadata metadata_;
};

TEST_F(ClusterReadinessTest, WhileAllIsInSyncThereIsNothingToSay) {
  AddTopic("a", 2, {1, 2, 3});
  EXPECT_TRUE(Look().ready);
  EXPECT_EQ(Look().text, "ready\n");
}

TEST_F(ClusterReadinessTest, WhoIsOutOfSyncIsNamedWithTheReason) {
  AddTopic("a", 2, {1, 3});
  AddTopic("b", 7, {1, 2});
  EXPECT_TRUE(Look().ready);
  EXPECT_EQ(Look().text,
            "ready\n"
            "broker 2 does not fetch, see its log and its /readyz: not in the ISR of 1 partition "
            "led here: a-1\n"
            "broker 2 is catching up: not in the ISR of 1 partition led here: a-0\n"
            "broker 3 is not registered: not in the ISR of 7 partitions led here: b-0, b-1, b-2, "
            "b-3, b-4, ...\n");
}

TEST_F(ClusterReadinessTest, WhatAFailedStoreHasLeftToOthersIsCounted) {
  AddLostReplica(2, 1);
  EXPECT_TRUE(Look().ready);
  EXPECT_EQ(Look().text,
            "ready\n"
            "1 partition is failed over to other brokers: its store is not writable\n");
}

TEST_F(ClusterReadinessTest, TheFailedStoreOfAFollowerIsNamed) {
  AddLostReplica(1, 2);
  EXPECT_EQ(
      Look().text,
      "ready\n"
      "broker 2 has a store that is not writable: not in the ISR of 1 partition led here: a-0\n");
}

TEST_F(ClusterReadinessTest, WhomTheControllersDoNotLetServeIsNotReady) {
  const Readiness readiness = Look({.is_serving = false, .is_heard = true});
  EXPECT_FALSE(readiness.ready);
  EXPECT_EQ(readiness.text, "not ready\nthe broker is fenced: see the log\n");
}

TEST_F(ClusterReadinessTest, WithoutControllersItServesOn) {
  const Readiness readiness = Look({.is_serving = true, .is_heard = false});
  EXPECT_TRUE(readiness.ready);
  EXPECT_EQ(
      readiness.text,
      "ready\nno controller is reachable: metadata changes and leader elections are unavailable\n");
}

TEST_F(ClusterReadinessTest, ControllersThatKnowNothingOfTheDataAreNamed) {
  const Readiness readiness = Look({.is_serving = true, .is_heard = true, .lacks_most = true});
  EXPECT_TRUE(readiness.ready);
  EXPECT_EQ(
      readiness.text,
      "ready\nmost partitions on disk are not in the cluster metadata: they are kept, offline\n");
}

class CatchUpReadinessTest : public ClusterReadinessTest {
 protected:
  using enum ReplicaCatchUp::State;

  CatchUpReadinessTest() { AddTopic("a", 2, {1}); }
  // Of a-0. Nobody fetches a-1, which this broker leads.
  Readiness Await(std::int32_t leader, ReplicaCatchUp::State state, int minutes = 0) {
    change_.topic_id = metadata_.image()->FindTopic("a")->id;
    change_.partition_id = 0;
    change_.leader = leader;
    metadata_.Apply({change_});
    return AwaitCatchUp({.ready = true, .text = "ready\n"}, *metadata_.image(), kSelf,
                        {{{change_.topic_id, PartitionId(0)}, state}},
                        std::chrono::minutes(minutes),
                        [](BrokerId, const Uuid&, PartitionId) { return false; });
  }

  protocol::PartitionChangeRecord change_;
};

TEST_F(CatchUpReadinessTest, ItWaitsForItsReplicasButNotForAReassignment) {
  EXPECT_EQ(Await(2, kBehind).text, "not ready\nthis broker is catching up on 1 partition: a-0\n");
  change_.adding_replicas = std::vector{1};
  EXPECT_TRUE(Await(2, kBehind).ready);
}

TEST_F(CatchUpReadinessTest, ABlankReplicaWithoutALeaderDoesNotWaitForBrokersToStart) {
  EXPECT_TRUE(Await(-1, kBlank).ready);
  metadata_.AddBroker(3, 3);
  EXPECT_FALSE(Await(-1, kBlank).ready);
  EXPECT_TRUE(Await(-1, kBehind).ready);
}

TEST_F(CatchUpReadinessTest, ALeaderThatIsNotReachedGivesUpWaitingUnlessItIsBlank) {
  EXPECT_TRUE(Await(2, kBehind, 3).ready);
  EXPECT_FALSE(Await(2, kBlank, 3).ready);
}

}  // namespace
}  // namespace gneiss::server
