// SPDX-License-Identifier: Apache-2.0
// Members come and go while responses are lost, writes and initializations fail, the topic grows or
// is recreated, and the coordinator restarts.
#include <map>
#include <random>
#include <set>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/coordinator/group/testing/share_shard_harness.h"

namespace gneiss::server {
namespace {

class ShareGroupSimulationTest : public ShareShardHarness,
                                 public ::testing::WithParamInterface<unsigned> {
 protected:
  using Appends = testing::FakePartitionLog::Appends;
  struct Client {
    std::int32_t epoch = kJoinEpoch;
    std::set<TopicIdAndPartition> partitions;
  };

  bool OneIn(unsigned count) { return random_() % count == 0; }

  void Poll(const std::string& id) {
    Client& client = clients_[id];
    const ShareHeartbeatResult result =
        client.epoch == kJoinEpoch ? Join(id) : Heartbeat(id, client.epoch);
    if (result.error == ErrorCode::kUnknownMemberId ||
        result.error == ErrorCode::kFencedMemberEpoch) {
      client = Client();
    }
    if (result.error != ErrorCode::kNone || (has_faults_ && OneIn(8))) return;
    EXPECT_GE(result.member_epoch, client.epoch);
    client.epoch = result.member_epoch;
    if (!result.assignment) return;
    client.partitions.clear();
    for (const auto& [topic, ids] : *result.assignment) {
      for (const std::int32_t partition : ids) client.partitions.emplace(topic, partition);
    }
    for (const TopicIdAndPartition& partition : client.partitions) {
      EXPECT_TRUE(initialized_.contains(partition)) << "assigned without state";
      ever_assigned_.insert(partition);
    }
  }

  void CompleteRequest() {
    const SharePartitionKey& key = persister_.requests().front().key;
    const TopicIdAndPartition partition(key.topic_id, key.partition.value());
    EXPECT_FALSE(ever_assigned_.contains(partition)) << "state in use was discarded";
    if (has_faults_ && OneIn(10))
      return persister_.CompleteOldest(ErrorCode::kCoordinatorNotAvailable);
    initialized_.insert(partition);
    persister_.CompleteOldest();
  }

  void Step() {
    SetAppends(OneIn(10) ? Appends::kRefused : Appends::kTaken);
    const std::string id = std::to_string(random_() % 6);
    Poll(id);
    if (OneIn(10)) Heartbeat(id, kLeaveEpoch);
    while (!persister_.requests().empty() && !OneIn(3)) CompleteRequest();
    if (OneIn(60)) topics_->Set("logs", topic_id_, ++partition_count_);
    if (OneIn(100)) topics_->Set("logs", ++topic_id_, partition_count_);
    if (OneIn(40)) Reload();
    Pass(std::chrono::milliseconds(OneIn(30) ? 44'000 : 300));
  }

  void Converge() {
    has_faults_ = false;
    SetAppends(Appends::kTaken);
    for (int round = 0; round < 6; ++round) {
      for (const auto& [id, client] : clients_) Poll(id);
      while (!persister_.requests().empty()) CompleteRequest();
      Pass(config_.heartbeat_interval);
    }
  }

  std::mt19937 random_{GetParam()};
  bool has_faults_ = true;
  std::uint8_t topic_id_ = 2;
  std::int32_t partition_count_ = 2;
  std::map<std::string, Client> clients_;
  std::set<TopicIdAndPartition> initialized_;
  std::set<TopicIdAndPartition> ever_assigned_;
};

TEST_P(ShareGroupSimulationTest, EveryPartitionEndsUpAssignedAndNoStateIsDiscarded) {
  for (int step = 0; step < 300; ++step) Step();
  Converge();
  std::set<TopicIdAndPartition> assigned;
  for (const auto& [id, client] : clients_) {
    EXPECT_FALSE(client.partitions.empty()) << id;
    assigned.insert(client.partitions.begin(), client.partitions.end());
  }
  std::set<TopicIdAndPartition> all;
  for (std::int32_t i = 0; i < partition_count_; ++i) all.emplace(TopicId(topic_id_), i);
  EXPECT_EQ(assigned, all);
  const ShareGroupDescription before = Described();
  Reload();
  for (const auto& [id, client] : clients_) Poll(id);
  EXPECT_EQ(Described(), before);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ShareGroupSimulationTest,
                         ::testing::ValuesIn(SimulationSeeds("GNEISS_SHARE_GROUP", 40)));

}  // namespace

}  // namespace gneiss::server
