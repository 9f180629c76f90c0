// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/led_partitions.h"

#include <cstdint>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

using testing::MemoryPartitionLog;

// One partition, whose records are acknowledged when its replicas have them.
class LedPartitionsTest : public ::testing::Test {
 protected:
  static constexpr BrokerId kSelf{1};
  static constexpr BrokerId kB{2};
  static constexpr BrokerId kC{3};

  using Brokers = std::vector<BrokerId>;

  std::shared_ptr<ReplicaSet> Lead(Brokers replicas, Brokers isr, std::int32_t partition_epoch = 1,
                                   LeaderEpoch epoch = LeaderEpoch(1)) {
    const auto replication =
        replicas.size() > 1 ? engine::Replication::kReplicated : engine::Replication::kNone;
    EXPECT_TRUE(log_->BecomeLeader(epoch, replication).has_value());
    PartitionImage image;
    image.replicas = std::move(replicas);
    image.isr = std::move(isr);
    image.leader = kSelf;
    image.leader_epoch = epoch;
    image.partition_epoch = partition_epoch;
    return led_.BecomeLeader(partition_, image);
  }
  static ErrorCode Fetch(ReplicaSet& set, BrokerId id, std::int64_t end) {
    const ReplicaSet::Fetcher who{
        .id = id, .broker_epoch = 1, .registered_epoch = 1, .may_join = true};
    return set.OnFetch(who, {.end = Offset(end)}, Clock::System().Now());
  }
  Offset watermark() const { return log_->offsets().high_watermark; }

  const TopicPartition tp_{"t", PartitionId(0)};
  const std::shared_ptr<MemoryPartitionLog> log_ = std::make_shared<MemoryPartitionLog>(tp_);
  const Partition partition_{.tp = tp_,
                             .topic_id = {},
                             .leader_epoch = LeaderEpoch(1),
                             .log = log_,
                             .config = std::make_shared<const TopicConfig>()};
  std::vector<std::shared_ptr<ReplicaSet>> proposing_;
  LedPartitions led_{{.terms = {.self = kSelf},
                      .propose = [this](auto set) { proposing_.push_back(std::move(set)); }}};
};

TEST_F(LedPartitionsTest, APartitionWithoutOtherReplicasHasNoSet) {
  EXPECT_EQ(Lead({kSelf}, {kSelf}), nullptr);
  log_->Put();
  EXPECT_EQ(watermark(), Offset(1));
  EXPECT_EQ(led_.figures().partitions, 0U);
}

TEST_F(LedPartitionsTest, TheWatermarkFollowsTheReplicas) {
  const auto set = Lead({kSelf, kB, kC}, {kSelf, kB, kC});
  log_->Put(3);
  EXPECT_EQ(watermark(), Offset(0));
  Fetch(*set, kB, 3);
  EXPECT_EQ(watermark(), Offset(0));
  Fetch(*set, kC, 2);
  EXPECT_EQ(watermark(), Offset(2));
}

TEST_F(LedPartitionsTest, WhoJoinsHoldsTheWatermarkFromThenOn) {
  const auto set = Lead({kSelf, kB}, {kSelf});
  log_->Put(3);
  EXPECT_EQ(watermark(), Offset(3));
  Fetch(*set, kB, 2);
  EXPECT_TRUE(proposing_.empty()) << "it is behind what others have seen";
  Fetch(*set, kB, 3);
  EXPECT_EQ(proposing_.size(), 1U);
  log_->Put(3);
  EXPECT_EQ(watermark(), Offset(3));
  Fetch(*set, kB, 6);
  EXPECT_EQ(watermark(), Offset(6));
  EXPECT_EQ(proposing_.size(), 1U) << "somebody knows of it";
}

TEST_F(LedPartitionsTest, ANewEpochKnowsNothingOfTheProgressInTheLast) {
  const auto last = Lead({kSelf, kB}, {kSelf, kB});
  log_->Put();
  Fetch(*last, kB, 1);
  const auto set = Lead({kSelf, kB}, {kSelf, kB}, 2, LeaderEpoch(2));
  EXPECT_NE(set, last);
  log_->Put();
  EXPECT_EQ(Fetch(*last, kB, 2), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(watermark(), Offset(1));
  Fetch(*set, kB, 2);
  EXPECT_EQ(watermark(), Offset(2));
}

TEST_F(LedPartitionsTest, ReplicasComeAndGoWithinAnEpoch) {
  EXPECT_EQ(Lead({kSelf}, {kSelf}), nullptr);
  const auto set = Lead({kSelf, kB}, {kSelf}, 2);
  ASSERT_NE(set, nullptr);
  log_->Put();
  EXPECT_EQ(watermark(), Offset(1));
  EXPECT_EQ(Lead({kSelf, kB}, {kSelf, kB}, 3), set);
  log_->Put();
  EXPECT_EQ(watermark(), Offset(1));
  EXPECT_EQ(Lead({kSelf}, {kSelf}, 4), nullptr);
  EXPECT_EQ(watermark(), Offset(2));
  log_->Put();
  EXPECT_EQ(watermark(), Offset(3));
}

TEST_F(LedPartitionsTest, AfterTheStopNothingIsLed) {
  const auto set = Lead({kSelf, kB}, {kSelf, kB});
  log_->Put();
  led_.Stop();
  EXPECT_EQ(Fetch(*set, kB, 1), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(watermark(), Offset(0));
  bool follows = false;
  log_->AppendFetched(LeaderEpoch(1), {},
                      [&follows](const Status& taken) { follows = taken.has_value(); });
  EXPECT_TRUE(follows);
}

TEST_F(LedPartitionsTest, TheFiguresTellWhatIsMissing) {
  const auto set = Lead({kSelf, kB, kC}, {kSelf, kB});
  EXPECT_EQ(led_.figures().partitions, 1U);
  EXPECT_EQ(led_.figures().under_replicated, 1U);
  EXPECT_EQ(led_.figures().under_min_isr, 0U);
  led_.Forget(tp_, {});
  EXPECT_EQ(led_.figures().partitions, 0U);
  EXPECT_EQ(Fetch(*set, kB, 0), ErrorCode::kFencedLeaderEpoch);
}

}  // namespace
}  // namespace gneiss::server
