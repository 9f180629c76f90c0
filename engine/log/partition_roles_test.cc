// SPDX-License-Identifier: Apache-2.0
// A log as one copy of several: the watermark, answers that wait for it, batches from a leader.
#include <chrono>
#include <future>
#include <limits>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::From;
using testing::Values;

class PartitionRolesTest : public testing::LogFixture {
 protected:
  static constexpr LeaderEpoch kFirst{3};
  static constexpr LeaderEpoch kSecond{4};
  static constexpr AppendTerms kInSync{.acks = Acks::kInSync};
  static constexpr From kProducer{.producer_id = 7};

  static bool IsReady(std::future<Result<AppendResult>>& answer) {
    return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  }
  std::future<Result<AppendResult>> StartInSync(const Values& values, const From& from = {}) {
    std::promise<Result<AppendResult>> promise;
    std::future<Result<AppendResult>> answer = promise.get_future();
    log_->Append(BatchOf(values, from), kInSync,
                 [promise = std::move(promise)](Result<AppendResult> result) mutable {
                   promise.set_value(std::move(result));
                 });
    return answer;
  }
  Errc CodeOfAppend(const AppendTerms& terms) {
    std::promise<Errc> code;
    log_->Append(BatchOf({"x"}), terms, [&code](const Result<AppendResult>& result) {
      code.set_value(result ? Errc::kInternal : result.error().code);
    });
    return code.get_future().get();
  }

  // Another partition of the same engine stands for the leader's log.
  std::shared_ptr<PartitionLog> OpenLeader() {
    return engine_->OpenPartition({"leader", PartitionId(0)}, Uuid::Random(), config_).value();
  }
  static std::vector<SharedBytes> BatchesOf(const PartitionLog& log, Offset from = Offset(0)) {
    const ReadLimits all{.bytes_max = 1'000'000, .upper_bound = log.offsets().log_end};
    return log.Read(from, all).value().batches.ToVector();
  }
  Status AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches) {
    std::promise<Status> written;
    log_->AppendFetched(as, std::move(batches),
                        [&written](Status status) { written.set_value(std::move(status)); });
    return written.get_future().get();
  }
};

TEST_F(PartitionRolesTest, TheWatermarkWaitsForTheOtherCopies) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  Append({"a", "b"});
  EXPECT_EQ(log_->offsets().high_watermark, Offset(0));
  EXPECT_EQ(log_->offsets().log_end, Offset(2));
  log_->ReplicatedTo(kFirst, Offset(1));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
  log_->ReplicatedTo(kFirst, Offset(9));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(2)) << "never behind the own end";
}

TEST_F(PartitionRolesTest, AnAnswerForAllReplicasComesAtTheWatermark) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  auto answer = StartInSync({"a", "b"}, kProducer);
  Append({"later"});  // is written behind it
  auto retry = StartInSync({"a", "b"}, kProducer);
  log_->ReplicatedTo(kFirst, Offset(1));
  EXPECT_FALSE(IsReady(answer)) << "half of the batch is not enough";
  EXPECT_FALSE(IsReady(retry));
  log_->ReplicatedTo(kFirst, Offset(2));
  EXPECT_EQ(answer.get()->base_offset, Offset(0));
  EXPECT_TRUE(retry.get()->duplicate);
}

// The committer has the later batch while another thread answers the first.
TEST_F(PartitionRolesTest, AnswersComeInTheOrderOfTheLog) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  std::future<Result<AppendResult>> later;
  bool overtaken = false;
  log_->Append(BatchOf({"a"}), kInSync, [&](const Result<AppendResult>& result) {
    EXPECT_TRUE(result.has_value());
    later = StartInSync({"b"});
    Append({"c"});  // is answered behind it by the committer
    overtaken = IsReady(later);
  });
  Append({"is written by now"});
  log_->ReplicatedTo(kFirst, Offset(100));
  EXPECT_FALSE(overtaken);
  EXPECT_EQ(later.get()->base_offset, Offset(2));
}

TEST_F(PartitionRolesTest, ATransactionThatAnotherLeaderHasTakenDoesNotHoldUpTheNext) {
  const From first{.producer_id = 7, .sequence = 0, .transactional = true};
  const From next{.producer_id = 7, .sequence = 1, .transactional = true};
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  log_->BeginTransaction(BatchOf({"a"}, first).header, FirstSequence::kAny);
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  const auto leader = OpenLeader();
  ASSERT_TRUE(leader->BecomeLeader(kSecond));
  ASSERT_TRUE(testing::AppendAndWait(*leader, BatchOf({"a"}, first)));
  ASSERT_TRUE(
      testing::AppendAndWait(*leader, testing::MarkerOf(records::ControlType::kCommit, first)));
  ASSERT_TRUE(AppendFetched(kSecond, BatchesOf(*leader)));

  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(5), Replication::kReplicated));
  const auto ticket = log_->BeginTransaction(BatchOf({"b"}, next).header, FirstSequence::kAny);
  std::promise<std::string> refusal;
  log_->Append(BatchOf({"b"}, next), {.ticket = ticket}, [&](const Result<AppendResult>& result) {
    refusal.set_value(result ? "" : result.error().detail);
  });
  EXPECT_EQ(refusal.get_future().get(), "");
}

TEST_F(PartitionRolesTest, TheOnlyCopyAnswersAtOnce) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst));
  EXPECT_TRUE(StartInSync({"a"}).get());
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
}

// Else a client would be told of a record that the new leader does not have.
TEST_F(PartitionRolesTest, WhoWaitsIsRefusedWhenAnotherBrokerLeads) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  auto answer = StartInSync({"a"});
  Append({"b"});
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  EXPECT_EQ(answer.get().error().code, Errc::kNotLeader);
  EXPECT_EQ(CodeOfAppend({}), Errc::kNotLeader);
}

TEST_F(PartitionRolesTest, AnAppendNamesTheEpochThatItWasMadeFor) {
  ASSERT_TRUE(log_->BecomeLeader(kSecond));
  EXPECT_EQ(CodeOfAppend({.as = kFirst}), Errc::kNotLeader);
  EXPECT_EQ(CodeOfAppend({.as = kSecond}), Errc::kInternal) << "it was taken";
}

TEST_F(PartitionRolesTest, WhatAnEarlierEpochHasDecidedHasNoEffect) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  Append({"a"});
  ASSERT_TRUE(log_->BecomeLeader(kSecond, Replication::kReplicated));
  log_->ReplicatedTo(kFirst, Offset(1));
  EXPECT_FALSE(log_->HoldAt(kFirst, Offset(1)));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(0));
}

TEST_F(PartitionRolesTest, AReplicaThatJoinsHoldsTheWatermarkUnlessThatIsPastIt) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  Append({"a"});
  log_->ReplicatedTo(kFirst, Offset(100));
  EXPECT_FALSE(log_->HoldAt(kFirst, Offset(0)));
  EXPECT_TRUE(log_->HoldAt(kFirst, Offset(1)));
  Append({"b"});
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
}

TEST_F(PartitionRolesTest, AFollowerHasTheBatchesOfItsLeaderWithTheirOffsetsAndEpochs) {
  const std::shared_ptr<PartitionLog> leader = OpenLeader();
  ASSERT_TRUE(leader->BecomeLeader(kFirst));
  ASSERT_TRUE(testing::AppendAndWait(*leader, BatchOf({"a", "b"}, kProducer)));
  ASSERT_TRUE(leader->BecomeLeader(kSecond));
  ASSERT_TRUE(testing::AppendAndWait(*leader, BatchOf({"c"}, {.producer_id = 7, .sequence = 2})));

  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  ASSERT_TRUE(AppendFetched(kSecond, BatchesOf(*leader)));
  EXPECT_EQ(log_->offsets().log_end, Offset(3));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(0)) << "until the leader says so";
  EXPECT_EQ(log_->EpochAt(Offset(1)), kFirst);
  EXPECT_EQ(log_->EndOffsetForEpoch(kFirst).end_offset, Offset(2));
  log_->ReplicatedTo(kSecond, Offset(2));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(2));
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c"}));

  // When it leads one day it knows the producers, too.
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(5)));
  const auto retry = TryAppend(BatchOf({"c"}, {.producer_id = 7, .sequence = 2}));
  EXPECT_TRUE(retry->duplicate);
  EXPECT_EQ(retry->base_offset, Offset(2));
}

TEST_F(PartitionRolesTest, AFollowerRefusesWhatDoesNotFollowItsEnd) {
  const std::shared_ptr<PartitionLog> leader = OpenLeader();
  ASSERT_TRUE(leader->BecomeLeader(kFirst));
  for (const char* value : {"a", "b"}) {
    ASSERT_TRUE(testing::AppendAndWait(*leader, BatchOf({value})));
  }
  ASSERT_TRUE(log_->BecomeFollower(kFirst));
  ASSERT_TRUE(AppendFetched(kFirst, BatchesOf(*leader)));
  EXPECT_EQ(AppendFetched(kFirst, BatchesOf(*leader, Offset(1))).error().code, Errc::kOutOfRange);
  ASSERT_TRUE(testing::AppendAndWait(*leader, BatchOf({"c"})));
  EXPECT_EQ(AppendFetched(kSecond, BatchesOf(*leader, Offset(2))).error().code, Errc::kNotLeader);
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_F(PartitionRolesTest, WhoWaitsForTheLogsEndIsWoken) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  std::promise<void> woken;
  const auto watch = log_->WatchLogEnd(Offset(0), [&woken] { woken.set_value(); });
  EXPECT_NE(watch, 0U);
  Append({"a"});
  woken.get_future().get();
  EXPECT_EQ(log_->WatchLogEnd(Offset(0), [] {}), 0U) << "it is there already";
  log_->Unwatch(log_->WatchLogEnd(Offset(1), [] { FAIL() << "nobody waits any more"; }));
  Append({"b"});
}

// A clean stop leaves the watermark that was known; what lies behind it waits for the others again.
TEST_F(PartitionRolesTest, ARestartBeginsWithTheWatermarkThatWasKnown) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  Append({"a"});
  Append({"b"});
  log_->ReplicatedTo(kFirst, Offset(1));
  Close();
  OpenEngine();
  const Engine::PartitionToOpen partition{
      .tp = tp_, .topic_id = topic_id_, .config = config_, .replication = Replication::kReplicated};
  log_ = std::move(engine_->OpenPartitions({&partition, 1}).front()).value();
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
  ASSERT_TRUE(log_->BecomeLeader(kSecond, Replication::kReplicated));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
  EXPECT_EQ(log_->offsets().log_end, Offset(2));
}

// Else consumers could read nothing after a crash of all brokers, until enough of them are back.
TEST_F(PartitionRolesTest, ACrashLeavesTheWatermarkOfAFewSecondsAgo) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
  Append({"a"});
  Append({"b"});
  log_->ReplicatedTo(kFirst, Offset(1));
  ASSERT_TRUE(engine_->log_ends().RecordNow());
  Abandon();
  OpenEngine();
  const Engine::PartitionToOpen partition{
      .tp = tp_, .topic_id = topic_id_, .config = config_, .replication = Replication::kReplicated};
  log_ = std::move(engine_->OpenPartitions({&partition, 1}).front()).value();
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
  EXPECT_EQ(log_->offsets().log_end, Offset(2));
}

TEST_F(PartitionRolesTest, WhatAnOlderEpochSaysOfItsPartIsIgnored) {
  ASSERT_TRUE(log_->BecomeLeader(kSecond, Replication::kReplicated));
  ASSERT_TRUE(log_->BecomeFollower(kFirst));
  EXPECT_EQ(CodeOfAppend({.as = kSecond}), Errc::kInternal) << "it was taken";
}

// The log leads in kFirst and has the committed record "a". So has `leader_`, which leads in
// kSecond and has two more.
class StalledWritesTest : public PartitionRolesTest {
 protected:
  StalledWritesTest() {
    EXPECT_TRUE(log_->BecomeLeader(kFirst, Replication::kReplicated));
    Append({"a"});
    log_->ReplicatedTo(kFirst, Offset(1));
    EXPECT_TRUE(leader_->BecomeLeader(kFirst));
    EXPECT_TRUE(testing::AppendAndWait(*leader_, BatchOf({"a"})));
    EXPECT_TRUE(leader_->BecomeLeader(kSecond));
    for (const char* value : {"b", "c"})
      EXPECT_TRUE(testing::AppendAndWait(*leader_, BatchOf({value})));
  }

  // The committer writes nothing more until Resume, or the end of the test.
  void Stall() {
    std::promise<void> stalled;
    const std::future<void> is_stalled = stalled.get_future();
    log_->Sync([stalled = std::move(stalled), end = resume_.get_future()](const Status&) mutable {
      stalled.set_value();
      end.wait();
    });
    is_stalled.wait();
  }
  // Returns when all that was queued is written.
  void Resume() {
    resume_.set_value();
    std::future<Status> synced = Start([&](auto done) { log_->Sync(std::move(done)); });
    EXPECT_TRUE(synced.get());
  }
  template <class Call>
  static std::future<Status> Start(Call call) {
    std::promise<Status> promise;
    std::future<Status> done = promise.get_future();
    call([promise = std::move(promise)](Status status) mutable {
      promise.set_value(std::move(status));
    });
    return done;
  }
  std::future<Status> StartFetched(Offset from) {
    return Start([&](auto done) {
      log_->AppendFetched(kSecond, BatchesOf(*leader_, from), std::move(done));
    });
  }
  static bool IsRefused(std::future<Result<AppendResult>>& response) {
    if (!IsReady(response)) return false;
    const Result<AppendResult> result = response.get();
    return !result && result.error().code == Errc::kNotLeader;
  }

  const std::shared_ptr<PartitionLog> leader_ = OpenLeader();
  std::promise<void> resume_;
};

// The new leader finds no divergence in what is written so far, and sends its high watermark.
TEST_F(StalledWritesTest, TheNextLeadersHighWatermarkAcknowledgesNothing) {
  Stall();
  auto response = StartInSync({"stalled"}, kProducer);
  auto retry = StartInSync({"stalled"}, kProducer);
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  EXPECT_TRUE(log_->offsets().has_earlier_writes);
  log_->ReplicatedTo(kSecond, Offset(3));
  Resume();
  EXPECT_TRUE(IsRefused(response));
  EXPECT_TRUE(IsRefused(retry));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
  EXPECT_FALSE(log_->offsets().has_earlier_writes);

  ASSERT_TRUE(Start([&](auto done) { log_->Truncate(kSecond, Offset(1), std::move(done)); }).get());
  EXPECT_FALSE(log_->offsets().has_earlier_writes);
  ASSERT_TRUE(StartFetched(Offset(1)).get());
  log_->ReplicatedTo(kSecond, Offset(3));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(3));
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c"}));
}

TEST_F(StalledWritesTest, AcksOfOneAreRefusedForRecordsThatNoOtherReplicaCanGet) {
  Stall();
  auto response = StartAppend(BatchOf({"stalled"}));
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  Resume();
  EXPECT_TRUE(IsRefused(response));
}

TEST_F(StalledWritesTest, ASoleReplicaAcknowledgesWhatItWrites) {
  ASSERT_TRUE(log_->BecomeLeader(kFirst, Replication::kNone));
  Stall();
  auto response = StartAppend(BatchOf({"stalled"}));
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  Resume();
  EXPECT_TRUE(response.get());
}

// After compaction, the leader's next batch can begin where the queued appends end.
TEST_F(StalledWritesTest, FetchedBatchesDoNotBuryADivergedTail) {
  Stall();
  auto response = StartInSync({"stalled"});
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  auto fetched = StartFetched(Offset(2));
  Resume();
  EXPECT_TRUE(IsRefused(response));
  EXPECT_FALSE(fetched.get());
  EXPECT_EQ(log_->offsets().log_end, Offset(2));
}

TEST_F(StalledWritesTest, AFollowerDoesNotCommitWhatItFetchedFromTheLeaderBefore) {
  constexpr LeaderEpoch kThird{5};
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  Stall();
  auto fetched = StartFetched(Offset(1));
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  EXPECT_FALSE(log_->offsets().has_earlier_writes) << "they are of this epoch";
  ASSERT_TRUE(log_->BecomeFollower(kThird));
  log_->ReplicatedTo(kThird, Offset(3));
  Resume();
  EXPECT_TRUE(fetched.get());
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
}

TEST_F(StalledWritesTest, ANewLeaderReportsFetchedBatchesThatAreStillQueued) {
  constexpr LeaderEpoch kThird{5};
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  Stall();
  auto fetched = StartFetched(Offset(1));
  ASSERT_TRUE(log_->BecomeLeader(kThird, Replication::kReplicated));
  EXPECT_TRUE(log_->offsets().has_earlier_writes);
  log_->ReplicatedTo(kThird, Offset(100));  // as when it is alone in the ISR
  Resume();
  EXPECT_TRUE(fetched.get());
  EXPECT_FALSE(log_->offsets().has_earlier_writes);
  EXPECT_EQ(log_->offsets().high_watermark, Offset(3));
}

TEST_F(StalledWritesTest, ARetryToTheReelectedLeaderWaitsForItsFollowers) {
  constexpr LeaderEpoch kThird{5};
  Stall();
  auto response = StartInSync({"stalled"}, kProducer);
  ASSERT_TRUE(log_->BecomeFollower(kSecond));
  ASSERT_TRUE(log_->BecomeLeader(kThird, Replication::kReplicated));
  auto retry = StartInSync({"stalled"}, kProducer);
  Resume();
  EXPECT_TRUE(IsRefused(response));
  ASSERT_FALSE(IsReady(retry));
  log_->ReplicatedTo(kThird, Offset(2));
  EXPECT_EQ(retry.get().value().base_offset, Offset(1));
}

}  // namespace
}  // namespace gneiss::engine
