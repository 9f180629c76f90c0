// SPDX-License-Identifier: Apache-2.0

// Consumer groups (KIP-848) in their shard: what is stored and answered when.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/data/consumer_protocol_assignment.h"
#include "server/coordinator/group/testing/consumer_shard_harness.h"
#include "server/testing/captured_log.h"

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;
using testing::FakePartitionLog;

class GroupShardConsumerTest : public ConsumerShardHarness {};

TEST_F(GroupShardConsumerTest, AMemberIsAnsweredWhenItIsOnRecord) {
  SetAppends(FakePartitionLog::Appends::kHeld);
  const Answer joined = SendBeat("g", JoinOfConsumer("m1"));
  EXPECT_FALSE(joined->has_value());
  const Answer beat = SendBeat("g", BeatOf("m1", 2));  // changes nothing, but comes after
  EXPECT_FALSE(beat->has_value());
  log_->FinishAppend();
  EXPECT_EQ((**joined).member_epoch, 2);
  EXPECT_EQ((**beat).member_epoch, 2);
  EXPECT_EQ(BeatMember("g", "m1", 2).error, ErrorCode::kNone);  // nothing to write: at once
}

TEST_F(GroupShardConsumerTest, RebalancesAreLoggedWithTheirReason) {
  const testing::CapturedLog log(google::GLOG_INFO);
  Enter("g", "m1");
  BeatMember("g", "m1", 2);
  BeatMember("g", "m1", kLeaveEpoch);
  EXPECT_EQ(log.Count("rebalancing group=g"), 2);
  EXPECT_EQ(log.Count("reason=\"member m1 joined\""), 1);
  EXPECT_EQ(log.Count("reason=\"member m1 left\""), 1);
}

TEST_F(GroupShardConsumerTest, AGroupComesBackAsItWas) {
  Enter("g", "m1");
  clock_.Advance(milliseconds(1'000));
  Enter("g", "m2");
  Restart();
  EXPECT_EQ(StateOf("g"), "Reconciling");
  const ConsumerHeartbeatResult told = BeatMember("g", "m1", 2);
  EXPECT_EQ(told.assignment, (PartitionsByTopic{{TopicId(1), {0, 1}}}));
  ConsumerHeartbeatRequest given_up = BeatOf("m1", 2);
  given_up.owned = told.assignment;
  EXPECT_EQ((**SendBeat("g", given_up)).member_epoch, 3);
  Restart();
  EXPECT_EQ(BeatMember("g", "m2", 3).assignment, (PartitionsByTopic{{TopicId(1), {2, 3}}}));
  EXPECT_EQ(StateOf("g"), "Stable");
}

TEST_F(GroupShardConsumerTest, WhatCouldNotBeStoredIsRefusedAndStoredLater) {
  Enter("g", "m1");
  clock_.Advance(milliseconds(1'000));
  SetAppends(FakePartitionLog::Appends::kRefused);
  EXPECT_EQ(Enter("g", "m2").error, ErrorCode::kNotCoordinator);
  SetAppends(FakePartitionLog::Appends::kTaken);
  EXPECT_EQ(BeatMember("g", "m1", 2).error, ErrorCode::kNone);
  Restart();
  EXPECT_EQ(shard_->DescribeConsumerGroup("g").members.size(), 2U);
  EXPECT_EQ(BeatMember("g", "m2", 3).error, ErrorCode::kNone);
}

// The write that m1 leaves with fails, the one behind it brings m2 what m1 held: a log with the
// second alone would know two holders.
TEST_F(GroupShardConsumerTest, AWriteTakesAlongWhatIsStillOnItsWay) {
  Enter("g", "m1");
  clock_.Advance(milliseconds(1'000));
  SetAppends(FakePartitionLog::Appends::kHeld);
  const Answer left = SendBeat("g", BeatOf("m1", kLeaveEpoch));
  const Answer joined = SendBeat("g", JoinOfConsumer("m2"));
  log_->FinishAppend(Fail(Errc::kDiskFull, "for a moment"));
  log_->FinishAppend();
  EXPECT_EQ((**left).error, ErrorCode::kCoordinatorNotAvailable);
  ASSERT_TRUE((**joined).assignment.has_value());
  SetAppends(FakePartitionLog::Appends::kTaken);
  Restart();
  const ConsumerGroupDescription group = shard_->DescribeConsumerGroup("g");
  ASSERT_EQ(group.members.size(), 1U);
  EXPECT_EQ(group.members[0].identity.member_id, "m2");
  EXPECT_EQ(group.members[0].assigned, *(**joined).assignment);
  EXPECT_EQ(group.members[0].assigned.begin()->second.size(), 4U);
}

TEST_F(GroupShardConsumerTest, ARefusedFirstHeartbeatMakesNoGroup) {
  consumer_settings_.size_max = 0;
  EXPECT_EQ(Enter("g", "m1").error, ErrorCode::kGroupMaxSizeReached);
  EXPECT_TRUE(Groups().empty());
}

TEST_F(GroupShardConsumerTest, UnknownGroupsAndGroupsOfTheOtherKindAreNotFound) {
  EXPECT_EQ(BeatMember("g", "m1", 1).error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(BeatMember("g", "m1", kLeaveEpoch).error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(shard_->DescribeConsumerGroup("g").error, ErrorCode::kGroupIdNotFound);
  MakeStable("classic");
  EXPECT_EQ(BeatMember("classic", "m1", 1).error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(shard_->DescribeConsumerGroup("classic").error_message,
            "Group classic is not a consumer group.");
  Enter("new", "m1");
  EXPECT_EQ(shard_->Describe("new").error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(shard_->Describe("new").error_message, "Group new is not a classic group.");
}

TEST_F(GroupShardConsumerTest, AGroupIsListedWithItsKind) {
  Enter("g", "m1");
  ASSERT_EQ(shard_->List().groups.size(), 1U);
  const ListedGroup listed = shard_->List().groups[0];
  EXPECT_EQ(listed.type, "consumer");
  EXPECT_EQ(listed.protocol_type, "consumer");
  EXPECT_EQ(listed.state, "Stable");
}

TEST_F(GroupShardConsumerTest, ExpressionsAreResolvedBesideAndKept) {
  ConsumerHeartbeatRequest join = JoinOfConsumer("m1");
  join.topic_names.reset();
  join.topic_regex = "ord.*";
  EXPECT_EQ((**SendBeat("g", join)).assignment, PartitionsByTopic{});
  ASSERT_EQ(posted_.size(), 1U);
  posted_[0]();
  EXPECT_EQ(BeatMember("g", "m1", 1).assignment, (PartitionsByTopic{{TopicId(1), {0, 1, 2, 3}}}));
  posted_.clear();
  Restart();
  EXPECT_EQ(StateOf("g"), "Stable");
  EXPECT_EQ(BeatMember("g", "m1", 2).error, ErrorCode::kNone);
  EXPECT_TRUE(posted_.empty());
}

// The disk was full when the group was to be deleted.
TEST_F(GroupShardConsumerTest, AGroupThatComesBackResolvesExpressionsAgain) {
  ConsumerHeartbeatRequest join = JoinOfConsumer("m1");
  join.topic_names.reset();
  join.topic_regex = "ord.*";
  SendBeat("g", join);
  ASSERT_EQ(posted_.size(), 1U);
  BeatMember("g", "m1", kLeaveEpoch);
  SetAppends(FakePartitionLog::Appends::kHeld);
  shard_->DeleteGroup(
      "g", [](ErrorCode error) { EXPECT_EQ(error, ErrorCode::kCoordinatorNotAvailable); });
  posted_[0]();
  log_->FinishAppend(Fail(Errc::kDiskFull, "for a moment"));
  SetAppends(FakePartitionLog::Appends::kTaken);
  EXPECT_EQ(StateOf("g"), "Empty");
  SendBeat("g", join);
  EXPECT_EQ(posted_.size(), 2U);
}

TEST_F(GroupShardConsumerTest, SilentMembersGoWhenTheAlarmRings) {
  Enter("g", "m1");
  EXPECT_EQ(alarm_.time, clock_.Now() + milliseconds(45'000));
  clock_.Advance(milliseconds(45'000));
  shard_->Tick();
  EXPECT_EQ(StateOf("g"), "Empty");
  Restart();
  EXPECT_EQ(StateOf("g"), "Empty");
}

TEST_F(GroupShardConsumerTest, OffsetsAreCommittedByMembersAndStay) {
  Enter("g", "m1");
  CommitRequest request = CommitOf({{kOrders0, 7}});
  request.caller = {{"m1", std::nullopt}, 2};
  EXPECT_EQ(**Send("g", request), std::vector{ErrorCode::kNone});
  EXPECT_EQ(Commit("g", kOrders0, 8), std::vector{ErrorCode::kUnknownMemberId});
  EXPECT_EQ(Fetch("g", kOrders0), 7);
  EXPECT_EQ(shard_->Fetch("g", {kOrders0}, {"m1", 1}).error, ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(shard_->FetchAll("g", {"m2", 2}).error, ErrorCode::kUnknownMemberId);
  Restart();
  EXPECT_EQ(Fetch("g", kOrders0), 7);
}

TEST_F(GroupShardConsumerTest, OnlyAnEmptyGroupIsDeletedAndNothingOfItStays) {
  Enter("g", "m1");
  EXPECT_EQ(Delete("g"), ErrorCode::kNonEmptyGroup);
  BeatMember("g", "m1", kLeaveEpoch);
  Commit("g", kOrders0, 7);
  EXPECT_EQ(Delete("g"), ErrorCode::kNone);
  EXPECT_TRUE(Groups().empty());
  Restart();
  EXPECT_TRUE(Groups().empty());
  EXPECT_EQ(Enter("g", "m1").member_epoch, 2);
}

TEST_F(GroupShardConsumerTest, AMemberWhoseNameNoRecordCanHoldIsRefused) {
  const std::string long_name(40'000, 'x');
  Enter("g", "m1");
  EXPECT_EQ(Enter("g", long_name).error, ErrorCode::kUnknownServerError);
  EXPECT_EQ(Enter(long_name, "m1").error, ErrorCode::kUnknownServerError);
  EXPECT_EQ(BeatMember("g", "m1", 2).error, ErrorCode::kNone);
  EXPECT_EQ(Groups(), std::vector<std::string>{"g"});
}

TEST_F(GroupShardConsumerTest, AnEmptyGroupTakesTheKindOfWhoeverJoinsIt) {
  Commit("g", kOrders0, 7);  // a group that only keeps offsets
  EXPECT_EQ(Enter("g", "m1").member_epoch, 2);
  EXPECT_EQ(Fetch("g", kOrders0), 7);
  BeatMember("g", "m1", kLeaveEpoch);
  const JoinResult member = MakeStable("g");
  EXPECT_EQ(member.generation, 1);
  Restart();
  EXPECT_EQ(shard_->Describe("g").state, "Stable");
  EXPECT_EQ(Fetch("g", kOrders0), 7);
}

TEST_F(GroupShardConsumerTest, AMemberOfTheOtherKindIsNoMember) {
  Enter("g", "m1");
  JoinResult stranger;
  stranger.member_id = "m1";
  stranger.generation = 2;
  EXPECT_EQ(Beat("g", stranger), ErrorCode::kUnknownMemberId);
  EXPECT_EQ((**SendSync("g", stranger)).error, ErrorCode::kUnknownMemberId);
}

// --- from one protocol to the other ---

class GroupMigrationTest : public GroupShardConsumerTest {};

TEST_F(GroupMigrationTest, AClassicGroupGoesOverWhenAMemberOfTheNewProtocolJoins) {
  const JoinResult classic = MakeClassic("g");
  EXPECT_EQ(Enter("g", "m1").member_epoch, 2);
  Restart();  // all of it is on record
  const ConsumerGroupDescription group = shard_->DescribeConsumerGroup("g");
  EXPECT_EQ(group.state, "Reconciling");
  EXPECT_EQ(group.group_epoch, 2);
  ASSERT_EQ(group.members.size(), 2U);
  EXPECT_EQ(shard_->Describe("g").error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(Beat("g", classic), ErrorCode::kRebalanceInProgress);
  JoinRequest rejoin = JoinOf(classic.member_id);
  rejoin.protocols = {{"range", Subscription()}};  // owns nothing any more
  EXPECT_EQ(SendJoinOf("g", rejoin)->value().generation, 2);
  EXPECT_EQ(BeatMember("g", "m1", 2).assignment->at(TopicId(1)).size(), 2U);
}

TEST_F(GroupMigrationTest, AGroupComesBackToTheClassicProtocol) {
  const JoinResult classic = MakeClassic("g");
  Enter("g", "m1");
  BeatMember("g", "m1", kLeaveEpoch);
  EXPECT_EQ(shard_->Describe("g").state, "PreparingRebalance");
  EXPECT_EQ(shard_->DescribeConsumerGroup("g").error, ErrorCode::kGroupIdNotFound);
  Restart();
  const GroupDescription group = shard_->Describe("g");
  ASSERT_EQ(group.members.size(), 1U);
  EXPECT_EQ(group.members[0].identity.member_id, classic.member_id);
  EXPECT_EQ(group.protocol_name, "range");
}

// The instance has only changed its protocol: nobody has to join again, as in Kafka.
TEST_F(GroupMigrationTest, TheLastConsumersInstanceGoesOnInAStableClassicGroup) {
  ConsumerHeartbeatRequest consumer = JoinOfConsumer("m1");
  consumer.identity.instance_id = "i1";
  SendBeat("g", consumer);
  JoinRequest request = JoinOf("");
  request.identity.instance_id = "i1";
  request.protocols = {{"range", Subscription()}};
  const JoinResult joined = **SendJoinOf("g", request);
  EXPECT_EQ(joined.error, ErrorCode::kNone);
  EXPECT_EQ(shard_->Describe("g").state, "Stable");
  EXPECT_EQ(Beat("g", joined), ErrorCode::kNone);
  SyncRequest sync;
  sync.caller = {{joined.member_id, "i1"}, joined.generation};
  shard_->Sync("g", sync, [this](const SyncResult& result) {
    const auto assigned = ParseConsumerAssignment(result.assignment, *topics_);
    EXPECT_EQ(assigned->at(TopicId(1)).size(), 4U);
  });
}

TEST_F(GroupMigrationTest, ADowngradeRebalancesIfTheTargetAssignmentIsOutdated) {
  ConsumerHeartbeatRequest consumer = JoinOfConsumer("m1");
  consumer.identity.instance_id = "i1";
  consumer.topic_names = {"other"};
  SendBeat("g", consumer);
  JoinRequest request = JoinOf("");
  request.identity.instance_id = "i1";
  request.protocols = {{"range", Subscription()}};
  SendJoinOf("g", request);
  EXPECT_EQ(shard_->Describe("g").state, "PreparingRebalance");
}

TEST_F(GroupMigrationTest, GroupsOfOtherTypesAndPoliciesStayAsTheyAre) {
  MakeStable("foreign");  // its metadata are not a consumer's
  EXPECT_EQ(Enter("foreign", "m1").error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(shard_->Describe("foreign").state, "Stable");
  settings_.migration = GroupMigrationPolicy::kDowngrade;
  NewShard();
  shard_->StartEmpty();
  MakeClassic("g");
  EXPECT_EQ(Enter("g", "m1").error_message,
            "Cannot upgrade classic group g to consumer group because online upgrade is disabled.");
}

TEST_F(GroupMigrationTest, AGroupWhoseAssignorSendsDataOfItsOwnStaysClassic) {
  protocol::ConsumerProtocolAssignment fields;
  fields.user_data = SharedBytes::Own("x");
  MakeClassic("g",
              SharedBytes::Own(std::string("\0\3", 2) + wire::EncodeToString(fields, 3).value()));
  const auto refused = Enter("g", "m1");
  EXPECT_EQ(refused.error, ErrorCode::kGroupIdNotFound);
  EXPECT_THAT(refused.error_message.value_or(""), ::testing::HasSubstr("custom assignor"));
  EXPECT_EQ(shard_->Describe("g").state, "Stable");
}

// Otherwise a rolling restart with the wrong setting would mix both kinds in one group.
TEST_F(GroupMigrationTest, WithoutMigrationClassicMembersCannotJoinAGroupOfTheNewProtocol) {
  settings_.migration = GroupMigrationPolicy::kDisabled;
  NewShard();
  shard_->StartEmpty();
  Enter("g", "m1");
  JoinRequest request = JoinOf("");
  request.protocols = {{"range", Subscription()}};
  EXPECT_EQ(SendJoinOf("g", request)->value().error, ErrorCode::kInconsistentGroupProtocol);
  BeatMember("g", "m1", kLeaveEpoch);
  EXPECT_EQ(SendJoinOf("g", request)->value().error, ErrorCode::kMemberIdRequired);  // now it may
}

TEST_F(GroupShardConsumerTest, OffsetsOfTopicsThatNobodyReadsExpire) {
  Enter("g", "m1");
  CommitRequest request = CommitOf({{kOrders0, 7}, {kLogs0, 3}});
  request.caller = {{"m1", std::nullopt}, 2};
  Send("g", request);
  clock_.Advance(std::chrono::hours(1));  // the retention
  shard_->ExpireOffsets();
  EXPECT_EQ(Fetch("g", kOrders0), 7);
  EXPECT_EQ(Fetch("g", kLogs0), -1);
}

}  // namespace
}  // namespace gneiss::server
