// SPDX-License-Identifier: Apache-2.0
#include <future>
#include <random>
#include <string>
#include <vector>

#include "engine/api/log_gaps.h"
#include "engine/testing/keyed_fixture.h"
#include "protocol/records/murmur2.h"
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
    UseTarget("jobs");
  }

  Result<client::Produce::Reply> Produce(BrokerId /*leader*/, const client::Produce& call) {
    EXPECT_EQ(call.acks, -1);
    ++requests_;
    client::Produce::Reply reply;
    for (const auto& partition : call.partitions)
      reply.partitions.emplace_back().error_code = ToWire(Append(partition.batch));
    return reply;
  }
  // Refuses a batch with the value "bad".
  ErrorCode Append(const SharedBytes& bytes) {
    const auto is_compressed =
        records::BatchHeader::Parse(bytes.view())->codec() != records::Codec::kNone;
    if (bytes.size() > batch_bytes_max_ || (is_compressed && decompresses_))
      return ErrorCode::kMessageTooLarge;
    if (bytes.text().contains("bad")) return ErrorCode::kInvalidRecord;
    if (error_ != ErrorCode::kNone) return error_;
    const auto batch = records::RecordBatchView::Parse(bytes.view()).value();
    codec_ = batch.header().codec();
    auto iterator = records::RecordIterator::Open(batch).value();
    while (const auto record = iterator.Next().value()) {
      received_.emplace_back(record->key.value());
      for (const records::HeaderView& header : record->headers)
        headers_.emplace_back(header.value.value());
    }
    return ErrorCode::kNone;
  }
  Texts Reasons() const {
    const auto counts = index_->CountTimers(*log_);
    Texts reasons;
    for (const DelayProblem& problem : delay_->Problems(counts ? counts->postponed : 0))
      reasons.emplace_back(ToString(problem.reason));
    return reasons;
  }
  void UseTarget(const std::string& name) {
    TopicConfig config;
    config.events.delay_target = name;
    partition_.config = std::make_shared<const TopicConfig>(config);
  }
  static Texts KeysOf(std::uint32_t partition, std::size_t count) {
    Texts keys;
    for (int i = 0; keys.size() < count; ++i) {
      if (records::Murmur2(std::to_string(i)) % 2 == partition) keys.push_back(std::to_string(i));
    }
    return keys;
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
  std::size_t batch_bytes_max_ = SIZE_MAX;
  int requests_ = 0;
  bool decompresses_ = false;                     // and then finds each such batch too large
  records::Codec codec_ = records::Codec::kNone;  // of the last batch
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
  Round(2 * DelayPartition::kRefusedDelayMs);
  EXPECT_EQ(delay_->refused(), 2U);
  EXPECT_EQ(index_->CountTimers(*log_).value().pending, 0);
  EXPECT_EQ(index_->CountTimers(*log_).value().postponed, 0);
}

TEST_F(DelayPartitionTest, TimersForAnOfflinePartitionHoldNoOthersBackAndKeepTheirOrder) {
  metadata_.AddTopic("half", {1, -1});
  UseTarget("half");
  const Texts stuck = KeysOf(1, 2500), healthy = KeysOf(0, 2);
  std::vector<Record> records;
  for (const std::string& key : stuck) records.push_back({key});
  Write(records);
  Write({{healthy[0]}, {healthy[1], {}, "value", 5000}});
  AddFollower();
  const auto run = [this](int rounds, TimestampMs each) {
    for (int i = 0; i < rounds; ++i) {
      Round(each);
      Replicate();
    }
  };
  run(600, 10);
  EXPECT_EQ(received_, healthy);
  EXPECT_EQ(Reasons(), Texts{"target_unavailable"});
  EXPECT_EQ(delay_->OverdueMs(), 6000);
  metadata_.AddTopic("whole", {1, 1});
  UseTarget("whole");
  received_.clear();
  run(5, 1000);
  EXPECT_EQ(received_, stuck);
  EXPECT_EQ(Reasons(), Texts());
  EXPECT_EQ(delay_->OverdueMs(), 0);
}

TEST_F(DelayPartitionTest, TooLargeTimersCostFewRequestsAndAreRetriedLessOften) {
  batch_bytes_max_ = 1000;
  std::mt19937 random(1);
  std::vector<Record> records;
  for (int i = 0; i < 400; ++i) {
    std::string noise(1500 + random() % 500, ' ');
    for (char& c : noise) c = static_cast<char>(random());
    records.push_back({std::to_string(i), {}, noise});
  }
  records.push_back({"compressible", {}, std::string(50'000, 'x')});
  records.push_back({"small"});
  Write(records);
  Round();
  EXPECT_EQ(received_, (Texts{"compressible", "small"}));
  EXPECT_LT(requests_, 80);
  EXPECT_EQ(Reasons(), Texts{"target_refuses"});
  for (int i = 0; i < 7; ++i) Round(DelayPartition::kRefusedDelayMs);
  EXPECT_EQ(delay_->refused(), 4 * 400U);  // at once, and after 1, 3 and 7 periods
  batch_bytes_max_ = SIZE_MAX;
  Round(8 * DelayPartition::kRefusedDelayMs);
  Round();
  EXPECT_EQ(received_.size(), records.size());
  EXPECT_EQ(Reasons(), Texts());
}

TEST_F(DelayPartitionTest, ATimerThatIsTooLargeOnlyUncompressedCondemnsNoSmallerOne) {
  batch_bytes_max_ = 2000;
  decompresses_ = true;
  std::string numbers;
  for (int i = 0; i < 300; ++i) numbers += std::to_string(i * i);
  Write({{"large", {}, std::string(50'000, 'x')}, {"fits", {}, numbers}});
  Round();
  EXPECT_EQ(received_, Texts{"fits"});
}

TEST_F(DelayPartitionTest, OnlyTimersThatCameCompressedAreDeliveredSo) {
  Write({{"a"}});
  Round();
  EXPECT_EQ(codec_, records::Codec::kNone);
  Write({{"b"}}, {.codec = records::Codec::kZstd});
  Round();
  EXPECT_EQ(codec_, records::Codec::kGzip);
}

TEST_F(DelayPartitionTest, AWriterThatExpectsNoTimerWaitsForTheEndOfItsDelivery) {
  Write({{"a"}});
  on_sync_ = [this] {
    EXPECT_EQ(Write({{"a", -1}}), "wait");
    return gneiss::Status(Fail(Errc::kStorage, "fsync"));
  };
  Round();
  EXPECT_EQ(Write({{"a", -1}}), "conflict 0");  // it is still pending
  on_sync_ = [] { return gneiss::Status(); };
  Round();
  EXPECT_EQ(Write({{"a", -1}}), "2");
}

TEST_F(DelayPartitionTest, EachStallHasItsReason) {
  Write({{"open"}}, InTransaction(7));
  Write({{"a"}});
  Round();
  Round(3000);
  EXPECT_EQ(Reasons(), Texts{"open_transaction"});
  EXPECT_EQ(delay_->OverdueMs(), 3000);
  Abort(7);
  EXPECT_FALSE(delay_->TryBegin(partition_));
  EXPECT_EQ(Reasons(), Texts{"key_index"});
  UseTarget("missing");
  Round();
  EXPECT_EQ(Reasons(), Texts{"target_missing"});
  UseTarget("jobs");
  Round();
  EXPECT_EQ(Reasons(), Texts());
  Write({{"b"}});
  AddFollower();
  Round();
  Round();
  EXPECT_EQ(Reasons(), Texts{"log_write"});
  Replicate();
}

}  // namespace
}  // namespace gneiss::server
