// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_partition_leader.h"

#include <deque>
#include <utility>

#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>

#include "engine/testing/manual_clock.h"
#include "protocol/records/batch_builder.h"
#include "server/base/loops/work_queues.h"
#include "server/share/dead_letters/dead_letter_writer.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

struct ManualPersister final : SharePersister {
  void Submit(ShareStateRequest request, Done done) override {
    pending.emplace_back(std::move(request.state), std::move(done));
  }
  // Completes the oldest request and returns its state.
  ShareState Complete(ShareStateResult result = {}) {
    auto [state, done] = std::move(pending.at(0));
    pending.pop_front();
    done(std::move(result));
    return state;
  }
  std::deque<std::pair<ShareState, Done>> pending;
};

struct ManualDeadLetters final : DeadLetterWriter {
  void Write(DeadLetterRange, std::weak_ptr<const void>, Done done) override {
    pending.push_back(std::move(done));
  }
  std::vector<Done> pending;
};

class SharePartitionLeaderTest : public ::testing::Test {
 protected:
  using Ranges = std::vector<AcquiredRange>;
  using Errors = std::vector<ErrorCode>;

  void Load(std::int64_t start_offset, const SharePartitionConfig& config = {},
            std::int32_t log_epoch = -1) {
    const Partition partition{log_->topic_partition(), Uuid(), LeaderEpoch(3), log_,
                              std::make_shared<const TopicConfig>()};
    leader_ = std::make_shared<SharePartitionLeader>(
        services_, "g", std::make_shared<const Partition>(partition), config);
    leader_->Load();
    EXPECT_EQ(
        persister_
            .Complete(
                {.state = {.start_offset = start_offset, .log_epoch = log_epoch, .state_id = 1}})
            .leader_epoch,
        3);
  }
  ShareFetchResult Fetch() {
    const ShareFetchLimits bounds{.acquire = {"m", 100, 100}, .bytes_max = 1U << 20U};
    return leader_->Fetch(bounds, engine::ReadTier::kAll).value_or(ShareFetchResult());
  }
  void Acknowledge(std::int64_t offset, AcknowledgeType type = AcknowledgeType::kAccept) {
    const ShareAcknowledgement batch{offset, offset, {std::to_underlying(type)}};
    leader_->Acknowledge("m", {&batch, 1}, false,
                         [this](ErrorCode error, std::string_view) { errors_.push_back(error); });
  }
  // Makes a log in which compaction has left only these offsets.
  void PutAt(const std::vector<std::int64_t>& offsets) {
    std::vector<SharedBytes> batches;
    for (const std::int64_t offset : offsets) {
      records::BatchBuilder builder({.base_offset = Offset(offset)});
      builder.Add("k", "v", 1000);
      batches.push_back(SharedBytes::Own(builder.Build().value()));
    }
    ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
    log_->AppendFetched(LeaderEpoch(2), batches, [](const Status& done) { EXPECT_TRUE(done); });
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(3)));
    for (const auto& [header, bytes] : log_->batches()) {  // a follower has filled the gaps
      if (header.record_count == 0) log_->store().Apply({.removed = {header.last_offset()}});
    }
  }

  engine::testing::ManualClock clock_;
  boost::asio::io_context loop_;
  ManualPersister persister_;
  ManualDeadLetters dead_letters_;
  WorkQueues queues_{{"data"}};
  SharePartitionLeader::Services services_{clock_, persister_, dead_letters_, queues_,
                                           loop_.get_executor()};
  std::shared_ptr<testing::MemoryPartitionLog> log_ =
      std::make_shared<testing::MemoryPartitionLog>(TopicPartition{"t", PartitionId(0)});
  SharePartitionLeaderPtr leader_;
  Errors errors_;
};

TEST_F(SharePartitionLeaderTest, LatestIsDurableBeforeTheFirstDelivery) {
  log_->Put(2);
  Load(-1);
  log_->Put(3);
  queues_.Join();
  EXPECT_EQ(Fetch().acquired, Ranges());
  EXPECT_EQ(persister_.Complete().start_offset, 2);
  EXPECT_EQ(Fetch().acquired, (Ranges{{2, 4, 1}}));
}

TEST_F(SharePartitionLeaderTest, AcknowledgementsDuringAWriteShareTheNext) {
  log_->Put(3);
  Load(0);
  Fetch();
  for (const int offset : {0, 1, 2}) Acknowledge(offset);
  EXPECT_EQ(errors_, Errors());
  EXPECT_EQ(persister_.Complete().start_offset, 1);
  EXPECT_EQ(errors_, Errors(1, ErrorCode::kNone));
  EXPECT_EQ(persister_.Complete().start_offset, 3);
  EXPECT_EQ(errors_, Errors(3, ErrorCode::kNone));
  EXPECT_TRUE(leader_->CloseIfIdle());
}

TEST_F(SharePartitionLeaderTest, AFencedWriteFailsAllPendingAcknowledgements) {
  log_->Put(2);
  Load(0);
  Fetch();
  Acknowledge(0);
  Acknowledge(1);
  persister_.Complete({.error = ErrorCode::kFencedStateEpoch});
  EXPECT_EQ(errors_, Errors(2, ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(Fetch().error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(SharePartitionLeaderTest, StateBeyondTheEndOfItsEpochIsDroppedThoughTheLogHasPassedIt) {
  PutAt({0, 1});
  log_->Put(8);
  Load(5, {}, 2);
  EXPECT_EQ(Fetch().acquired, Ranges());
  EXPECT_EQ(persister_.Complete().truncate_at, 2);
  EXPECT_EQ(Fetch().acquired, (Ranges{{2, 9, 1}}));
}

TEST_F(SharePartitionLeaderTest, StateWithoutAnEpochIsDroppedOnlyBeyondTheLogEnd) {
  PutAt({0, 1});
  log_->Put(8);
  Load(5);
  EXPECT_EQ(Fetch().acquired, (Ranges{{5, 9, 1}}));
  Load(11);
  EXPECT_EQ(persister_.Complete().truncate_at, 2);
}

TEST_F(SharePartitionLeaderTest, RecordsOfALaterEpochAreNotAcquired) {
  Load(0);
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(4)));
  log_->Put(1);
  EXPECT_EQ(Fetch().error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(SharePartitionLeaderTest, ANewSessionGetsNothingFromAStaleCopy) {
  log_->Put(1);
  Load(0);
  leader_->RequireStateCheck();
  EXPECT_EQ(Fetch().acquired, Ranges());
  leader_->RequireStateCheck();
  persister_.Complete({.state = {.start_offset = 0}});
  EXPECT_EQ(Fetch().acquired, Ranges());
  persister_.Complete({.state = {.start_offset = 0, .state_id = 7}});
  EXPECT_EQ(Fetch().error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(SharePartitionLeaderTest, ItIsNotReplacedInItsEpochBeforeItsWriteHasEnded) {
  log_->Put(1);
  Load(0);
  Fetch();
  leader_->ReleaseAll("m");
  EXPECT_FALSE(leader_->CloseIfIdle());
  leader_->Close();
  EXPECT_FALSE(leader_->MayBeReplaced(leader_->partition()));
  persister_.Complete();
  EXPECT_TRUE(leader_->MayBeReplaced(leader_->partition()));
}

TEST_F(SharePartitionLeaderTest, NewAndReleasedRecordsWakeAParkedFetch) {
  Load(0);
  int wakes = 0;
  const ShareWaiter waiter{.wake = [&wakes] { ++wakes; }};
  leader_->Park(waiter);
  log_->Put(1);
  loop_.poll();
  Fetch();
  EXPECT_EQ(wakes, 1);
  leader_->ReleaseAll("m");
  EXPECT_EQ(wakes, 2);
  leader_->Unpark(waiter);
}

TEST_F(SharePartitionLeaderTest, StaysLoadedWhileADeadLetterIsPending) {
  log_->Put(1);
  Load(0);
  Fetch();
  Acknowledge(0, AcknowledgeType::kReject);
  EXPECT_TRUE(dead_letters_.pending.empty());
  persister_.Complete();
  EXPECT_FALSE(leader_->CloseIfIdle());
  dead_letters_.pending.at(0)();
  leader_->ReleaseAll("m");
  EXPECT_EQ(persister_.Complete().start_offset, 1);
  EXPECT_TRUE(leader_->CloseIfIdle());
}

TEST_F(SharePartitionLeaderTest, CompactedOffsetsNeedNoAcknowledgement) {
  PutAt({2, 5, 1'000'000});
  Load(0);
  EXPECT_EQ(Fetch().acquired, (Ranges{{2, 2, 1}, {5, 5, 1}}));
  EXPECT_EQ(Fetch().acquired, (Ranges{{1'000'000, 1'000'000, 1}}));
  for (const int offset : {2, 5, 1'000'000}) Acknowledge(offset);
  persister_.Complete();
  EXPECT_EQ(persister_.Complete().start_offset, 1'000'001);
  EXPECT_EQ(errors_, Errors(3, ErrorCode::kNone));
}

TEST_F(SharePartitionLeaderTest, DeliveryContinuesAtALogStartInsideABatch) {
  log_->Put(2);
  Load(0);
  Fetch();
  log_->Put(5);
  log_->AdvanceLogStart(Offset(4), [](const Result<Offset>& start) { EXPECT_TRUE(start); });
  EXPECT_EQ(Fetch().acquired, (Ranges{{4, 6, 1}}));
  Acknowledge(0);
  Acknowledge(1, AcknowledgeType::kRelease);
  while (!persister_.pending.empty()) persister_.Complete();
  EXPECT_EQ(errors_, Errors(2, ErrorCode::kNone));
  EXPECT_EQ(Fetch().acquired, Ranges());
  EXPECT_EQ(leader_->Stats().value_or(SharePartitionStats()).start_offset, Offset(4));
}

TEST_F(SharePartitionLeaderTest, AFailedWriteLeavesTheLockWithItsMember) {
  log_->Put(1);
  Load(0);
  Fetch();
  Acknowledge(0);
  persister_.Complete({.error = ErrorCode::kCoordinatorNotAvailable});
  EXPECT_EQ(Fetch().acquired, Ranges());
  Acknowledge(0);
  while (!persister_.pending.empty()) persister_.Complete();
  EXPECT_EQ(errors_, (Errors{ErrorCode::kCoordinatorNotAvailable, ErrorCode::kNone}));
}

TEST(AcquiredBatchesTest, ATrimmedBatchHasTheAcquiredRecordsUnlessItIsDamaged) {
  records::BatchBuilder builder({.base_offset = Offset(10), .leader_epoch = LeaderEpoch(3)});
  const records::HeaderView header{"name", std::nullopt};
  for (int i = 0; i < 9; ++i) builder.Add({1000 - i, "key", std::to_string(i), {&header, 1}});
  std::string stored = builder.Build().value();
  const auto send = [&stored] {
    ShareLogRead read{.view = {}, .batches = {{10, 18}}};
    read.view.batches.push_back(SharedBytes::CopyOf(stored));
    const AcquiredRange acquired[] = {{11, 12, 1}, {15, 15, 1}};
    return AcquiredBatches(read, acquired, /*trims=*/true).front();
  };
  const SharedBytes trimmed = send();
  const auto batch = records::RecordBatchView::Parse(trimmed.view()).value();
  EXPECT_TRUE(batch.VerifyCrc());
  EXPECT_EQ(batch.header().leader_epoch, LeaderEpoch(3));
  auto iterator = records::RecordIterator::Open(batch).value();
  for (const int i : {1, 2, 5}) {
    const records::RecordView record = iterator.Next().value().value();
    EXPECT_EQ(record.offset, Offset(10 + i));
    EXPECT_EQ(record.timestamp, 1000 - i);
    EXPECT_EQ(record.value, std::to_string(i));
    EXPECT_EQ(*record.headers.begin(), header);
  }
  EXPECT_FALSE(iterator.Next().value());
  stored[stored.find("key")] = 'K';
  EXPECT_EQ(send().text(), stored);
}

}  // namespace
}  // namespace gneiss::server
