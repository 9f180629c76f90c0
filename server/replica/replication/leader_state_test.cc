// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/leader_state.h"
#include "server/metadata/lost_replicas.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Brokers = std::vector<BrokerId>;

// A partition of three replicas that we lead from offset 10 on.
class LeaderStateTest : public ::testing::Test {
 protected:
  static constexpr BrokerId kSelf{1};
  static constexpr BrokerId kB{2};
  static constexpr BrokerId kC{3};
  static constexpr BrokerId kStranger{9};
  static constexpr std::int64_t kRegistered = 100;  // the broker epoch of all
  static constexpr LeaderEpoch kEpoch{5};

  static PartitionImage Image(Brokers isr, std::int32_t partition_epoch = 1) {
    PartitionImage image;
    image.replicas = {kSelf, kB, kC};
    image.isr = std::move(isr);
    image.leader = kSelf;
    image.leader_epoch = kEpoch;
    image.partition_epoch = partition_epoch;
    return image;
  }

  // What the shell does when a replica asks; `holds`: what the log says to one that joins.
  ErrorCode Fetch(BrokerId id, std::int64_t end, std::int64_t broker_epoch = kRegistered,
                  bool holds = true) {
    const LeaderState::Fetcher who{.id = id,
                                   .broker_epoch = broker_epoch,
                                   .registered_epoch = kRegistered,
                                   .may_join = may_join_};
    const ErrorCode error =
        state_->OnFetch(who, {.end = Offset(end), .log_start = Offset(0)}, log_end_, now_);
    if (error == ErrorCode::kNone && state_->MayJoin(id) && holds) state_->Join(id);
    return error;
  }
  void Lead(const PartitionImage& image, std::int32_t min_insync_replicas = 1) {
    state_.emplace(LeaderState::Terms{.self = kSelf, .lag_max = seconds(30)}, image,
                   min_insync_replicas, log_end_, now_);
  }
  void Pass(milliseconds time) {
    now_ += time;
    state_->MaybeShrinkIsr(log_end_, now_);
  }

  static Brokers Members(const IsrProposal* proposal) {
    Brokers members;
    if (proposal == nullptr) return members;
    for (const IsrProposal::Member& member : proposal->isr) members.push_back(member.id);
    return members;
  }
  // The controller does what it was asked for.
  void Agree() {
    const IsrProposal asked = *state_->proposal();
    state_->OnAlterPartitionResponse(asked,
                                     {.leader_epoch = kEpoch,
                                      .partition_epoch = asked.partition_epoch + 1,
                                      .isr = Members(&asked)},
                                     now_);
  }
  void Refuse(ErrorCode error) {
    state_->OnAlterPartitionResponse(*state_->proposal(), {.error = error, .isr = {}}, now_);
  }

  Offset log_end_{10};
  TimePoint now_ = TimePoint() + std::chrono::hours(1);
  bool may_join_ = true;
  std::optional<LeaderState> state_;
};

TEST_F(LeaderStateTest, AReplicaInALostDirectoryDoesNotJoin) {
  PartitionImage image = Image({kSelf, kB});
  image.directories = {Uuid(), Uuid(), kLostDirectory};
  Lead(image);
  Fetch(kC, 10);
  EXPECT_EQ(state_->proposal(), nullptr);
  state_->Changed(Image({kSelf, kB}, 2), 1, now_);
  Fetch(kC, 10);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB, kC}));
}

TEST_F(LeaderStateTest, RecordsAreSafeUpToTheSlowestReplicaInSync) {
  Lead(Image({kSelf, kB, kC}));
  log_end_ = Offset(20);
  EXPECT_EQ(Fetch(kB, 20), ErrorCode::kNone);
  EXPECT_EQ(state_->replicated_to(), Offset(0)) << "of the third nobody knows";
  Fetch(kC, 15);
  EXPECT_EQ(state_->replicated_to(), Offset(15));
  Fetch(kC, 20);
  EXPECT_EQ(state_->replicated_to(), Offset(20));
}

TEST_F(LeaderStateTest, AloneInSyncItWaitsForNobody) {
  Lead(Image({kSelf}));
  EXPECT_EQ(state_->replicated_to(), kEndless);
}

// Else what one broker has would be taken for safe, and be lost with it.
TEST_F(LeaderStateTest, WithTooFewInSyncTheWatermarkStands) {
  Lead(Image({kSelf, kB}), 3);
  Fetch(kB, 10);
  EXPECT_EQ(state_->replicated_to(), Offset(0));
  state_->Changed(Image({kSelf, kB}), 2, now_);
  EXPECT_EQ(state_->replicated_to(), Offset(10)) << "the topic asks for less now";
  state_->Changed(Image({kSelf}, 2), 2, now_);
  EXPECT_EQ(state_->replicated_to(), Offset(0));
}

TEST_F(LeaderStateTest, MoreReplicasThanThereAreCannotBeAskedFor) {
  Lead(Image({kSelf, kB, kC}), 7);
  EXPECT_EQ(state_->min_in_sync(), 3);
}

// A leader that was replaced would else drop the others and acknowledge alone.
TEST_F(LeaderStateTest, ASmallerIsrCountsWhenTheControllerHasSaidSo) {
  Lead(Image({kSelf, kB, kC}));
  Fetch(kB, 10);
  Fetch(kC, 10);
  log_end_ = Offset(20);
  Fetch(kB, 20);
  Pass(seconds(20));
  EXPECT_EQ(state_->proposal(), nullptr);
  Fetch(kB, 20);
  Pass(seconds(11));
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB}));
  EXPECT_EQ(state_->replicated_to(), Offset(10));
  Agree();
  EXPECT_EQ(state_->replicated_to(), Offset(20));
  EXPECT_EQ(state_->isr(), (Brokers{kSelf, kB}));
  EXPECT_EQ(state_->proposal(), nullptr);
}

// It may be made already, and the replica be elected with all that we have called safe meanwhile.
TEST_F(LeaderStateTest, ALargerIsrCountsAtOnce) {
  Lead(Image({kSelf, kB}));
  log_end_ = Offset(20);
  Fetch(kB, 20);
  Fetch(kC, 20);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB, kC}));
  log_end_ = Offset(30);
  Fetch(kB, 30);
  EXPECT_EQ(state_->replicated_to(), Offset(20));
  Refuse(ErrorCode::kInvalidUpdateVersion);  // perhaps an answer was lost
  EXPECT_EQ(state_->proposal(), nullptr) << "it is not asked for again";
  EXPECT_EQ(state_->replicated_to(), Offset(20));
  state_->Changed(Image({kSelf, kB}, 1), 1, now_);  // other news
  EXPECT_EQ(state_->replicated_to(), Offset(20));
  now_ += seconds(5);  // nor does anybody wait for its first steps any more
  state_->Changed(Image({kSelf, kB}, 2), 1, now_);
  state_->MaybeShrinkIsr(log_end_, now_);
  EXPECT_EQ(state_->replicated_to(), Offset(30));
}

// It would lead one day without acknowledged records.
TEST_F(LeaderStateTest, WhoIsBelowTheWatermarkDoesNotJoin) {
  Lead(Image({kSelf, kB}));
  Fetch(kC, 10, kRegistered, false);
  EXPECT_EQ(state_->proposal(), nullptr);
}

// What an older leader has acknowledged may lie between the watermark that we know and our start.
TEST_F(LeaderStateTest, WhoHasNotReachedTheStartOfTheEpochDoesNotJoin) {
  Lead(Image({kSelf, kB}));
  Fetch(kC, 9);
  EXPECT_EQ(state_->proposal(), nullptr);
  Fetch(kC, 10);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB, kC}));
}

TEST_F(LeaderStateTest, FencedBrokersDoNotJoin) {
  Lead(Image({kSelf, kB}));
  may_join_ = false;
  EXPECT_EQ(Fetch(kC, 10), ErrorCode::kNone) << "but they read";
  EXPECT_EQ(state_->proposal(), nullptr);
}

// As long as somebody writes, the watermark would be past a replica whenever it asks.
TEST_F(LeaderStateTest, TheWatermarkWaitsForAReplicaThatIsAboutToJoin) {
  Lead(Image({kSelf}));
  Fetch(kB, 5, kRegistered, false);
  EXPECT_EQ(state_->replicated_to(), kEndless) << "it is far behind";
  log_end_ = Offset(20);
  Fetch(kB, 10, kRegistered, false);  // all that there was when it last asked
  EXPECT_EQ(state_->replicated_to(), Offset(10));
  Pass(seconds(1));
  EXPECT_EQ(state_->replicated_to(), Offset(10));
  Pass(seconds(2));
  EXPECT_EQ(state_->replicated_to(), kEndless) << "it has died";
}

// An idle partition sees no fetch after the join, so the replica still counted as about to join.
TEST_F(LeaderStateTest, TheWatermarkDoesNotWaitForAReplicaThatJoinedAndWasFenced) {
  Lead(Image({kSelf}));
  Fetch(kB, 10);
  Agree();
  state_->Changed(Image({kSelf}, 3), 1, now_);
  EXPECT_EQ(state_->replicated_to(), kEndless);
}

TEST_F(LeaderStateTest, OneProposalIsUnderWayAtATime) {
  Lead(Image({kSelf}));
  Fetch(kB, 10);
  Fetch(kC, 10);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB}));
  Agree();
  Fetch(kC, 10);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB, kC}));
}

// An earlier life of a replica would vouch for this one, which may have lost its end (KIP-903).
TEST_F(LeaderStateTest, TheProgressOfAnEarlierLifeDoesNotCount) {
  Lead(Image({kSelf, kB}));
  EXPECT_EQ(Fetch(kB, 10, kRegistered - 1), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(state_->replicated_to(), Offset(0));
  Fetch(kB, 10);
  EXPECT_EQ(state_->replicated_to(), Offset(10));
  EXPECT_EQ(Fetch(kB, 8, kRegistered + 1), ErrorCode::kNone) << "our metadata are late";
  EXPECT_EQ(state_->replicated_to(), Offset(0));
  EXPECT_EQ(Fetch(kC, 10, kRegistered + 1), ErrorCode::kNone);
  EXPECT_EQ(state_->proposal(), nullptr);
}

TEST_F(LeaderStateTest, AProposalNamesTheBrokerEpochsOfItsMembers) {
  Lead(Image({kSelf, kB}));
  Fetch(kC, 10);
  const std::vector<IsrProposal::Member> members = {
      {kSelf, kNoBrokerEpoch}, {kB, kNoBrokerEpoch}, {kC, kRegistered}};
  EXPECT_EQ(state_->proposal()->isr, members) << "of the second nothing was heard yet";
  EXPECT_EQ(state_->proposal()->leader_epoch, kEpoch);
  EXPECT_EQ(state_->proposal()->partition_epoch, 1);
}

TEST_F(LeaderStateTest, ReplicasThatAreNotAssignedAreRefused) {
  Lead(Image({kSelf, kB, kC}));
  EXPECT_EQ(Fetch(kStranger, 10), ErrorCode::kUnknownLeaderEpoch);
  PartitionImage image = Image({kSelf, kB, kC}, 2);
  image.replicas.push_back(kStranger);
  state_->Changed(image, 1, now_);
  EXPECT_EQ(Fetch(kStranger, 10), ErrorCode::kNone);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB, kC, kStranger}));
}

// The change that ends a reassignment comes with the answer, but for who is assigned since.
TEST_F(LeaderStateTest, AfterAnAnswerTheMetadataStillSayWhoIsAssigned) {
  Lead(Image({kSelf, kB}));
  Fetch(kC, 10);
  Agree();
  PartitionImage image = Image({kSelf, kC}, 2);
  image.replicas = {kSelf, kC};
  state_->Changed(image, 1, now_);
  EXPECT_EQ(Fetch(kB, 10), ErrorCode::kUnknownLeaderEpoch);
}

TEST_F(LeaderStateTest, OldMetadataDoNotUndoAnAnswer) {
  Lead(Image({kSelf}));
  Fetch(kB, 10);
  Agree();
  state_->Changed(Image({kSelf}, 1), 1, now_);
  EXPECT_EQ(state_->isr(), (Brokers{kSelf, kB}));
}

TEST_F(LeaderStateTest, WhatTheControllerCouldNotDoIsAskedForAgain) {
  Lead(Image({kSelf}));
  Fetch(kB, 10);
  Refuse(ErrorCode::kNotController);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB}));
}

TEST_F(LeaderStateTest, ARefusedMemberIsProposedAgainAfterAWhile) {
  Lead(Image({kSelf}));
  Fetch(kB, 10);
  Refuse(ErrorCode::kIneligibleReplica);
  Fetch(kB, 10);
  EXPECT_EQ(state_->proposal(), nullptr);
  EXPECT_EQ(state_->replicated_to(), kEndless);
  now_ += seconds(1);
  Fetch(kB, 10);
  EXPECT_EQ(Members(state_->proposal()), (Brokers{kSelf, kB}));
}

// The epoch is over, as the metadata are about to tell.
TEST_F(LeaderStateTest, AnAnswerOfALaterLeaderEpochChangesNothing) {
  Lead(Image({kSelf, kB}));
  Fetch(kC, 10);
  const IsrAnswer answer{.leader_epoch = kEpoch + 1, .partition_epoch = 2, .isr = {kSelf, kB, kC}};
  state_->OnAlterPartitionResponse(*state_->proposal(), answer, now_);
  EXPECT_EQ(state_->isr(), (Brokers{kSelf, kB}));
  EXPECT_EQ(state_->proposal(), nullptr);
}

TEST_F(LeaderStateTest, WhoReadsAsFastAsOthersWriteIsInSync) {
  Lead(Image({kSelf, kB}));
  for (int i = 0; i < 100; ++i) {
    const std::int64_t seen = log_end_.value();
    log_end_ += 10;
    Fetch(kB, seen);
    Pass(seconds(1));
  }
  EXPECT_EQ(state_->proposal(), nullptr);
}

TEST_F(LeaderStateTest, ASilentReplicaStaysInSyncAsLongAsNothingIsWritten) {
  Lead(Image({kSelf, kB}));
  Fetch(kB, 10);
  Pass(seconds(100));
  EXPECT_EQ(state_->proposal(), nullptr) << "whether it lives the controller knows";
  state_->OnIdleFetch(kB, log_end_, now_);
  log_end_ += 1;
  Pass(seconds(30));
  EXPECT_EQ(state_->proposal(), nullptr) << "it has time to fetch that";
  Pass(seconds(1));
  EXPECT_EQ(Members(state_->proposal()), Brokers{kSelf});
}

// The link to it may be cut, of which the controller knows nothing. Producers would wait as long
// again.
TEST_F(LeaderStateTest, AReplicaThatHasNotAskedForLongGetsNoTimeToFetch) {
  Lead(Image({kSelf, kB}));
  Fetch(kB, 10);
  Pass(seconds(40));
  EXPECT_EQ(state_->proposal(), nullptr);
  log_end_ += 1;
  Pass(seconds(1));
  EXPECT_EQ(Members(state_->proposal()), Brokers{kSelf});
}

TEST_F(LeaderStateTest, TheRecoveryOfAnUncleanElectionIsEnded) {
  PartitionImage image = Image({kSelf});
  image.is_recovering = true;
  Lead(image);
  Pass(seconds(1));
  EXPECT_EQ(Members(state_->proposal()), Brokers{kSelf});
  Agree();
  Pass(seconds(1));
  EXPECT_EQ(state_->proposal(), nullptr);
}

TEST_F(LeaderStateTest, ConsumersMayReadFromReplicasInSyncThatAreFarEnough) {
  Lead(Image({kSelf, kB, kC}));
  log_end_ = Offset(20);
  Fetch(kB, 15);
  Fetch(kC, 20);
  EXPECT_EQ(state_->HoldersOf(Offset(12)), (Brokers{kC, kB}));
  EXPECT_EQ(state_->HoldersOf(Offset(16)), Brokers{kC});
  state_->Changed(Image({kSelf, kB}, 2), 1, now_);
  EXPECT_EQ(state_->HoldersOf(Offset(16)), Brokers{});
}

TEST_F(LeaderStateTest, TheLowWatermarkIsThatOfTheReplicasInSync) {
  Lead(Image({kSelf, kB}));
  EXPECT_EQ(state_->low_watermark(Offset(7)), kNoOffset);
  Fetch(kB, 10);
  EXPECT_EQ(state_->low_watermark(Offset(7)), Offset(0));
}

TEST_F(LeaderStateTest, AReplicaFetchesAsLongAsItsRequestsCome) {
  Lead(Image({kSelf}));
  EXPECT_FALSE(state_->Fetches(kB, now_));
  Fetch(kB, 3);
  Pass(seconds(5));
  EXPECT_TRUE(state_->Fetches(kB, now_));
  Pass(seconds(10));
  EXPECT_FALSE(state_->Fetches(kB, now_));
  EXPECT_FALSE(state_->Fetches(kStranger, now_));
}

}  // namespace
}  // namespace gneiss::server
