// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/isr_updates.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "protocol/base/mutex.h"
#include "protocol/messages/describe_cluster.h"
#include "server/testing/fake_node.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

using protocol::AlterPartitionRequest;
using protocol::AlterPartitionResponse;
using testing::FakeNode;
using testing::MemoryPartitionLog;

// A controller that answers as the test says, and partitions that we lead.
class IsrUpdatesTest : public ::testing::Test {
 protected:
  static constexpr BrokerId kSelf{1};
  static constexpr BrokerId kFollower{2};
  static constexpr std::int64_t kOwnEpoch = 70;
  static constexpr std::int64_t kFollowersEpoch = 80;

  IsrUpdatesTest() {
    controller_.On<protocol::DescribeClusterRequest, protocol::DescribeClusterResponse>(
        [this](const auto&, std::int16_t) {
          protocol::DescribeClusterResponse response;
          response.cluster_id = "c";
          response.controller_id = 3000;
          auto& node = response.brokers.emplace_back();
          node.broker_id = 3000;
          node.host = "127.0.0.1";
          node.port = controller_.port();
          return response;
        });
    controller_.On<AlterPartitionRequest, AlterPartitionResponse>(
        [this](const AlterPartitionRequest& request, std::int16_t) { return Answer(request); });
  }
  ~IsrUpdatesTest() override {
    quorum_.Stop();
    updates_.Stop();
  }

  std::optional<AlterPartitionResponse> Answer(const AlterPartitionRequest& request) {
    const MutexLock lock(mutex_);
    requests_.push_back(request);
    changed_.NotifyAll();
    while (held_) changed_.Wait(mutex_);
    if (std::exchange(breaks_, false)) return std::nullopt;
    AlterPartitionResponse response;
    for (const auto& topic : request.topics) {
      auto& topic_answer = response.topics.emplace_back();
      topic_answer.topic_id = topic.topic_id;
      for (const auto& partition : topic.partitions) {
        auto& answer = topic_answer.partitions.emplace_back();
        answer.partition_index = partition.partition_index;
        answer.error_code = ToWire(std::exchange(error_, ErrorCode::kNone));
        answer.leader_epoch = partition.leader_epoch;
        answer.partition_epoch = partition.partition_epoch + 1;
        for (const auto& member : partition.new_isr_with_epochs) {
          answer.isr.push_back(member.broker_id);
        }
      }
    }
    return response;
  }
  AlterPartitionRequest Request(std::size_t index) {
    const MutexLock lock(mutex_);
    while (requests_.size() <= index) changed_.Wait(mutex_);
    return requests_[index];
  }
  void Hold(bool held) {
    const MutexLock lock(mutex_);
    held_ = held;
    changed_.NotifyAll();
  }

  // A partition of two replicas, of which the other is not in sync yet.
  std::shared_ptr<ReplicaSet> Lead(int partition) {
    const TopicPartition tp{"t", PartitionId(partition)};
    auto log = std::make_shared<MemoryPartitionLog>(tp, topic_id_);
    EXPECT_TRUE(log->BecomeLeader(LeaderEpoch(4), engine::Replication::kReplicated).has_value());
    PartitionImage image;
    image.replicas = {kSelf, kFollower};
    image.isr = {kSelf};
    image.leader = kSelf;
    image.leader_epoch = LeaderEpoch(4);
    image.partition_epoch = 6;
    return ReplicaSet::Create({.tp = tp,
                               .topic_id = topic_id_,
                               .log = std::move(log),
                               .terms = {.self = kSelf},
                               .propose = [this](auto set) { updates_.Add(std::move(set)); }},
                              image, 1, Clock::System().Now());
  }
  static void Fetch(ReplicaSet& set) {
    const ReplicaSet::Fetcher who{.id = kFollower,
                                  .broker_epoch = kFollowersEpoch,
                                  .registered_epoch = kFollowersEpoch,
                                  .may_join = true};
    EXPECT_EQ(set.OnFetch(who, {.end = Offset(0)}, Clock::System().Now()), ErrorCode::kNone);
  }
  static void AwaitInSync(const ReplicaSet& set, std::size_t count) {
    while (set.in_sync() != count) std::this_thread::yield();
  }

  const Uuid topic_id_ = Uuid::Random();
  Mutex mutex_;
  CondVar changed_;
  std::vector<AlterPartitionRequest> requests_ GUARDED_BY(mutex_);
  bool held_ GUARDED_BY(mutex_) = false;
  bool breaks_ GUARDED_BY(mutex_) = false;
  ErrorCode error_ GUARDED_BY(mutex_) = ErrorCode::kNone;  // of the next partition
  FakeNode controller_;
  ActiveController quorum_{{controller_.address()}, {}};
  IsrUpdates updates_{quorum_, {}, {.id = kSelf, .broker_epoch = [] { return kOwnEpoch; }}};
};

TEST_F(IsrUpdatesTest, AReplicaThatHasCaughtUpComesIntoTheIsr) {
  const auto set = Lead(0);
  Fetch(*set);
  const AlterPartitionRequest request = Request(0);
  EXPECT_EQ(request.broker_id, kSelf.value());
  EXPECT_EQ(request.broker_epoch, kOwnEpoch);
  const auto& partition = request.topics.at(0).partitions.at(0);
  EXPECT_EQ(request.topics.at(0).topic_id, topic_id_);
  EXPECT_EQ(partition.leader_epoch, 4);
  EXPECT_EQ(partition.partition_epoch, 6);
  const std::vector<AlterPartitionRequest::BrokerState> isr = {
      {kSelf.value(), kOwnEpoch}, {kFollower.value(), kFollowersEpoch}};
  EXPECT_EQ(partition.new_isr_with_epochs, isr);
  AwaitInSync(*set, 2);
  EXPECT_EQ(set->proposal(), std::nullopt);
}

TEST_F(IsrUpdatesTest, WhatComesWhileACallIsUnderWayGoesTogetherWithTheNext) {
  Hold(true);
  std::vector<std::shared_ptr<ReplicaSet>> sets;
  for (int i = 0; i < 4; ++i) sets.push_back(Lead(i));
  Fetch(*sets[0]);
  Request(0);
  for (int i = 1; i < 4; ++i) Fetch(*sets[static_cast<std::size_t>(i)]);
  Hold(false);
  EXPECT_EQ(Request(1).topics.at(0).partitions.size(), 3U);
  for (const auto& set : sets) AwaitInSync(*set, 2);
  // An answer is counted when its set has taken it.
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return updates_.figures().expands == 4; }));
}

TEST_F(IsrUpdatesTest, ALostAnswerIsAskedForAgain) {
  const auto set = Lead(0);
  {
    const MutexLock lock(mutex_);
    breaks_ = true;
  }
  Fetch(*set);
  AwaitInSync(*set, 2);
  EXPECT_EQ(Request(0), Request(1));
}

TEST_F(IsrUpdatesTest, ARefusalForNowIsAskedForAgain) {
  const auto set = Lead(0);
  {
    const MutexLock lock(mutex_);
    error_ = ErrorCode::kUnknownServerError;
  }
  Fetch(*set);
  AwaitInSync(*set, 2);
  EXPECT_EQ(updates_.figures().refused, 1U);
}

TEST_F(IsrUpdatesTest, AnEpochThatIsOverAsksForNothing) {
  Hold(true);
  const auto first = Lead(0), over = Lead(1), last = Lead(2);
  Fetch(*first);
  Request(0);
  Fetch(*over);
  Fetch(*last);
  over->Close();
  Hold(false);
  EXPECT_EQ(Request(1).topics.at(0).partitions.size(), 1U);
  AwaitInSync(*last, 2);
}

}  // namespace
}  // namespace gneiss::server
