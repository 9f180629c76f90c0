// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/share_state_shard.h"

#include <array>
#include <random>

#include <gtest/gtest.h>

#include "server/coordinator/group/testing/manual_time.h"
#include "server/coordinator/share/state/state_merge.h"
#include "server/testing/fake_partition_log.h"

namespace gneiss::server {
namespace {

class PrunableLog final : public testing::FakePartitionLog {
 public:
  PrunableLog() : FakePartitionLog({"__share_group_state", PartitionId(0)}) {
    SetAppends(Appends::kHeld);
  }
  void AdvanceLogStart(Offset to, std::move_only_function<void(Result<Offset>)> done) override {
    SetLogStart(std::max(to, offsets().log_start));
    done(to);
  }
};

class ShareStateShardTest : public ::testing::Test {
 protected:
  using enum ShareStateOperation;
  using Future = std::shared_ptr<std::optional<ShareStateResult>>;

  ShareStateShardTest() { Load(); }

  void Load() {
    shard_ = std::make_shared<ShareStateShard>(ShareStateShard::Parts{
        .clock = clock_,
        .write_timeout = std::chrono::seconds(5),
        .partition = [this] { return partition_; },
        .exists = [this](const SharePartitionKey&) { return topic_exists_; }});
    shard_->set_alarm(std::make_unique<FakeAlarm>(alarm_));
    shard_->Start(ReadShareStates(*log_).value());
  }
  void Crash() {
    shard_->Close(ErrorCode::kNotCoordinator);
    FinishAppends(Fail(Errc::kNotLeader, ""));
    Load();
  }
  void FinishAppends(const Status& status = {}) {
    while (log_->held_appends() > 0) log_->FinishAppend(status);
  }
  static SharePartitionKey Key(std::size_t group) {
    return {std::to_string(group), Uuid(), PartitionId(0)};
  }
  Future Submit(ShareStateOperation operation, ShareState state = {}, std::size_t group = 0) {
    auto future = std::make_shared<std::optional<ShareStateResult>>();
    shard_->Submit({operation, Key(group), std::move(state)}, [future](ShareStateResult result) {
      EXPECT_FALSE(future->has_value());
      *future = std::move(result);
    });
    return future;
  }
  ShareStateResult Call(ShareStateOperation operation, ShareState state = {},
                        std::size_t group = 0) {
    const Future future = Submit(operation, std::move(state), group);
    FinishAppends();
    return future->value();
  }

  ManualClock clock_;
  AlarmState alarm_;
  bool topic_exists_ = true;
  const std::shared_ptr<PrunableLog> log_ = std::make_shared<PrunableLog>();
  const PartitionPtr partition_ =
      std::make_shared<const Partition>(Partition{.tp = log_->topic_partition(),
                                                  .topic_id = {},
                                                  .leader_epoch = LeaderEpoch(0),
                                                  .log = log_,
                                                  .config = std::make_shared<const TopicConfig>()});
  std::shared_ptr<ShareStateShard> shard_;
};

TEST_F(ShareStateShardTest, OnlyInitializeAndReadRaiseEpochs) {
  EXPECT_EQ(Call(kRead).error, ErrorCode::kInvalidRequest);
  Call(kInitialize, {.state_epoch = 2});
  Call(kRead, {.leader_epoch = 3});
  EXPECT_EQ(Call(kWrite, {.state_epoch = 9, .leader_epoch = 9}).error, ErrorCode::kNone);
  Crash();
  EXPECT_EQ(Call(kWrite, {.state_epoch = 2, .leader_epoch = 3}).error, ErrorCode::kNone);
  EXPECT_EQ(Call(kWrite, {.state_epoch = 1, .leader_epoch = 3}).error,
            ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(Call(kWrite, {.state_epoch = 2, .leader_epoch = 2}).error,
            ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(Call(kInitialize, {.state_epoch = 1}).error, ErrorCode::kFencedStateEpoch);
}

TEST_F(ShareStateShardTest, QueuedRequestsShareTheNextAppend) {
  Submit(kInitialize);
  Submit(kWrite, {.start_offset = 1});
  Submit(kWrite, {.start_offset = 2});
  const Future read = Submit(kRead);
  log_->FinishAppend();
  EXPECT_FALSE(read->has_value());
  log_->FinishAppend();
  EXPECT_EQ(read->value().state.start_offset, 2);
}

TEST_F(ShareStateShardTest, AWriteThatTimedOutMayStillCommit) {
  Call(kInitialize);
  const Future in_flight = Submit(kWrite, {.start_offset = 1});
  const Future queued = Submit(kWrite, {.start_offset = 2});
  clock_.Advance(std::chrono::seconds(5));
  EXPECT_EQ(alarm_.time, clock_.Now());
  shard_->Tick();
  EXPECT_EQ(in_flight->value().error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(queued->value().error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(Call(kRead).state.start_offset, 1);
}

TEST_F(ShareStateShardTest, TheLargestAllowedStateFitsIntoABatch) {
  Call(kInitialize);
  ShareState state;
  for (std::int64_t at = 2; state.batches.size() < kShareStateBatchesMax; at += 2) {
    state.batches.push_back({at, at, 2, 1});
  }
  EXPECT_EQ(Call(kWrite, state).error, ErrorCode::kNone);
  EXPECT_EQ(Call(kWrite, {.batches = {{0, 0, 2, 1}}}).error, ErrorCode::kInvalidRequest);
}

TEST_F(ShareStateShardTest, TheStateOfADeletedTopicIsDeleted) {
  Call(kInitialize);
  topic_exists_ = false;
  shard_->Prune();
  FinishAppends();
  EXPECT_TRUE(ReadShareStates(*log_).value().empty());
}

TEST_F(ShareStateShardTest, KeepsExactlyTheAcknowledgedWritesThroughFaultsAndPruning) {
  std::array<ShareState, 4> expected;  // the last is never written again
  for (std::size_t i = 0; i < expected.size(); ++i) Call(kInitialize, {}, i);
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    for (int step = 0; step < 100; ++step) {
      const std::size_t group = random() % 3;
      const std::int64_t start = expected[group].start_offset + 1;
      const std::int64_t at = start + static_cast<std::int64_t>(random() % 100);
      const ShareState update{.start_offset = start, .batches = {{at, at, 2, 1}}};
      shard_->Submit({kWrite, Key(group), update},
                     [&expected, group, update](const ShareStateResult& result) {
                       if (result.error == ErrorCode::kNone)
                         MergeShareState(expected[group], update);
                     });
      const auto event = random() % 100;
      if (event < 50) log_->FinishAppend();
      if (event >= 50 && event < 55) log_->FinishAppend(Fail(Errc::kDiskFull, ""));
      if (event >= 95) shard_->Prune();
    }
    Crash();
    for (std::size_t i = 0; i < expected.size(); ++i) {
      const ShareStateResult read = Call(kRead, {}, i);
      ASSERT_EQ(read.error, ErrorCode::kNone) << "seed " << seed;
      if (expected[i].state_id < 0) expected[i].state_id = read.state.state_id;
      ASSERT_EQ(read.state, expected[i]) << "seed " << seed;
    }
  }
  EXPECT_GT(log_->offsets().log_start, Offset(5000));
}

}  // namespace
}  // namespace gneiss::server
