// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/replica_feed.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

using testing::MemoryPartitionLog;

// Broker 2 follows three partitions of ours.
class ReplicaFeedTest : public ::testing::Test {
 protected:
  using News = ReplicaFeed::News;
  using Ids = std::vector<std::int32_t>;
  static constexpr BrokerId kFollower{2};

  ReplicaFeedTest() {
    for (int i = 0; i < 3; ++i) Lead(i, {BrokerId(1), kFollower});
  }

  void Lead(int id, std::vector<BrokerId> isr) {
    const TopicPartition tp{"t", PartitionId(id)};
    const auto index = static_cast<std::size_t>(id);
    if (logs_.size() <= index) logs_.push_back(std::make_shared<MemoryPartitionLog>(tp));
    EXPECT_TRUE(logs_[index]->BecomeLeader(++epoch_, engine::Replication::kReplicated).has_value());
    PartitionImage image;
    image.replicas = {BrokerId(1), kFollower};
    if (isr.size() > image.replicas.size()) image.replicas = isr;
    image.isr = std::move(isr);
    image.leader_epoch = epoch_;
    auto partition = std::make_shared<Partition>();
    partition->tp = tp;
    partition->leader_epoch = epoch_;
    partition->log = logs_[index];
    partition->config = std::make_shared<const TopicConfig>();
    partition->replicas = ReplicaSet::Create({.tp = tp,
                                              .topic_id = {},
                                              .log = logs_[index],
                                              .terms = {.self = BrokerId(1)},
                                              .propose = [](const auto&) {},
                                              .throttle = &throttle_},
                                             image, 1, now_);
    partitions_.resize(std::max(partitions_.size(), index + 1));
    partitions_[index] = std::move(partition);
  }

  FetchTarget From(int partition, std::int64_t offset) {
    return {
        .topic = std::make_shared<const FetchTopic>(),
        .partition = PartitionId(partition),
        .current_leader_epoch = partitions_.at(static_cast<std::size_t>(partition))->leader_epoch,
        .fetch_offset = Offset(offset),
        .partition_max_bytes = 1 << 20,
        .log_start = Offset(0),
        .known_watermark = known_watermark_};
  }
  // The request that follows the last.
  void Ask(std::vector<FetchTarget> wanted,
           ReplicaFeed::LastAnswer last = ReplicaFeed::LastAnswer::kNamed) {
    turn_ = feed_.Begin(turn_, wanted, {}, now_, last).value();
  }

  // One look: which partitions were due, and what came of it.
  News Look(std::size_t bytes_max = 1 << 20) {
    targets_ = feed_.Due(turn_);
    looked_at_.clear();
    std::vector<FetchItem> items;
    for (const FetchTarget& target : targets_) {
      looked_at_.push_back(target.partition.value());
      items.push_back({&target, partitions_[static_cast<std::size_t>(target.partition.value())]});
    }
    const ReplicaSet::Fetcher who{
        .id = kFollower, .broker_epoch = 1, .registered_epoch = 1, .may_join = true};
    FetchPass pass(items, {.bound = FetchBound::kLogEnd,
                           .bytes_max = bytes_max,
                           .replica = &who,
                           .follower = who.id});
    EXPECT_EQ(pass.Run(), FetchPass::Progress::kDone);
    answers_ = pass.TakeAnswers();
    return feed_.Judge(turn_, items, answers_);
  }
  // The partitions that the answer names.
  Ids Answer() {
    Ids told;
    const std::vector<bool> must_send = feed_.Tell(turn_, answers_).value();
    for (std::size_t i = 0; i < must_send.size(); ++i) {
      if (must_send[i]) told.push_back(looked_at_[i]);
    }
    return told;
  }
  void ShrinkIsr(std::size_t partition) {
    PartitionImage image;
    image.replicas = {BrokerId(1), kFollower};
    image.isr = {BrokerId(1)};
    image.leader_epoch = partitions_[partition]->leader_epoch;
    image.partition_epoch = 1;
    partitions_[partition]->replicas->Changed(image, 1, now_);
  }
  bool HasCalled() {
    const bool called = !feed_.Listen(turn_, [] {});
    feed_.StopListening(turn_);
    return called;
  }

  ReplicationThrottle throttle_{{.samples = 2, .sample = std::chrono::hours(1)}};
  LeaderEpoch epoch_{0};
  TimePoint now_ = TimePoint() + std::chrono::hours(1);
  Offset known_watermark_ = kAnyWatermark;
  std::vector<std::shared_ptr<MemoryPartitionLog>> logs_;
  std::vector<PartitionPtr> partitions_;
  ReplicaFeed feed_{kFollower};
  ReplicaFeed::Turn turn_ = kInitialFetchEpoch;
  std::vector<FetchTarget> targets_;
  std::vector<FetchedPartition> answers_;
  Ids looked_at_;
};

TEST_F(ReplicaFeedTest, PartitionsWithoutNewsAreNotLookedAt) {
  Ask({From(0, 0), From(1, 0), From(2, 0)});
  EXPECT_EQ(Look(), News::kNone);
  EXPECT_EQ(Answer(), (Ids{0, 1, 2})) << "the first answer has them all";
  Ask({});
  EXPECT_EQ(Look(), News::kNone);
  EXPECT_EQ(looked_at_, Ids{});
  EXPECT_FALSE(HasCalled());
  logs_[1]->Put();
  EXPECT_TRUE(HasCalled());
  EXPECT_EQ(Look(), News::kNow);
  EXPECT_EQ(looked_at_, Ids{1});
  EXPECT_EQ(Answer(), Ids{1});
}

TEST_F(ReplicaFeedTest, RecordsAreToldUntilTheFollowerAsksForOthers) {
  Ask({From(0, 0)});
  logs_[0]->Put();
  EXPECT_EQ(Look(), News::kNow);
  Answer();
  Ask({});
  EXPECT_EQ(Look(), News::kNow);
  Answer();
  Ask({From(0, 1)});
  EXPECT_EQ(Look(), News::kNone);
  EXPECT_EQ(logs_[0]->offsets().high_watermark, Offset(1));
}

TEST_F(ReplicaFeedTest, WhoWantsToHearOfTheWatermarkDoes) {
  known_watermark_ = Offset(0);
  Ask({From(0, 0)});
  Look();
  Answer();
  logs_[0]->Put();
  Ask({From(0, 1)});
  EXPECT_EQ(Look(), News::kWatermark);
  EXPECT_EQ(Answer(), Ids{0});
  Ask({});
  EXPECT_EQ(Look(), News::kNone);
}

TEST_F(ReplicaFeedTest, AWatermarkCanWaitForTheNextRecords) {
  known_watermark_ = Offset(0);
  Lead(0, {BrokerId(1), kFollower, BrokerId(3)});
  logs_[0]->Put();
  Ask({From(0, 1), From(1, 0)});
  Look();
  Answer();
  Ask({});
  ASSERT_EQ(Look(), News::kNone);
  int wake_ups = 0;
  const auto listen = [&] {
    return feed_.Listen(turn_, [&] { ++wake_ups; }, ReplicaFeed::Interest::kRecords);
  };
  ASSERT_TRUE(listen());
  ShrinkIsr(0);
  EXPECT_EQ(wake_ups, 0);
  EXPECT_TRUE(HasCalled());
  ASSERT_TRUE(listen());
  logs_[1]->Put();
  EXPECT_EQ(wake_ups, 1);
  EXPECT_FALSE(listen());
  EXPECT_EQ(Look(), News::kNow);
  EXPECT_EQ(Answer(), (Ids{0, 1}));
}

// FetchWriteBatches need not name what has arrived.
TEST_F(ReplicaFeedTest, WhatTheLastAnswerHadCountsAsWritten) {
  Ask({From(0, 0), From(1, 0)});
  logs_[0]->Put(3);
  logs_[1]->Put(3);
  Look();
  Answer();
  Ask({From(1, 0)}, ReplicaFeed::LastAnswer::kWritten);  // it could not be written
  Look();
  EXPECT_EQ(logs_[0]->offsets().high_watermark, Offset(3));
  EXPECT_EQ(logs_[1]->offsets().high_watermark, Offset(0));
  Answer();
  Ask({}, ReplicaFeed::LastAnswer::kWritten);
  Look();
  EXPECT_EQ(logs_[1]->offsets().high_watermark, Offset(3));
}

// Neither are its records there, nor does the follower know of the high watermark.
TEST_F(ReplicaFeedTest, ALostAnswerIsGivenAgain) {
  known_watermark_ = Offset(0);
  Ask({From(0, 0), From(1, 0)});
  logs_[0]->Put();
  Look();
  Answer();
  Ask({}, ReplicaFeed::LastAnswer::kLost);
  EXPECT_EQ(Look(), News::kNow);
  EXPECT_EQ(Answer(), (Ids{0, 1}));
  EXPECT_EQ(logs_[0]->offsets().high_watermark, Offset(0));
  Ask({}, ReplicaFeed::LastAnswer::kWritten);
  EXPECT_EQ(Look(), News::kWatermark);
  EXPECT_EQ(Answer(), Ids{0});
  Ask({}, ReplicaFeed::LastAnswer::kLost);
  EXPECT_EQ(Look(), News::kWatermark);
  EXPECT_EQ(Answer(), Ids{0});
}

// Else consumers that read from it would miss the last records until somebody writes more.
TEST_F(ReplicaFeedTest, WhoHasCutOffItsLogIsToldOfTheWatermarkAgain) {
  FetchTarget parted = From(0, 2);
  parted.last_fetched_epoch = parted.current_leader_epoch;
  logs_[0]->Put();
  Lead(0, {BrokerId(1)});
  parted.current_leader_epoch = epoch_;
  Ask({parted});
  EXPECT_EQ(Look(), News::kNow);
  ASSERT_TRUE(answers_[0].diverging_epoch.has_value());
  EXPECT_EQ(answers_[0].high_watermark, Offset(1));
  EXPECT_EQ(Answer(), Ids{0});
  Ask({From(0, 1)});
  Look();
  EXPECT_EQ(Answer(), Ids{0});
}

// What it was still writing when it asked was what it has been sent.
TEST_F(ReplicaFeedTest, WhoHadTheRecordsAlreadyIsToldOfTheWatermarkAgain) {
  known_watermark_ = Offset(0);
  Lead(0, {BrokerId(1)});
  logs_[0]->Put();
  Ask({From(0, 0)});
  EXPECT_EQ(Look(), News::kNow);
  EXPECT_EQ(answers_[0].high_watermark, Offset(1));
  Answer();
  Ask({From(0, 1)});
  EXPECT_EQ(Look(), News::kWatermark);
  EXPECT_EQ(Answer(), Ids{0});
}

// What does not fit into one answer is the first in the next.
TEST_F(ReplicaFeedTest, APartitionThatAlwaysHasRecordsDoesNotStarveTheOthers) {
  Ask({From(0, 0), From(1, 0)});
  logs_[0]->Put();
  logs_[1]->Put();
  EXPECT_EQ(Look(1), News::kNow);
  EXPECT_EQ(answers_[1].view.bytes, 0U);
  Answer();
  Ask({From(0, 0)});
  EXPECT_EQ(Look(1), News::kNow);
  EXPECT_EQ(looked_at_, (Ids{1, 0}));
  EXPECT_GT(answers_[0].view.bytes, 0U);
}

// It may have gone while it had nothing to ask for.
TEST_F(ReplicaFeedTest, AReplicaThatIsNotInSyncIsLookedAtAgain) {
  Ask({From(0, 0), From(1, 0)});
  Look();
  Answer();
  ShrinkIsr(1);
  now_ += std::chrono::seconds(1);
  Ask({});
  Look();
  EXPECT_EQ(looked_at_, Ids{1});
  EXPECT_TRUE(partitions_[1]->replicas->proposal().has_value());
}

TEST_F(ReplicaFeedTest, AnUnfencedFollowerJoinsTheIsrWithItsNextRequest) {
  feed_.SetFenced(true);
  Ask({From(0, 0), From(1, 0)});
  Look();
  Answer();
  ShrinkIsr(1);
  feed_.SetFenced(false);
  Ask({});
  Look();
  EXPECT_TRUE(partitions_[1]->replicas->proposal().has_value());
}

TEST_F(ReplicaFeedTest, ARequestSpeaksForThePartitionsThatItDoesNotName) {
  Ask({From(0, 0)});
  Look();
  Answer();
  now_ = std::max(now_, Clock::System().Now()) + std::chrono::seconds(100);
  Ask({});
  logs_[0]->Put();
  partitions_[0]->replicas->MaybeShrinkIsr(now_ + std::chrono::seconds(20));
  EXPECT_FALSE(partitions_[0]->replicas->proposal().has_value()) << "it asked 20 seconds ago";
  partitions_[0]->replicas->MaybeShrinkIsr(now_ + std::chrono::seconds(40));
  EXPECT_TRUE(partitions_[0]->replicas->proposal().has_value());
}

// Its log would call at once, again and again: it has the records already.
TEST_F(ReplicaFeedTest, AThrottledPartitionIsLookedAtAgainAndDoesNotCall) {
  Lead(0, {BrokerId(1)});
  partitions_[0]->replicas->SetThrottled(true);
  throttle_.SetRate(1);
  throttle_.Count(1 << 20, Clock::System().Now());
  logs_[0]->Put();
  Ask({From(0, 0)});
  EXPECT_EQ(Look(), News::kNone);
  EXPECT_FALSE(HasCalled());
  EXPECT_EQ(Answer(), Ids{0}) << "how far the leader is";
  Ask({});
  EXPECT_EQ(Look(), News::kNone);
  EXPECT_EQ(looked_at_, Ids{0});
  EXPECT_EQ(Answer(), Ids{});
  throttle_.SetRate(ReplicationThrottle::kNoLimit);
  Ask({});
  EXPECT_EQ(Look(), News::kNow);
}

TEST_F(ReplicaFeedTest, ALaterRequestEndsTheTurnOfOneThatWaits) {
  Ask({From(0, 0)});
  Look();
  const ReplicaFeed::Turn waiting = turn_;
  Ask({});
  EXPECT_TRUE(feed_.Due(waiting).empty());
  EXPECT_EQ(feed_.Judge(waiting, {}, {}), News::kTurnIsOver);
  EXPECT_EQ(feed_.Tell(waiting, {}), std::nullopt);
  EXPECT_EQ(feed_.Begin(waiting, {}, {}, now_), std::nullopt);
  EXPECT_EQ(Look(), News::kNone);
  EXPECT_EQ(Answer(), Ids{0});
}

TEST_F(ReplicaFeedTest, WhatIsForgottenCallsNoMore) {
  Ask({From(0, 0)});
  Look();
  Answer();
  const std::vector<ForgottenTarget> forgotten = {
      {.topic = std::make_shared<const FetchTopic>(), .partition = PartitionId(0)}};
  turn_ = feed_.Begin(turn_, {}, forgotten, now_).value();
  logs_[0]->Put();
  EXPECT_FALSE(HasCalled());
}

TEST(ReplicaFeedsTest, AFollowerHasAFewAndTheOldestIsForgotten) {
  ReplicaFeeds feeds;
  const std::int32_t others = feeds.Add(std::make_shared<ReplicaFeed>(BrokerId(2)));
  for (const BrokerId follower : {BrokerId(1), BrokerId(std::numeric_limits<int>::max())}) {
    const std::int32_t first = feeds.Add(std::make_shared<ReplicaFeed>(follower));
    for (int i = 0; i < 16; ++i) feeds.Add(std::make_shared<ReplicaFeed>(follower));
    EXPECT_EQ(feeds.Find(follower, first), nullptr);
  }
  EXPECT_NE(feeds.Find(BrokerId(2), others), nullptr);
  feeds.Close(BrokerId(2), others);
  EXPECT_EQ(feeds.Find(BrokerId(2), others), nullptr);
}

}  // namespace
}  // namespace gneiss::server
