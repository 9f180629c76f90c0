// SPDX-License-Identifier: Apache-2.0
// What goes on while the journal is fsynced.
#include <gtest/gtest.h>

#include <future>

#include "engine/testing/comes_true.h"
#include "engine/testing/journal_fixture.h"
#include "engine/testing/manual_clock.h"

namespace gneiss::engine {
namespace {

class CommitterPipelineTest : public testing::JournalFixture {
 protected:
  using Answer = std::future<Result<AppendResult>>;

  CommitterPipelineTest() { Write(1); }

  // Returns when the batch is in its segment.
  Answer Start(const std::string& value) {
    const auto segment = Partition()->segments().segments()->back();
    const std::size_t before = segment->batches();
    Answer answer = StartAppend(testing::BatchOf({written_.emplace_back(value)}));
    EXPECT_TRUE(testing::ComesTrue([&] { return segment->batches() > before; }));
    return answer;
  }
};

TEST_F(CommitterPipelineTest, LaterGroupsAreWrittenMeanwhileAndShareTheNextFsync) {
  const auto held = HoldNextSync();
  std::vector<Answer> answers;
  answers.push_back(Start("first"));
  held->has_begun.acquire();
  for (int i = 0; i < 20; ++i) answers.push_back(Start("later"));
  EXPECT_EQ(std::ranges::count_if(answers, testing::IsReady<Result<AppendResult>>), 0);
  EXPECT_EQ(ReadAll().size(), 1U);
  held->may_end.release();
  for (int i = 0; Answer& answer : answers) EXPECT_EQ(answer.get()->base_offset, Offset(++i));
  EXPECT_LE(held->syncs, 3);  // the last one may have been submitted late
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(CommitterPipelineTest, AnUnsyncedBatchDoesNotOvertake) {
  const auto held = HoldNextSync();
  Answer synced = Start("synced");
  held->has_begun.acquire();
  SetFlushMessages(1000);
  Answer unsynced = Start("unsynced");
  EXPECT_FALSE(testing::IsReady(unsynced));
  held->may_end.release();
  EXPECT_TRUE(unsynced.get());
  EXPECT_TRUE(testing::IsReady(synced));
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(CommitterPipelineTest, TheFsyncsOfLargeBatchesOverlapAndAreAnsweredInOrder) {
  const auto other =
      engine_->OpenPartition({"other", PartitionId(0)}, Uuid::Random(), config_).value();
  ASSERT_TRUE(testing::AppendAndWait(*other, testing::BatchOf({"first"})));
  const auto held = HoldNextSync(On::kSegments);
  const std::string large(kJournaledBytesMax, 'L');
  Answer first = Start(large);
  held->has_begun.acquire();
  Answer second = testing::StartAppend(*other, testing::BatchOf({large}));
  EXPECT_TRUE(testing::ComesTrue([&] { return held->syncs == 2; }));
  EXPECT_FALSE(testing::IsReady(second));
  held->may_end.release();
  EXPECT_TRUE(first.get() && second.get());
}

TEST_F(CommitterPipelineTest, ASmallBatchIsNotJournaledBeforeALargeOneIsDurable) {
  Write(2);
  const auto held = HoldNextSync(On::kSegments);
  Answer large = Start(std::string(200'000, 'L'));
  held->has_begun.acquire();
  Answer larger = Start(std::string(300'000, 'L'));
  Answer small = StartAppend(testing::BatchOf({"small"}));
  const auto is_journaled = [&] {
    return testing::ContentsOfFile(Journals().at(0)).contains("small");
  };
  EXPECT_FALSE(testing::ComesTrue(is_journaled, std::chrono::milliseconds(50)));
  EXPECT_FALSE(testing::IsReady(large));
  held->may_end.release();
  EXPECT_TRUE(large.get() && larger.get() && small.get());
  EXPECT_TRUE(is_journaled());
}

TEST_F(CommitterPipelineTest, ANewSegmentDoesNotOvertakeTheTailOfAFullOne) {
  Partition()->segments().SetBytesMax(1);
  const auto held = HoldNextSync();
  Answer last = Start("fills the segment");
  held->has_begun.acquire();
  const auto held_segment = HoldNextSync(On::kSegments);
  Answer first = StartAppend(testing::BatchOf({"begins the next"}));
  held_segment->has_begun.acquire();
  EXPECT_EQ(testing::FilesWith(SegmentsDir(), ".open").size(), 1U);
  held_segment->may_end.release();
  held->may_end.release();
  EXPECT_TRUE(last.get() && first.get());
}

TEST_F(CommitterPipelineTest, ParkingWaitsForIt) {
  const auto held = HoldNextSync();
  Answer answer = Start("first");
  held->has_begun.acquire();
  EXPECT_FALSE(store().committer().Park(std::chrono::milliseconds(20)));
  held->may_end.release();
  ASSERT_TRUE(store().committer().Park());
  EXPECT_TRUE(testing::IsReady(answer));
  store().committer().Unpark();
}

TEST_F(CommitterPipelineTest, TheWalIsFsyncedAtTheSameTime) {
  const auto held = HoldNextSync();
  const auto wal_synced = std::make_shared<std::counting_semaphore<>>(0);
  disk().BeforeWalSync([wal_synced] { wal_synced->release(); });
  Answer answer = StartAppend(
      testing::BatchOf({"a"}, {.producer_id = 8, .sequence = 0, .transactional = true}));
  held->has_begun.acquire();
  wal_synced->acquire();
  EXPECT_FALSE(testing::IsReady(answer));
  held->may_end.release();
  EXPECT_TRUE(answer.get());
}

class DeferredSyncTest : public CommitterPipelineTest {
 protected:
  DeferredSyncTest() {
    engine_options_.clock = &clock_;  // the deferred fsync never becomes due by itself
    Reopen();
    OpenState();
    EXPECT_TRUE(Defer("makes the column family").get());
    Write(2);
  }
  ~DeferredSyncTest() override {
    state_.reset();
    Close();
  }

  void OpenState() {
    const LogConfig config{.retention_ms = -1, .syncs_appends = true};
    state_ = engine_->OpenPartition({"state", PartitionId(0)}, state_id_, config).value();
  }
  Answer Defer(const std::string& value) {
    return testing::StartAppend(*state_, testing::BatchOf({value}), {.defers_sync = true});
  }

  testing::ManualClock clock_;
  const Uuid state_id_ = Uuid::Random();
  std::shared_ptr<PartitionLog> state_;
};

TEST_F(DeferredSyncTest, ItIsAnsweredFirstAndFsyncedSoon) {
  const auto held = HoldNextSync(On::kWal);
  ASSERT_TRUE(Defer("added").get());
  clock_.Advance(100);
  held->has_begun.acquire();
  held->may_end.release();
}

TEST_F(DeferredSyncTest, ATransactionsBatchEntersASegmentOnlyAfterIt) {
  ASSERT_TRUE(Defer("added").get());
  const auto segment = Partition()->segments().segments()->back();
  const std::size_t before = segment->batches();
  const auto held = HoldNextSync(On::kWal);
  Answer answer = StartAppend(
      testing::BatchOf({"a"}, {.producer_id = 8, .sequence = 0, .transactional = true}));
  held->has_begun.acquire();
  EXPECT_EQ(segment->batches(), before);
  held->may_end.release();
  EXPECT_TRUE(answer.get());
}

TEST_F(DeferredSyncTest, SoDoesOneWhoseTopicHasJustOptedOutOfFsync) {
  ASSERT_TRUE(Defer("added").get());
  SetFlushMessages(1000);
  const auto held = HoldNextSync(On::kWal);
  held->may_end.release();
  Append(testing::BatchOf({"a"}, {.producer_id = 8, .sequence = 0, .transactional = true}));
  EXPECT_EQ(held->syncs, 1);
}

TEST_F(CommitterPipelineTest, AFollowerGetsABatchBeforeItsFsyncEndsAndNobodyElseDoes) {
  const LeaderEpoch epoch = log_->leader_epoch() + 1;
  ASSERT_TRUE(log_->BecomeLeader(epoch, Replication::kReplicated));
  Write(1);
  std::binary_semaphore woken(0);
  ASSERT_NE(log_->WatchLogEnd(Offset(2), [&] { woken.release(); }), 0U);
  const auto held = HoldNextSync();
  Answer answer = Start("early");
  woken.acquire();
  EXPECT_EQ(log_->offsets().written_end(), Offset(3));
  ReadLimits limits{.bytes_max = 1000, .upper_bound = Offset(3)};
  EXPECT_TRUE(Read(Offset(2), limits)->batches.empty());
  limits.is_for_follower = true;
  EXPECT_EQ(testing::ValuesOf(*Read(Offset(2), limits)), testing::Values{"early"});
  EXPECT_EQ(log_->EndOffsetForEpoch(epoch).end_offset, Offset(3));
  log_->ReplicatedTo(epoch, Offset(3));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(2));
  EXPECT_FALSE(testing::IsReady(answer));
  held->may_end.release();
  EXPECT_TRUE(answer.get());
  EXPECT_EQ(log_->offsets().high_watermark, Offset(3));
}

// The sealer would go on writing segments that the next start drops.
TEST_F(CommitterPipelineTest, LateFactsThatAreStoredDoNotFailWithAnEarlierGroup) {
  const auto held = HoldNextSync();
  Answer first = Start("first");
  held->has_begun.acquire();
  Answer second = Start("second");
  std::binary_semaphore has_turn(0);
  std::promise<Status> stored;
  std::future<Status> is_stored = stored.get_future();
  Commit commit;
  commit.admission = store().committer().Admit(0).value();
  commit.late_facts = [&] {
    has_turn.release();
    return std::vector<format::StateFact>();
  };
  commit.done = [stored = std::move(stored)](const Status& status) mutable {
    stored.set_value(status);
  };
  store().committer().Enqueue(std::move(commit));
  has_turn.acquire();
  for (const On files : {On::kJournal, On::kSegments})
    disk().FailWrites(files, rocksdb::IOStatus::NoSpace());
  held->may_end.release();
  EXPECT_TRUE(first.get());
  EXPECT_FALSE(second.get());
  EXPECT_TRUE(is_stored.get());
  Abandon();
}

TEST_F(CommitterPipelineTest, AFailureFailsTheLaterGroupsAndWhatIsServedAfterwardsIsDurable) {
  const auto held = HoldNextSync();
  Answer first = Start("first");
  held->has_begun.acquire();
  Answer second = Start("second"), third = Start("third");
  for (const On files : {On::kJournal, On::kSegments})
    disk().FailWrites(files, rocksdb::IOStatus::NoSpace());
  held->may_end.release();
  EXPECT_TRUE(first.get());
  EXPECT_EQ(second.get().error().code, Errc::kDiskFull);
  EXPECT_EQ(third.get().error().code, Errc::kDiskFull);
  const int refused = disk().writes_refused();
  ASSERT_TRUE(testing::ComesTrue([&] { return disk().writes_refused() > refused; }));
  EXPECT_EQ(ReadAll().size(), 2U) << "it does not resume yet";
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::OK());
  ASSERT_TRUE(testing::ComesTrue([&] { return store().committer().health().has_value(); }));
  EXPECT_EQ(ReadAll(), written_);
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

}  // namespace
}  // namespace gneiss::engine
