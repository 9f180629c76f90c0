// SPDX-License-Identifier: Apache-2.0
#include <future>
#include <string>
#include <vector>

#include "engine/api/log_gaps.h"
#include "engine/testing/keyed_fixture.h"
#include "server/base/error_mapping.h"
#include "server/delay/delay_partition.h"
#include "server/replica/replication/replica_set.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

class DelayPartitionTest : public engine::testing::KeyedFixture {
 protected:
  using Texts = std::vector<std::string>;

  DelayPartitionTest() : KeyedFixture(engine::KeyUse::kTimers) {
    metadata_.AddTopic("jobs", {1});
    TopicConfig config;
    config.events.delay_target = "jobs";
    partition_.config = std::make_shared<const TopicConfig>(config);
  }

  // Refuses a batch with the value "bad".
  Result<client::Produce::Reply> Produce(BrokerId /*leader*/, const client::Produce& call) {
    EXPECT_EQ(call.acks, -1);
    client::Produce::Reply reply;
    auto& result = reply.partitions.emplace_back();
    const SharedBytes& bytes = call.partitions.at(0).batch;
    result.error_code = ToWire(bytes.text().contains("bad") ? ErrorCode::kInvalidRecord : error_);
    if (result.error_code != 0) return reply;
    auto iterator =
        records::RecordIterator::Open(records::RecordBatchView::Parse(bytes.view()).value())
            .value();
    while (const auto record = iterator.Next().value()) {
      received_.emplace_back(record->key.value());
      for (const records::HeaderView& header : record->headers)
        headers_.emplace_back(header.value.value());
    }
    return reply;
  }
  // Until all that it has appended is written, and committed if there is no follower.
  void Round(TimestampMs later = 1000) {
    Index();
    clock_.Advance(later);
    if (delay_->TryBegin(partition_)) delay_->Run(partition_, [] {});
    ASSERT_TRUE(engine::AwaitLog([&](auto done) { log_->Sync(std::move(done)); }));
  }
  void AddFollower() {
    PartitionImage image;
    image.leader = BrokerId(1);
    image.replicas = image.isr = {BrokerId(1), BrokerId(2)};
    image.leader_epoch = partition_.leader_epoch = LeaderEpoch(2);
    ASSERT_TRUE(log_->BecomeLeader(image.leader_epoch, engine::Replication::kReplicated));
    partition_.replicas =
        ReplicaSet::Create({tp_, topic_id_, log_, {BrokerId(1)}, {}}, image, 1, clock_.Now());
  }
  void Replicate() { log_->ReplicatedTo(partition_.leader_epoch, log_->offsets().log_end); }

  testing::FakeMetadata metadata_;
  Partition partition_{tp_, topic_id_, LeaderEpoch(1), log_, nullptr};
  ErrorCode error_ = ErrorCode::kNone;
  std::function<gneiss::Status()> on_sync_ = [] { return gneiss::Status(); };
  Texts received_, headers_;
  const TimerTarget target_{{metadata_, clock_, std::bind_front(&DelayPartitionTest::Produce, this),
                             [this](std::span<const TopicPartition>) { return on_sync_(); }}};
  const DelayPartition::Services services_{clock_, *index_, target_};
  const std::shared_ptr<DelayPartition> delay_ = std::make_shared<DelayPartition>(services_);
};

TEST_F(DelayPartitionTest, DeliversOnceAndNeverEarlyAlsoWhenTheClockJumps) {
  constexpr TimestampMs kYear = std::int64_t{365} * 86'400'000;
  Write({{"a", {}, "1", 1000}, {"b", {}, "2", kYear}});
  Round(999);
  EXPECT_EQ(received_, Texts());
  Round(1);
  Round();
  EXPECT_EQ(headers_, (Texts{"kept", "orders-0@0"}));
  Round(kYear);
  EXPECT_EQ(received_, (Texts{"a", "b"}));
  EXPECT_EQ(Contents(), (Texts{"0 a=1", "1 b=2", "2 a=null", "3 b=null"}));
}

TEST_F(DelayPartitionTest, TombstoneWaitsUntilTheTargetHasAcknowledgedAndSynced) {
  Write({{"a"}});
  error_ = ErrorCode::kNotEnoughReplicasAfterAppend;
  Round();
  error_ = ErrorCode::kNone;
  on_sync_ = [] { return gneiss::Status(Fail(Errc::kStorage, "fsync")); };
  Round();
  EXPECT_EQ(Contents(), Texts{"0 a=value"});
  EXPECT_EQ(delay_->OverdueMs(), 2000);
}

TEST_F(DelayPartitionTest, BackoffEndsAsSoonAsTheIndexHasCaughtUp) {
  Write({{"a"}});
  Index();
  const auto too_many = static_cast<std::size_t>(engine::KeyTailLimits().unindexed_offsets + 1);
  Write(std::vector<Record>(too_many / 2 + 1, {"b", {}, std::nullopt}));
  Write(std::vector<Record>(too_many / 2, {"b", {}, std::nullopt}));
  ASSERT_TRUE(delay_->TryBegin(partition_));
  delay_->Run(partition_, [] {});
  EXPECT_EQ(received_, Texts());
  EXPECT_FALSE(delay_->TryBegin(partition_));
  Round(0);
  EXPECT_EQ(received_, Texts{"a"});
}

TEST_F(DelayPartitionTest, TombstoneSparesATimerThatWasSetAgain) {
  Write({{"a"}, {"b"}});
  on_sync_ = [this] {
    Write({{"a", {}, "again", 60'000}});
    return gneiss::Status();
  };
  Round();
  Round();
  EXPECT_EQ(Contents(), (Texts{"0 a=value", "1 b=value", "2 a=again", "3 b=null"}));
  EXPECT_EQ(received_, (Texts{"a", "b"}));
}

TEST_F(DelayPartitionTest, OnlyTheTombstonesAreRetriedWhenTheLogRefusesThem) {
  Write({{"a"}});
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(2)));
  for (int i = 0; i < 3; ++i) Round();
  partition_.leader_epoch = LeaderEpoch(2);
  Round();
  EXPECT_EQ(received_, Texts{"a"});
  EXPECT_EQ(Contents().back(), "1 a=null");
}

TEST_F(DelayPartitionTest, NextRoundWaitsUntilTheTombstonesAreCommitted) {
  Write({{"a"}, {"b", {}, "value", 1500}});
  AddFollower();
  Round();
  Replicate();
  Round();
  Round();
  EXPECT_EQ(received_, Texts{"a"});
  Replicate();
  Round();
  EXPECT_EQ(received_, (Texts{"a", "b"}));
  Replicate();
}

TEST_F(DelayPartitionTest, DeposedLeaderDeliversNothingThatCameDueSince) {
  Write({{"a"}});
  AddFollower();
  for (int i = 0; i < 3; ++i) Round();
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(3)));
  Round();
  EXPECT_EQ(received_, Texts());
  EXPECT_EQ(log_->offsets().log_end, Offset(2));  // one empty batch
  EXPECT_TRUE(engine::HasAllRecords(*log_, Offset(0), Offset(2)).value());
  EXPECT_TRUE(
      engine::AllHeaders(*log_, Offset(0), Offset(2), std::not_fn(engine::IsGapBatch)).value());
}

TEST_F(DelayPartitionTest, RefusedTimerMovesAheadAndLetsTheOthersPass) {
  Write({{"a"}, {"b", {}, "bad"}, {"c"}, {"d"}});
  Round();
  Round(DelayPartition::kRefusedDelayMs - 1);
  EXPECT_EQ(received_, (Texts{"a", "c", "d"}));
  EXPECT_EQ(delay_->refused(), 1U);
  Round(1);
  EXPECT_EQ(delay_->refused(), 2U);
  EXPECT_EQ(Write({{"b", 1, std::nullopt}}), "7");
  Round(DelayPartition::kRefusedDelayMs);
  EXPECT_EQ(delay_->refused(), 2U);
  EXPECT_EQ(index_->CountTimers(*log_).value(), 0);
}

}  // namespace
}  // namespace gneiss::server
