// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_plans.h"

#include <numeric>
#include <random>

#include <gtest/gtest.h>

namespace gneiss::tools {
namespace {

constexpr std::int64_t kGiB = 1 << 30;

class ReplicaPlansTest : public testing::Test {
 protected:
  struct Load {
    std::int64_t bytes = 0;
    std::int64_t replicas = 0;
    std::int64_t leaders = 0;
  };

  int Between(int low, int high) { return std::uniform_int_distribution(low, high)(random_); }

  // Ids count from 0.
  void AddBrokers(int count, int racks = 1) {
    while (count-- > 0) {
      const auto id = static_cast<int>(state_.brokers.size());
      state_.brokers[id] = {Liveness::kUp, std::to_string(id % racks)};
    }
  }
  PartitionState& Add(const TopicPartition& name, const Replicas& on, std::int64_t bytes = 0) {
    return state_.partitions[name] = {.leader = on[0], .replicas = on, .isr = on, .bytes = bytes};
  }
  // Round robin over the present brokers, with sizes that differ by up to a fifth.
  void AddTopic(const std::string& topic, int partitions, int factor, std::int64_t bytes) {
    for (int index = 0; index < partitions; ++index) {
      Replicas on;
      for (std::size_t at = state_.partitions.size(); std::ssize(on) < factor; ++at)
        on.push_back(static_cast<int>(at % state_.brokers.size()));
      Add({topic, index}, on, bytes * Between(90, 110) / 100);
    }
  }
  void Reset(unsigned seed) {
    random_.seed(seed);
    state_ = {};
  }
  // Uneven racks, skewed sizes, and replicas anywhere.
  void MakeRandom(unsigned seed) {
    Reset(seed);
    const int racks = Between(1, 4);
    AddBrokers(Between(5, 9), racks);
    Replicas all(state_.brokers.size());
    std::iota(all.begin(), all.end(), 0);
    for (int topic = Between(1, 8); topic > 0; --topic) {
      const int factor = Between(1, 3);
      for (int index = Between(0, 20); index >= 0; --index) {
        std::ranges::shuffle(all, random_);
        Add({std::to_string(topic), index}, {all.begin(), all.begin() + factor},
            std::int64_t{1} << Between(10, 36));
      }
    }
  }

  // Returns what was copied.
  Load Apply(const ReplicaPlan& plan) {
    EXPECT_EQ(FindingsText(plan.refusals) + FindingsText(plan.skipped), "");
    Load copied;
    for (const auto& [name, move] : plan.moves) {
      EXPECT_EQ(move.from, state_.partitions.at(name).replicas);
      EXPECT_EQ(NodeSet(move.to.begin(), move.to.end()).size(), move.to.size());
      Add(name, move.to, move.bytes);
      copied.replicas += move.copies();
      copied.bytes += move.copies() * move.bytes;
    }
    return copied;
  }
  Load On(const NodeSet& brokers, const std::string& topic = "") const {
    Load load;
    for (const auto& [name, partition] : state_.partitions) {
      for (const std::int32_t id : partition.replicas) {
        if (!brokers.contains(id) || !name.topic.starts_with(topic)) continue;
        load.bytes += partition.bytes.value_or(0);
        ++load.replicas;
        if (id == partition.leader) ++load.leaders;
      }
    }
    return load;
  }
  // Between the brokers with the most and the least.
  std::int64_t Gap(std::int64_t Load::* what, const std::string& topic = "") const {
    std::set<std::int64_t> values;
    for (const auto& [id, broker] : state_.brokers) values.insert(On({id}, topic).*what);
    return *values.rbegin() - *values.begin();
  }
  void ExpectRacksAreSpread() const {
    std::set<std::string> all;
    for (const auto& [id, broker] : state_.brokers) all.insert(broker.rack);
    for (const auto& [name, partition] : state_.partitions) {
      std::set<std::string> racks;
      for (const std::int32_t id : partition.replicas) racks.insert(state_.brokers.at(id).rack);
      ASSERT_EQ(racks.size(), std::min(all.size(), partition.replicas.size())) << name.ToString();
    }
  }
  static NodeSet OnlyTarget(const ReplicaPlan& plan) {
    if (plan.moves.size() != 1) return {};
    const Replicas& to = plan.moves.begin()->second.to;
    return {to.begin(), to.end()};
  }

  std::mt19937 random_;
  ClusterState state_;
};

TEST_F(ReplicaPlansTest, NewBrokersGetAShareOfEachTopicAndItsLeaders) {
  for (const std::int64_t bytes : {std::int64_t{1000}, kGiB}) {
    Reset(1);
    AddBrokers(3);
    AddTopic("__consumer_offsets", 50, 3, 100);
    AddTopic("orders", 6, 3, bytes);
    AddBrokers(2);
    const Load copied = Apply(PlanBalance(state_));
    EXPECT_EQ(copied.replicas, On({3, 4}).replicas);
    for (const char* const topic : {"", "orders"}) {
      EXPECT_LE(Gap(&Load::replicas, topic), 1) << topic;
      EXPECT_LE(Gap(&Load::leaders, topic), 1) << topic;
    }
  }
}

TEST_F(ReplicaPlansTest, GrowthEvensOutTheLoadAndCopiesLittleElse) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE(seed);
    Reset(seed);
    const int racks = seed % 2 == 0 ? 1 : 3;
    AddBrokers(6, racks);
    for (int topic = 0; topic < 20; ++topic) {
      const int partitions = Between(1, 24);
      AddTopic(std::to_string(topic), partitions, 3, kGiB >> Between(0, 8));
    }
    AddBrokers(3, racks);
    const Load copied = Apply(PlanBalance(state_));
    const Load added = On({6, 7, 8});
    EXPECT_LE(copied.bytes, added.bytes * 11 / 10);
    EXPECT_LE(copied.replicas, added.replicas * 11 / 10);
    EXPECT_LE(Gap(&Load::bytes), On({0}).bytes / 6);
    EXPECT_LE(Gap(&Load::replicas), 2);
    EXPECT_LE(Gap(&Load::leaders), 2);
    ExpectRacksAreSpread();
  }
}

TEST_F(ReplicaPlansTest, AnyClusterIsBalancedOnceAndDrainedWithTheFewestCopies) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    MakeRandom(seed);
    const ClusterState before = state_;
    Apply(PlanBalance(state_));
    ExpectRacksAreSpread();
    EXPECT_TRUE(PlanBalance(state_).moves.empty());

    const NodeSet leaving{Between(0, 4), Between(0, 4)};
    const std::int64_t replicas = On(leaving).replicas;
    EXPECT_EQ(Apply(PlanDrain(state_, leaving)).replicas, replicas);
    ASSERT_EQ(On(leaving).replicas, 0);
    EXPECT_TRUE(PlanDrain(state_, leaving).moves.empty());
    for (const std::int32_t id : leaving) state_.brokers.erase(id);
    ExpectRacksAreSpread();
    for (const auto& [name, partition] : state_.partitions)
      EXPECT_EQ(partition.replicas.size(), before.partitions.at(name).replicas.size());
  }
}

TEST_F(ReplicaPlansTest, ANewFactorKeepsRacksAndCopiesOnlyWhatIsAdded) {
  for (unsigned seed = 0; seed < 30; ++seed) {
    SCOPED_TRACE(seed);
    MakeRandom(seed);
    EXPECT_EQ(Apply(PlanReplicationFactor(state_, {}, 1)).replicas, 0);
    EXPECT_EQ(Apply(PlanReplicationFactor(state_, {}, 4)).replicas,
              3 * std::ssize(state_.partitions));
    ExpectRacksAreSpread();
    EXPECT_EQ(Apply(PlanReplicationFactor(state_, {}, 2)).replicas, 0);
    ExpectRacksAreSpread();
    EXPECT_TRUE(PlanReplicationFactor(state_, {}, 2).moves.empty());
  }
}

TEST_F(ReplicaPlansTest, FiftyThousandPartitions) {
  AddBrokers(9, 3);
  for (int topic = 0; topic < 2000; ++topic)
    AddTopic(std::to_string(topic), 25, 3, kGiB >> Between(0, 12));
  AddBrokers(3, 3);
  EXPECT_LE(Apply(PlanBalance(state_)).replicas, 150'000 / 4 * 11 / 10);
  EXPECT_LE(Gap(&Load::bytes), On({0}).bytes / 8);
  Apply(PlanDrain(state_, {0, 1, 2}));
  EXPECT_EQ(On({0, 1, 2}).replicas, 0);
}

TEST_F(ReplicaPlansTest, BytesComeBeforeCounts) {
  AddBrokers(2);
  for (int index = 0; index < 4; ++index) Add({"t", index}, {index / 2}, index < 2 ? kGiB : 0);
  Apply(PlanBalance(state_));
  EXPECT_EQ(Gap(&Load::bytes) + Gap(&Load::replicas), 0);
}

TEST_F(ReplicaPlansTest, OnlyABrokerThatIsUpUncordonedAndHasSpaceGetsReplicas) {
  AddBrokers(5);
  Add({"t", 0}, {0}, kGiB);
  state_.brokers[1].liveness = Liveness::kFenced;
  state_.brokers[2].is_cordoned = true;
  state_.brokers[3].free_bytes = kGiB;
  state_.brokers[4].free_bytes = 2 * kGiB;
  EXPECT_EQ(OnlyTarget(PlanDrain(state_, {0})), NodeSet{4});
  Add({"t", 1}, {0}, kGiB);
  const ReplicaPlan plan = PlanDrain(state_, {0});
  EXPECT_FALSE(plan.refusals.empty());
  EXPECT_TRUE(plan.moves.empty());
}

TEST_F(ReplicaPlansTest, NoPlanKeepsAFaultyReplicaAndDropsAnother) {
  AddBrokers(4);
  for (const auto fault :
       {&PartitionState::damaged, &PartitionState::offline, &PartitionState::differing}) {
    Add({"t", 0}, {0, 1, 2}).*fault = {0};
    EXPECT_EQ(OnlyTarget(PlanReplicationFactor(state_, {}, 2)), (NodeSet{1, 2}));
    Add({"t", 0}, {0, 1, 2}).*fault = {1};
    EXPECT_EQ(OnlyTarget(PlanDrain(state_, {1})), (NodeSet{0, 2, 3}));
    EXPECT_TRUE(PlanDrain(state_, {2}).moves.empty());
    EXPECT_FALSE(PlanDrain(state_, {2}).skipped.empty());
  }
}

TEST_F(ReplicaPlansTest, NothingIsCopiedFromAWrongLeaderOrADamagedOnlyReplica) {
  AddBrokers(3);
  Add({"t", 0}, {0}).damaged = {0};
  Add({"t", 1}, {0, 1}).differing = {0};
  Add({"t", 2}, {0, 1}).damaged = {0};
  const ReplicaPlan plan = PlanReplicationFactor(state_, {}, 3);
  EXPECT_EQ(plan.moves.size(), 1U);
  EXPECT_NE(plan.moves.at({"t", 2}).to.front(), 0);
  EXPECT_EQ(plan.skipped.size(), 2U);
}

TEST_F(ReplicaPlansTest, ARefetchNeedsAVerifiedSource) {
  using enum ReplicaFinding::Kind;
  AddBrokers(3);
  Add({"t", 0}, {0, 1, 2});
  const auto plan = [&](const ReplicaFindings& found) {
    return PlanRefetch(state_, {"t", 0}, 0, found).to;
  };
  EXPECT_EQ(plan({{0, {kWrong, ""}}, {1, {kWrong, ""}}}), (Replicas{2, 1}));
  EXPECT_THROW(plan({{1, {kWrong, ""}}}), Failure);
  EXPECT_THROW(plan({{1, {kRefused, ""}}, {2, {kUnavailable, ""}}}), Failure);
  Add({"t", 0}, {0, 1});
  EXPECT_EQ(plan({{0, {kDisputed, ""}}, {1, {kDisputed, ""}}}), Replicas{1});
  Add({"t", 0}, {0});
  EXPECT_THROW(plan({}), Failure);
}

TEST_F(ReplicaPlansTest, AFullBrokerThatHasLeftItsIsrsIsRelievedFirst) {
  AddBrokers(2);
  AddTopic("a", 8, 2, kGiB);
  AddBrokers(3);
  state_.brokers[2].free_bytes = 0;
  state_.brokers[2].excess_bytes = kGiB;
  PartitionState& partition = Add({"z", 0}, {0, 1, 2}, kGiB);
  partition.isr = {0, 1};
  partition.full = {2};
  const ReplicaPlan plan = PlanBalance(state_);
  const auto batches = SplitIntoBatches(plan.moves, 100);
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_EQ(batches.front().begin()->first.topic, "z");
  Apply(plan);
  EXPECT_EQ(On({2}).replicas, 0);
}

TEST_F(ReplicaPlansTest, ThreeFullBrokersShareOneNewOne) {
  AddBrokers(4);
  for (int index = 0; index < 6; ++index) Add({"t", index}, {0, 1, 2}, kGiB).full = {0, 1, 2};
  for (const int id : {0, 1, 2}) {
    state_.brokers[id].free_bytes = 0;
    state_.brokers[id].excess_bytes = 2 * kGiB;
  }
  ClusterState fuller = state_;
  fuller.brokers[1].excess_bytes = 5 * kGiB;
  EXPECT_EQ(FindingsText(PlanBalance(fuller).skipped),
            "Skipped brokers that are down or full: 1\n");
  Apply(PlanBalance(state_));
  for (const int id : {0, 1, 2}) EXPECT_EQ(On({id}).replicas, 4);
}

TEST_F(ReplicaPlansTest, ADeadBrokerIsReplacedExceptWhereTheStateIsUnknown) {
  AddBrokers(3);
  state_.brokers[0].liveness = Liveness::kUnregistered;
  Add({"t", 0}, {1, 0}).isr = {1};
  Add({"t", 1}, {0, 1}).leader = -1;
  Add({"t", 2}, {1, 0}).bytes.reset();
  const ReplicaPlan plan = PlanDrain(state_, {0});
  EXPECT_EQ(OnlyTarget(plan), (NodeSet{1, 2}));
  EXPECT_EQ(FindingsText(plan.skipped),
            "Skipped, because of unknown size: t-2\nSkipped, because offline: t-1\n");
  EXPECT_FALSE(PlanBalance(state_).refusals.empty());
}

TEST_F(ReplicaPlansTest, NoTargetIncludesACordonedBroker) {
  AddBrokers(4);
  state_.brokers[1].is_cordoned = true;
  Add({"t", 0}, {0, 1}).leader = 1;
  EXPECT_EQ(OnlyTarget(PlanDrain(state_, {0})), (NodeSet{2, 3}));
  EXPECT_TRUE(PlanBalance(state_).moves.empty());
}

TEST_F(ReplicaPlansTest, ALowerFactorKeepsTheIsrAndMinInsyncReplicas) {
  AddBrokers(3);
  PartitionState& partition = Add({"t", 0}, {0, 1, 2});
  partition.isr = {0, 1};
  partition.min_isr = 2;
  Add({"other", 0}, {0, 1, 2});
  EXPECT_EQ(OnlyTarget(PlanReplicationFactor(state_, {"t"}, 2)), (NodeSet{0, 1}));
  EXPECT_FALSE(PlanReplicationFactor(state_, {"t"}, 1).refusals.empty());
  EXPECT_FALSE(PlanReplicationFactor(state_, {"t"}, 4).refusals.empty());
  EXPECT_FALSE(PlanReplicationFactor(state_, {"absent"}, 2).refusals.empty());
}

TEST_F(ReplicaPlansTest, TheLastBrokerIsNotDrained) {
  AddBrokers(1);
  EXPECT_FALSE(PlanDrain(state_, {0}).refusals.empty());
  EXPECT_TRUE(PlanBalance(state_).moves.empty());
}

}  // namespace
}  // namespace gneiss::tools
