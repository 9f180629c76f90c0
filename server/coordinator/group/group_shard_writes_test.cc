// SPDX-License-Identifier: Apache-2.0

// What a shard writes, and what a log that ends anywhere in it brings back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/records/batch_builder.h"
#include "server/coordinator/group/testing/consumer_shard_harness.h"

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;
using testing::FakePartitionLog;

class GroupShardWritesTest : public ConsumerShardHarness {
 protected:
  // What a broker finds that starts when so many batches are written.
  ReplayedGroup Replayed(const std::string& group, std::size_t batches = SIZE_MAX) {
    ReplayedGroups groups = ReadLog(batches).value();
    const auto found = groups.find(group);
    return found == groups.end() ? ReplayedGroup() : std::move(found->second);
  }
  void RestartBehind(std::size_t batches) {
    shard_->Close(ErrorCode::kNotCoordinator);
    NewShard();
    shard_->Load([this, batches] { return ReadLog(batches); },
                 [](const auto&, const auto&) { return false; });
  }
  static std::string MemberName(int number) { return "member-" + std::to_string(100 + number); }
  // Everybody beats, and does as it is told, until nothing changes; true if the group is stable
  // then.
  bool Settle(const std::string& group) {
    std::map<std::string, PartitionsByTopic> held;
    for (int round = 0; round < 12 && StateOf(group) != "Stable"; ++round) {
      clock_.Advance(milliseconds(1'000));
      for (const DescribedConsumerMember& member : shard_->DescribeConsumerGroup(group).members) {
        const std::string& id = member.identity.member_id;
        ConsumerHeartbeatRequest beat = JoinOfConsumer(id);
        beat.member_epoch = member.member_epoch;
        beat.topic_names.emplace(member.topic_names.begin(), member.topic_names.end());
        beat.owned = held.try_emplace(id, member.assigned).first->second;
        const ConsumerHeartbeatResult result = **SendBeat(group, beat);
        if (result.assignment) held[id] = *result.assignment;
      }
    }
    return StateOf(group) == "Stable";
  }
  std::size_t Assigned(const std::string& group) {
    std::size_t partitions = 0;
    for (const DescribedConsumerMember& member : shard_->DescribeConsumerGroup(group).members) {
      for (const auto& [topic, ids] : member.assigned) partitions += ids.size();
    }
    return partitions;
  }
  // A member that takes part of everything: its records grow with the topics.
  void AddTopics(int count) {
    for (int i = 0; i < count; ++i) {
      topics_->Set("topic-" + std::to_string(1000 + i), static_cast<std::uint8_t>(10 + i), 1);
    }
  }
  ConsumerHeartbeatRequest RegexJoinOf(const std::string& member, const std::string& regex) {
    ConsumerHeartbeatRequest join = JoinOfConsumer(member);
    join.topic_names.reset();
    join.topic_regex = regex;
    return join;
  }
  void Resolve() {
    for (auto& work : std::exchange(posted_, {})) work();
  }
};

// --- many at once ---

// If each write carried all that is on its way before it, the cost would be quadratic.
TEST_F(GroupShardWritesTest, MembersThatJoinDuringAWriteShareTheNextOne) {
  constexpr int kMembers = 300;
  SetAppends(FakePartitionLog::Appends::kHeld);
  std::vector<Answer> joins;
  for (int i = 0; i < kMembers; ++i) joins.push_back(SendBeat("g", JoinOfConsumer(MemberName(i))));
  EXPECT_EQ(log_->held_appends(), 1U);
  FinishAppends();
  for (const Answer& join : joins) EXPECT_EQ((**join).error, ErrorCode::kNone);
  EXPECT_EQ(Batches().size(), 2U);
  EXPECT_LT(log_->offsets().log_end, Offset(4 * kMembers));
  EXPECT_EQ(Replayed("g").consumer->members.size(), kMembers);
}

// --- too much for one batch ---

TEST_F(GroupShardWritesTest, ALogThatEndsAnywhereInALargeWriteLeavesAGroupThatGoesOn) {
  constexpr int kMembers = 40;
  topics_->Set("orders", 1, kMembers);
  Enter("g", MemberName(0));
  clock_.Advance(milliseconds(1'000));
  SetBatchBytesMax(1'000);
  SetAppends(FakePartitionLog::Appends::kHeld);
  std::vector<Answer> joins;
  for (int i = 1; i < kMembers; ++i) joins.push_back(SendBeat("g", JoinOfConsumer(MemberName(i))));
  while (log_->held_appends() > 0) {
    EXPECT_EQ(log_->held_appends(), 1U) << "the end may come without the beginning";
    EXPECT_FALSE(joins.back()->has_value());
    log_->FinishAppend();
  }
  for (const Answer& join : joins) EXPECT_EQ((**join).error, ErrorCode::kNone);
  SetAppends(FakePartitionLog::Appends::kTaken);
  const std::size_t batches = Batches().size();
  EXPECT_GT(batches, 6U);
  for (std::size_t end = 1; end <= batches; ++end) {
    SCOPED_TRACE(end);
    RestartBehind(end);
    EXPECT_TRUE(Settle("g"));
    EXPECT_EQ(Assigned("g"), kMembers);
  }
}

TEST_F(GroupShardWritesTest, AnExpressionForMoreTopicsThanARecordHoldsLeavesTheGroupAlive) {
  SetBatchBytesMax(1'000);
  AddTopics(100);
  SendBeat("g", RegexJoinOf("m1", "topic-.*"));
  Resolve();
  clock_.Advance(milliseconds(1'000));
  EXPECT_EQ(BeatMember("g", "m1", 1).error, ErrorCode::kNone);
  EXPECT_EQ(Enter("g", "m2").error, ErrorCode::kNone);
  EXPECT_TRUE(Settle("g"));
  EXPECT_EQ(Assigned("g"), 4U);
  Restart();
  EXPECT_EQ(shard_->DescribeConsumerGroup("g").members.size(), 2U);
}

// With more members each has less, and then it fits.
TEST_F(GroupShardWritesTest, APartThatNoRecordHoldsIsNotGivenBeforeItFits) {
  SetBatchBytesMax(1'500);
  topics_->Set("orders", 1, 200);
  EXPECT_EQ(Enter("g", "m1").assignment, PartitionsByTopic{});
  EXPECT_EQ(BeatMember("g", "m1", 1).error, ErrorCode::kNone);
  for (const char* member : {"m2", "m3", "m4"}) {
    clock_.Advance(milliseconds(1'000));
    EXPECT_EQ(Enter("g", member).error, ErrorCode::kNone);
  }
  EXPECT_TRUE(Settle("g"));
  EXPECT_EQ(Assigned("g"), 200U);
}

TEST_F(GroupShardWritesTest, AMemberThatSaysMoreThanARecordHoldsIsRefusedAlone) {
  SetBatchBytesMax(1'000);
  Enter("g", "m1");
  ConsumerHeartbeatRequest join = JoinOfConsumer("m2");
  for (int i = 0; i < 100; ++i) join.topic_names->push_back("not-there-" + std::to_string(i));
  EXPECT_EQ((**SendBeat("g", join)).error, ErrorCode::kUnknownServerError);
  EXPECT_EQ((**SendBeat("new", join)).error, ErrorCode::kUnknownServerError);
  EXPECT_THAT(Groups(), ::testing::ElementsAre("g"));
  EXPECT_EQ(shard_->DescribeConsumerGroup("g").members.size(), 1U);
  EXPECT_EQ(BeatMember("g", "m1", 2).error, ErrorCode::kNone);
  JoinRequest classic = JoinOf("");
  classic.dialect.member_id_required = false;
  classic.protocols = {{"range", Subscription()},
                       {"sticky", SharedBytes::Own(std::string(900, 'x'))}};
  EXPECT_EQ(SendJoinOf("g", classic)->value().error, ErrorCode::kUnknownServerError);
  EXPECT_EQ(shard_->DescribeConsumerGroup("g").members.size(), 1U);
}

TEST_F(GroupShardWritesTest, AClassicGroupTooLargeForOneBatchStaysAsItIs) {
  const JoinResult classic = MakeClassic("g");
  SetBatchBytesMax(500);
  EXPECT_EQ(Enter("g", "m1").error, ErrorCode::kUnknownServerError);
  EXPECT_EQ(shard_->Describe("g").state, "Stable");
  EXPECT_EQ(Beat("g", classic), ErrorCode::kNone);
}

TEST_F(GroupShardWritesTest, AGroupTooLargeToBecomeClassicGoesOn) {
  const JoinResult classic = MakeClassic("g");
  Enter("g", "m1");
  SetBatchBytesMax(500);
  EXPECT_EQ(BeatMember("g", "m1", kLeaveEpoch).error, ErrorCode::kNone);
  ASSERT_EQ(shard_->DescribeConsumerGroup("g").members.size(), 1U);
  EXPECT_EQ(Beat("g", classic), ErrorCode::kRebalanceInProgress);
}

// max.message.bytes may be lowered below what is there.
TEST_F(GroupShardWritesTest, ARecordThatNoLongerFitsDoesNotHoldTheOthersUp) {
  topics_->Set("orders", 1, 200);
  const auto join = [this](const std::string& member) {
    ConsumerHeartbeatRequest request = JoinOfConsumer(member);
    request.identity.instance_id = "i1";
    return **SendBeat("g", request);
  };
  EXPECT_EQ(join("m1").assignment->at(TopicId(1)).size(), 200U);
  ConsumerHeartbeatRequest leave = BeatOf("m1", kStaticLeaveEpoch);
  leave.identity.instance_id = "i1";
  SendBeat("g", leave);
  SetBatchBytesMax(1'000);
  EXPECT_EQ(join("m2").error, ErrorCode::kCoordinatorNotAvailable) << "it takes all that m1 had";
  EXPECT_EQ(Enter("g", "m3").error, ErrorCode::kNone);
}

// --- groups that follow each other under one name ---

// The tombstones of m1 were on their way when the group became a classic one, and failed.
TEST_F(GroupShardWritesTest, AMemberWhoseTombstonesFailedDoesNotOutliveItsGroup) {
  MakeClassic("g");
  Enter("g", "m1");
  SetAppends(FakePartitionLog::Appends::kHeld);
  const Answer left = SendBeat("g", BeatOf("m1", kLeaveEpoch));
  ASSERT_EQ(shard_->Describe("g").state, "PreparingRebalance");
  log_->FinishAppend(Fail(Errc::kDiskFull, "for a moment"));
  FinishAppends();
  EXPECT_EQ((**left).error, ErrorCode::kNone);
  EXPECT_EQ(Replayed("g").consumer, std::nullopt);
  EXPECT_EQ(Replayed("g").snapshot->members.size(), 1U);
}

TEST_F(GroupShardWritesTest, AMemberWhoseTombstonesFailedGoesWithTheDeletedGroup) {
  Enter("g", "m1");
  SetAppends(FakePartitionLog::Appends::kHeld);
  SendBeat("g", BeatOf("m1", kLeaveEpoch));
  ErrorCode deleted = ErrorCode::kUnknownServerError;
  shard_->DeleteGroup("g", [&](ErrorCode error) { deleted = error; });
  log_->FinishAppend(Fail(Errc::kDiskFull, "for a moment"));
  FinishAppends();
  EXPECT_EQ(deleted, ErrorCode::kNone);
  EXPECT_TRUE(ReadLog()->empty());
}

// Whoever took the name knew nothing of what the old group had left.
TEST_F(GroupShardWritesTest, ANewGroupTakesAwayWhatTheOldOneCouldNot) {
  Commit("g", kOrders0, 7);
  MakeStable("h");
  clock_.Advance(milliseconds(10'000));
  shard_->Tick();  // nobody is left of "h"
  for (const char* group : {"g", "h"}) {
    SCOPED_TRACE(group);
    SetAppends(FakePartitionLog::Appends::kHeld);
    shard_->DeleteGroup(group, [](ErrorCode) {});
    const Answer joined = SendBeat(group, JoinOfConsumer("m1"));
    log_->FinishAppend(Fail(Errc::kDiskFull, "for a moment"));
    FinishAppends();
    EXPECT_EQ((**joined).error, ErrorCode::kNone);
    const ReplayedGroup replayed = Replayed(group);
    EXPECT_EQ(replayed.snapshot, std::nullopt);
    EXPECT_TRUE(replayed.offsets.empty());
    EXPECT_EQ(replayed.consumer->members.size(), 1U);
  }
}

// A full disk may have taken the new group's records and refused the old one's tombstones.
TEST(GroupShardReplayTest, AGroupIsOfTheKindThatWasWrittenLast) {
  const auto replay = [](const std::vector<Result<CoordinatorRecord>>& records) {
    records::BatchBuilder builder;
    for (const auto& record : records) builder.Add(record->key, record->value);
    const std::string bytes = builder.Build().value();
    GroupReplay fold;
    EXPECT_TRUE(fold.Add(records::RecordBatchView::Parse(std::as_bytes(std::span(bytes))).value()));
    return std::move(fold.Take().at("g"));
  };
  const auto classic = GroupRecord("g", {});
  const auto member = ConsumerMemberRecord("g", "m1", {});
  const auto epoch = ConsumerEpochRecord("g", {.epoch = 3});
  EXPECT_TRUE(replay({classic, epoch, member}).consumer);
  EXPECT_FALSE(replay({classic, epoch, member}).snapshot);
  EXPECT_TRUE(replay({epoch, member, classic}).snapshot);
  EXPECT_FALSE(replay({epoch, member, classic}).consumer);
}

// Both kinds in one log would be two groups of one name.
TEST_F(GroupShardWritesTest, ALogThatEndsAnywhereHasOneGroupOfAName) {
  const auto check = [this](const std::string& step) {
    SCOPED_TRACE(step);
    for (std::size_t end = 0; end <= Batches().size(); ++end) {
      const ReplayedGroup replayed = Replayed("g", end);
      EXPECT_FALSE(replayed.snapshot && replayed.consumer) << "behind batch " << end;
    }
  };
  MakeClassic("g");
  Enter("g", "m1");
  BeatMember("g", "m1", kLeaveEpoch);
  check("classic, new, classic");
  clock_.Advance(milliseconds(60'000));
  shard_->Tick();
  EXPECT_EQ(Delete("g"), ErrorCode::kNone);
  EXPECT_TRUE(ReadLog()->empty());
  Enter("g", "m2");
  BeatMember("g", "m2", kLeaveEpoch);
  MakeStable("g");
  check("new, classic");
  EXPECT_EQ(Replayed("g").snapshot->members.size(), 1U);
}

// The tombstones of who had just left were not counted: they went into the first batch, and the
// group into a second.
TEST_F(GroupShardWritesTest, ALogThatEndsWhileAGroupGoesOverHasItsOtherMembers) {
  for (int bytes = 500; bytes < 1'500; bytes += 10) {
    SCOPED_TRACE(bytes);
    const std::string group = "g" + std::to_string(bytes);
    SetBatchBytesMax(1'000'000);
    const JoinResult classic = MakeClassic(group);
    for (const char* member : {"m1", "m2", "m3"}) Enter(group, member);
    const std::size_t before = Batches().size();
    SetBatchBytesMax(bytes);
    SetAppends(FakePartitionLog::Appends::kHeld);
    for (const char* member : {"m1", "m2", "m3"}) SendBeat(group, BeatOf(member, kLeaveEpoch));
    FinishAppends();
    SetAppends(FakePartitionLog::Appends::kTaken);
    for (std::size_t end = before; end <= Batches().size(); ++end) {
      const ReplayedGroup replayed = Replayed(group, end);
      EXPECT_TRUE(replayed.consumer ? replayed.consumer->members.contains(classic.member_id)
                                    : replayed.snapshot && replayed.snapshot->members.size() == 1)
          << "behind batch " << end;
    }
  }
}

// Offsets that were refused were written again and again, and nothing else was served.
TEST_F(GroupShardWritesTest, ALogThatRefusesOffsetsIsNotAskedAgainAtOnce) {
  Commit("g", kOrders0, 1);
  SetAppends(FakePartitionLog::Appends::kRefused);
  Commit("g", kOrders0, 2);
  Commit("g", kOrders1, 3);
  SendLeave("g", {"nobody"});
  SetAppends(FakePartitionLog::Appends::kTaken);
  Commit("g", kOrders1, 4);
  Restart();
  EXPECT_EQ(Fetch("g", kOrders0), 1);
  EXPECT_EQ(Fetch("g", kOrders1), 4);
}

// --- answers ---

TEST_F(GroupShardWritesTest, MembersOfBothProtocolsAreAnsweredWhenTheirLeavingIsOnRecord) {
  const JoinResult classic = MakeClassic("g");
  Enter("g", "m1");
  SetAppends(FakePartitionLog::Appends::kHeld);
  const auto left = SendLeave("g", {classic.member_id});
  const Answer beat = SendBeat("g", BeatOf("m1", 2));
  EXPECT_FALSE(left->has_value());
  EXPECT_FALSE(beat->has_value());
  FinishAppends();
  EXPECT_EQ((**left).members.at(0).error, ErrorCode::kNone);
  EXPECT_EQ((**beat).error, ErrorCode::kNone);
  EXPECT_EQ(Replayed("g").consumer->members.size(), 1U);
}

TEST_F(GroupShardWritesTest, ALeavingThatCouldNotBeWrittenIsToldSo) {
  const JoinResult classic = MakeClassic("g");
  Enter("g", "m1");
  SetAppends(FakePartitionLog::Appends::kRefused);
  EXPECT_EQ((**SendLeave("g", {classic.member_id})).error, ErrorCode::kNotCoordinator);
}

TEST_F(GroupShardWritesTest, TheLastMemberOfAClassicGroupIsAnsweredWhenTheGroupIsStoredWithoutIt) {
  const JoinResult member = MakeStable("g");
  SetAppends(FakePartitionLog::Appends::kHeld);
  const auto left = SendLeave("g", {member.member_id});
  EXPECT_FALSE(left->has_value());
  FinishAppends();
  EXPECT_EQ((**left).error, ErrorCode::kNone);
  EXPECT_TRUE(Replayed("g").snapshot->members.empty());
}

}  // namespace
}  // namespace gneiss::server
