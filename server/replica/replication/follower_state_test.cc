// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/follower_state.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/replica/partitions/log_role.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using ::testing::HasSubstr;
using testing::MemoryPartitionLog;
using Kind = LogWork::Kind;
using Phase = FollowerState::Phase;

constexpr LeaderEpoch kPresentEpoch{3};
constexpr milliseconds kPauseMax{1280};

// The log has 10 records of epoch 1 and 5 of epoch 2, of which 8 are committed, and follows in
// epoch 3.
class FollowerStateTest : public ::testing::Test {
 protected:
  FollowerStateTest() {
    Lead(1, 10);
    Lead(2, 5);
    log_.ReplicatedTo(LeaderEpoch(2), Offset(8));
    EXPECT_TRUE(log_.BecomeFollower(kPresentEpoch).has_value());
  }

  void Lead(int epoch, int records) {
    EXPECT_TRUE(
        log_.BecomeLeader(LeaderEpoch(epoch), engine::Replication::kReplicated).has_value());
    for (int i = 0; i < records; ++i) log_.Put();
  }

  // A leader that has what we have and `more` records behind it.
  SharedBytes Records(int more = 1) {
    const auto leader = std::make_shared<MemoryPartitionLog>(log_.topic_partition());
    EXPECT_TRUE(leader->BecomeLeader(kPresentEpoch).has_value());
    const std::int64_t own = log_.offsets().log_end.value();
    if (own > 0) leader->Put(static_cast<int>(own));
    std::string bytes;
    for (int i = 0; i < more; ++i) {
      leader->Put();
      bytes += leader->batches().back().bytes.text();
    }
    return SharedBytes::Own(std::move(bytes));
  }

  LogWork Answered(const LeaderAnswer& answer) { return state_.Answered(answer, log_, now_); }
  LogWork Diverging(int epoch, std::int64_t end) {
    return Answered({.diverging = engine::EpochEnd{LeaderEpoch(epoch), Offset(end)}});
  }
  milliseconds Pause() const {
    EXPECT_EQ(state_.phase(), Phase::kPausing);
    return std::chrono::duration_cast<milliseconds>(state_.pause_end() - now_);
  }

  const std::shared_ptr<MemoryPartitionLog> owner_ =
      std::make_shared<MemoryPartitionLog>(TopicPartition{"t", PartitionId(0)});
  MemoryPartitionLog& log_ = *owner_;
  FollowerState state_{kPresentEpoch, kPauseMax};
  TimePoint now_{std::chrono::hours(1)};
};

TEST_F(FollowerStateTest, AsksForWhatComesBehindItsLastRecord) {
  const FollowerState::Position next = FollowerState::Next(log_);
  EXPECT_EQ(next.offset, Offset(15));
  EXPECT_EQ(next.last_epoch, LeaderEpoch(2));
  EXPECT_EQ(next.high_watermark, Offset(8));
}

TEST_F(FollowerStateTest, AnEmptyLogNamesNoEpoch) {
  EXPECT_EQ(FollowerState::Next(MemoryPartitionLog({"t", PartitionId(1)})).last_epoch,
            kNoLeaderEpoch);
}

TEST_F(FollowerStateTest, AsksForMoreWhenTheRecordsAreWritten) {
  const LogWork work = Answered({.high_watermark = Offset(12), .records = Records(2)});
  EXPECT_EQ(work.kind, Kind::kAppend);
  EXPECT_EQ(work.batches.size(), 2U);
  EXPECT_EQ(work.replicated_to, Offset(12));
  EXPECT_EQ(state_.phase(), Phase::kWriting);
  state_.OnWriteDone({}, now_);
  EXPECT_EQ(state_.phase(), Phase::kFetching);
}

TEST_F(FollowerStateTest, AfterARequestThatCameTooEarlyItAsksAgainSoon) {
  state_.AskedTooEarly(now_);
  EXPECT_LT(Pause(), kPauseMax / 128);
  state_.EndPause();
  EXPECT_EQ(state_.phase(), Phase::kFetching);
}

TEST_F(FollowerStateTest, WaitsForEarlierWritesWithGrowingPauses) {
  log_.SetEarlierWrites(true);
  for (const int expected : {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 1280, 1280}) {
    state_.AwaitEarlierWrites(log_, now_);
    EXPECT_EQ(Pause(), milliseconds(expected));
    state_.EndPause();
  }
  log_.SetEarlierWrites(false);
  state_.AwaitEarlierWrites(log_, now_);
  EXPECT_EQ(state_.phase(), Phase::kFetching);
}

// ListOffsets reports "unknown" as -1, without an error.
TEST_F(FollowerStateTest, UnknownLeaderOffsetsTruncateNothing) {
  EXPECT_EQ(state_.OnLeaderOffsets(Offset(0), kNoOffset, log_, now_).kind, Kind::kNone);
  EXPECT_EQ(state_.phase(), Phase::kPausing);
}

TEST_F(FollowerStateTest, CutsWhereTheLeadersEpochEnds) {
  const LogWork work = Diverging(2, 12);
  EXPECT_EQ(work.kind, Kind::kTruncate);
  EXPECT_EQ(work.to, Offset(12));
}

// The leader knows nothing of our epoch 2, and its epoch 1 is longer than ours.
TEST_F(FollowerStateTest, CutsWhatIsOfAnEpochThatTheLeaderDoesNotHave) {
  EXPECT_EQ(Diverging(1, 13).to, Offset(10));
}

TEST_F(FollowerStateTest, WhatADivergingAnswerSaysBesidesDoesNotCount) {
  const LogWork work = Answered(
      {.high_watermark = Offset(14), .diverging = engine::EpochEnd{LeaderEpoch(2), Offset(12)}});
  EXPECT_EQ(work.replicated_to, std::nullopt);
}

TEST_F(FollowerStateTest, BeginsAnewWhereEvenItsFirstRecordIsNotTheLeaders) {
  log_.AdvanceLogStart(Offset(6), [](const Result<Offset>&) {});
  const LogWork work = Diverging(1, 4);
  EXPECT_EQ(work.kind, Kind::kRestart);
  EXPECT_EQ(work.to, Offset(4));
}

TEST_F(FollowerStateTest, APartingThatCutsNothingIsAskedForAgainLater) {
  EXPECT_EQ(Diverging(2, 15).kind, Kind::kNone);
  EXPECT_EQ(Pause(), kPauseMax / 128);
}

TEST_F(FollowerStateTest, OutsideOfTheLeadersLogItAsksWhereThatIs) {
  EXPECT_EQ(Answered({.error = ErrorCode::kOffsetOutOfRange}).kind, Kind::kNone);
  EXPECT_EQ(state_.phase(), Phase::kLookingForEnds);
}

TEST_F(FollowerStateTest, BehindTheLeadersEndItCutsWhatIsTooMuch) {
  Answered({.error = ErrorCode::kOffsetOutOfRange});
  const LogWork work = state_.OnLeaderOffsets(Offset(0), Offset(9), log_, now_);
  EXPECT_EQ(work.kind, Kind::kTruncate);
  EXPECT_EQ(work.to, Offset(9));
}

TEST_F(FollowerStateTest, BeforeTheLeadersStartItBeginsAnewThere) {
  Answered({.error = ErrorCode::kOffsetOutOfRange});
  const LogWork work = state_.OnLeaderOffsets(Offset(100), Offset(200), log_, now_);
  EXPECT_EQ(work.kind, Kind::kRestart);
  EXPECT_EQ(work.to, Offset(100));
}

TEST_F(FollowerStateTest, ALeaderThatDoesNotSayIsAskedAgain) {
  Answered({.error = ErrorCode::kOffsetOutOfRange});
  state_.EndsRefused(ErrorCode::kOffsetOutOfRange, now_);
  EXPECT_EQ(Pause(), kPauseMax / 128);
}

TEST_F(FollowerStateTest, AnOlderEpochThanTheLeadersWaitsForTheMetadata) {
  Answered({.error = ErrorCode::kFencedLeaderEpoch});
  EXPECT_EQ(state_.phase(), Phase::kFenced);
}

TEST_F(FollowerStateTest, PausesGrowUntilAnAnswerIsGood) {
  for (const int part : {128, 64, 32, 16, 8, 4, 2, 1, 1}) {
    EXPECT_THAT(Answered({.error = ErrorCode::kUnknownLeaderEpoch}).problem,
                HasSubstr("UNKNOWN_LEADER_EPOCH"));
    EXPECT_EQ(Pause(), kPauseMax / part);
    state_.EndPause();
  }
  Answered({.high_watermark = Offset(8)});
  Answered({.error = ErrorCode::kNotLeaderOrFollower});
  EXPECT_EQ(Pause(), kPauseMax / 128);
}

// What is fetched is thrown away each time, so this must not be asked for at full speed.
TEST_F(FollowerStateTest, PausesGrowWhileNothingCanBeWritten) {
  for (const int part : {128, 64, 32}) {
    Answered({.records = Records()});
    state_.OnWriteDone(Fail(Errc::kDiskFull, "the disk is full"), now_);
    EXPECT_EQ(Pause(), kPauseMax / part);
    state_.EndPause();
  }
}

TEST_F(FollowerStateTest, ALogThatFollowsNoMoreWaitsForTheMetadata) {
  Answered({.records = Records()});
  state_.OnWriteDone(Fail(Errc::kNotLeader, "it leads"), now_);
  EXPECT_EQ(state_.phase(), Phase::kFenced);
}

TEST_F(FollowerStateTest, DamagedRecordsAreFetchedAgain) {
  std::string bytes(Records().text());
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  const LogWork work =
      Answered({.high_watermark = Offset(12), .records = SharedBytes::CopyOf(bytes)});
  EXPECT_EQ(work.kind, Kind::kNone);
  EXPECT_EQ(work.replicated_to, std::nullopt);
  EXPECT_THAT(work.problem, HasSubstr("refused"));
  EXPECT_EQ(Pause(), kPauseMax / 128);
}

TEST_F(FollowerStateTest, TakesOverTheLeadersLogStartUpToItsOwnWatermark) {
  Answered({.high_watermark = Offset(8), .log_start = Offset(5)});
  EXPECT_EQ(state_.NewLogStart(log_), Offset(5));
  Answered({.high_watermark = Offset(8), .log_start = Offset(12)});
  EXPECT_EQ(state_.NewLogStart(log_), Offset(8));
  log_.AdvanceLogStart(Offset(8), [](const Result<Offset>&) {});
  EXPECT_EQ(state_.NewLogStart(log_), std::nullopt);
}

TEST_F(FollowerStateTest, ATailThatTheLeaderCannotCompareIsNotKept) {
  const LeaderAnswer deleted{.high_watermark = Offset(15), .log_start = Offset(15)};
  const LogWork work = Answered(deleted);
  EXPECT_EQ(work.kind, Kind::kRestart);
  EXPECT_EQ(work.to, Offset(15));
  EXPECT_EQ(work.replicated_to, std::nullopt);

  state_.OnWriteDone({}, now_);
  log_.ReplicatedTo(kPresentEpoch, Offset(15));  // a committed one has not diverged
  EXPECT_EQ(Answered(deleted).kind, Kind::kNone);
}

TEST_F(FollowerStateTest, AHoleIsReportedAndTruncatedIfTheLeaderEndsThere) {
  namespace format = engine::format;
  log_.store().Apply({.facts = {{format::HoleKey(log_.ref()), format::EncodeHole(Offset(12))}}});
  log_.ResumeStore();
  EXPECT_EQ(FollowerState::Next(log_).offset, Offset(12));
  EXPECT_EQ(FollowerState::Next(log_).log_start, Offset(13));
  EXPECT_EQ(Answered({.high_watermark = Offset(13)}).kind, Kind::kNone);
  Answered({.high_watermark = Offset(12)});
  EXPECT_EQ(state_.OnLeaderOffsets(Offset(0), Offset(13), log_, now_).kind, Kind::kNone);
  EXPECT_TRUE(state_.needs_response());
  state_.EndPause();
  Answered({.high_watermark = Offset(12)});
  EXPECT_EQ(state_.phase(), Phase::kLookingForEnds);
  StartLogWork(state_.OnLeaderOffsets(Offset(0), Offset(12), log_, now_), log_, kPresentEpoch,
               [](const Status& status) { EXPECT_TRUE(status); });
  EXPECT_EQ(log_.store().end(), Offset(12));
  EXPECT_EQ(FollowerState::Next(log_).log_start, Offset(0));
}

TEST_F(FollowerStateTest, AStoredEpochWithoutRecordsDoesNotReturnAfterAFailedWrite) {
  Lead(4, 0);
  log_.AdvanceLogStart(Offset(1), [](const Result<Offset>&) {});
  ASSERT_TRUE(log_.BecomeFollower(LeaderEpoch(5)));
  log_.ResumeStore();
  log_.AppendFetched(LeaderEpoch(5), {Records()}, [](const Status&) {});
  EXPECT_EQ(FollowerState::Next(log_).last_epoch, kPresentEpoch);
}

TEST_F(FollowerStateTest, AStalledTruncationDelaysTheNextFetchAndAnElection) {
  log_.HoldWork();
  log_.Truncate(kPresentEpoch, Offset(10), [](const Status& status) { EXPECT_TRUE(status); });
  log_.StepTruncation();
  log_.store().Complete();
  log_.StepTruncation();
  state_.AwaitEarlierWrites(log_, now_);
  EXPECT_EQ(state_.phase(), Phase::kPausing);
  PartitionImage elected;
  elected.leader_epoch = kPresentEpoch + 1;
  EXPECT_FALSE(AssumeRole(log_, elected, true).value());
  log_.FinishWork();
  EXPECT_TRUE(AssumeRole(log_, elected, true).value());
  EXPECT_EQ(log_.offsets().log_end, Offset(10));
}

}  // namespace
}  // namespace gneiss::server
