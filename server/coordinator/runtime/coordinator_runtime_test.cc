// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/coordinator_runtime.h"

#include <atomic>
#include <future>
#include <thread>

#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>

#include "server/testing/fake_metadata.h"
#include "server/testing/fake_partition_log.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

constexpr char kStateTopic[] = "__state";

struct RecordingShard {
  void StartEmpty() { is_loading = false; }
  void Close(ErrorCode error) { closed_with = error; }
  bool IsLoading() const { return is_loading; }
  void Tick() { ++ticks; }

  std::function<PartitionPtr()> find_partition;
  std::atomic<bool> is_loading = true;
  std::atomic<int> ticks = 0;
  std::optional<ErrorCode> closed_with;
};

// The partitions that broker 1 leads. They share one log; null: it is offline.
struct LeaderPartitions final : PartitionTable {
  explicit LeaderPartitions(const MetadataSource& source) : metadata(source) {}

  PartitionPtr Find(std::string_view topic, PartitionId id) const override {
    const auto image = metadata.image()->FindTopic(topic);
    const PartitionImage& partition = image->partitions.at(static_cast<std::size_t>(id.value()));
    if (log == nullptr || partition.leader != BrokerId(1)) return nullptr;
    return std::make_shared<const Partition>(Partition{.tp = {image->name, id},
                                                       .topic_id = image->id,
                                                       .leader_epoch = partition.leader_epoch,
                                                       .log = log,
                                                       .config = nullptr});
  }
  PartitionPtr FindReplica(std::string_view topic, PartitionId id) const override {
    return Find(topic, id);
  }
  bool IsOffline(std::string_view, PartitionId) const override { return log == nullptr; }
  ServedTopics Topics(std::size_t) const override { return {}; }
  void SubscribeToDeferred(const std::function<void()>& listener) const override {
    on_deferred = listener;
  }

  mutable std::function<void()> on_deferred;
  const MetadataSource& metadata;
  std::shared_ptr<engine::PartitionLog> log =
      std::make_shared<testing::FakePartitionLog>(TopicPartition{kStateTopic, PartitionId(0)});
};

class CoordinatorRuntimeTest : public ::testing::Test {
 protected:
  using Runtime = CoordinatorRuntime<RecordingShard>;

  CoordinatorRuntimeTest() { runtime_.Start(); }

  static Runtime::ShardPtr MakeShard(Runtime::FindPartition find) {
    auto shard = std::make_shared<RecordingShard>();
    shard->find_partition = std::move(find);
    return shard;
  }
  Runtime::Loader MakeLoader(const Runtime::ShardPtr& shard) {
    published_at_load_.push_back(At(0) == shard);
    return [shard](const engine::PartitionLog&) {
      shard->is_loading = false;
      return true;
    };
  }
  Runtime::ShardPtr At(std::int32_t partition) const {
    return runtime_.ShardAt(PartitionId(partition));
  }
  Uuid StateTopicId() const { return metadata_.image()->FindTopic(kStateTopic)->id; }
  void Elect(std::int32_t partition, std::int32_t leader) {
    protocol::PartitionChangeRecord change;
    change.topic_id = StateTopicId();
    change.partition_id = partition;
    change.leader = leader;
    metadata_.Apply({change});
  }
  void DrainStorage() {
    for (WorkQueue* const queue : {&queues_.background(), &queues_.log_dir(0).coordinator_loads}) {
      for (QueueStats stats = queue->Stats(); stats.waiting + stats.running > 0;
           stats = queue->Stats())
        std::this_thread::yield();
    }
  }

  boost::asio::io_context loop_;
  testing::FakeMetadata metadata_;
  LeaderPartitions partitions_{metadata_};
  WorkQueues queues_{{"data"}};
  std::vector<bool> published_at_load_;
  Runtime runtime_{Runtime::Parts{
      .topic = kStateTopic,
      .kind = StateKind::kGroups,
      .node_id = BrokerId(1),
      .clock = Clock::System(),
      .metadata = metadata_,
      .partitions = partitions_,
      .queues = queues_,
      .timers = loop_.get_executor(),
      .make_shard = MakeShard,
      .make_loader = [this](const Runtime::ShardPtr& shard) { return MakeLoader(shard); }}};
};

TEST_F(CoordinatorRuntimeTest, RoutesKeysOnlyToPartitionsThatThisBrokerLeads) {
  EXPECT_EQ(runtime_.PartitionOf("a"), std::nullopt);
  EXPECT_EQ(runtime_.ShardOf("a"), nullptr);
  metadata_.AddTopic(kStateTopic, {1, 2});
  EXPECT_EQ(runtime_.PartitionOf("a"), PartitionId(1));
  EXPECT_EQ(runtime_.ShardOf("a"), nullptr);
  ASSERT_EQ(runtime_.Shards().size(), 1U);
  EXPECT_EQ(runtime_.ShardOf("b"), runtime_.Shards().front());
}

TEST_F(CoordinatorRuntimeTest, EmptyPartitionIsServedWithoutLoading) {
  metadata_.AddTopic(kStateTopic, {1});
  EXPECT_FALSE(At(0)->IsLoading());
  EXPECT_TRUE(published_at_load_.empty());
}

TEST_F(CoordinatorRuntimeTest, OfflinePartitionHasNoShard) {
  partitions_.log = nullptr;
  metadata_.AddTopic(kStateTopic, {1});
  EXPECT_EQ(At(0), nullptr);
}

TEST_F(CoordinatorRuntimeTest, LeaderThatWasHeldBackGetsItsShardInTheSameEpoch) {
  const auto log = std::exchange(partitions_.log, nullptr);
  metadata_.AddTopic(kStateTopic, {1});
  partitions_.log = log;
  partitions_.on_deferred();
  EXPECT_NE(At(0), nullptr);
}

TEST_F(CoordinatorRuntimeTest, ShardIsPublishedFirstAndLoadedOnceWhenItsLogIsReplicated) {
  auto& log = dynamic_cast<testing::FakePartitionLog&>(*partitions_.log);
  ASSERT_TRUE(log.BecomeLeader(LeaderEpoch(0), engine::Replication::kReplicated).has_value());
  log.Put();
  metadata_.AddTopic(kStateTopic, {1, 2});
  Elect(1, 2);
  DrainStorage();
  EXPECT_TRUE(runtime_.IsLoading());
  log.ReplicatedTo(LeaderEpoch(0), Offset(1));
  DrainStorage();
  EXPECT_FALSE(runtime_.IsLoading());
  EXPECT_EQ(published_at_load_, std::vector<bool>{true});
}

// It was elected while batches that it had fetched waited for a slow disk.
TEST_F(CoordinatorRuntimeTest, ShardIsLoadedOnlyAfterTheEarlierWritesOfItsLog) {
  const auto log =
      std::make_shared<testing::MemoryPartitionLog>(TopicPartition{kStateTopic, PartitionId(0)});
  partitions_.log = log;
  log->SetEarlierWrites(true);
  metadata_.AddTopic(kStateTopic, {1});
  Elect(0, 1);
  DrainStorage();
  EXPECT_TRUE(runtime_.IsLoading());
  log->SetEarlierWrites(false);
  loop_.run();
  DrainStorage();  // the check
  DrainStorage();  // the load
  EXPECT_FALSE(runtime_.IsLoading());
  EXPECT_EQ(published_at_load_, std::vector<bool>{true}) << "the replaced shard is not loaded";
}

TEST_F(CoordinatorRuntimeTest, NewLeaderEpochReplacesAndFencesOnlyThatShard) {
  metadata_.AddTopic(kStateTopic, {1, 1});
  const auto before = runtime_.Shards();
  Elect(0, 1);
  EXPECT_EQ(before[0]->closed_with, ErrorCode::kNotCoordinator);
  EXPECT_EQ(before[0]->find_partition(), nullptr);
  EXPECT_NE(At(0)->find_partition(), nullptr);
  EXPECT_EQ(At(1), before[1]);
  EXPECT_EQ(before[1]->closed_with, std::nullopt);
}

TEST_F(CoordinatorRuntimeTest, LosingLeadershipClosesTheShard) {
  metadata_.AddTopic(kStateTopic, {1});
  const auto shard = At(0);
  Elect(0, -1);
  EXPECT_EQ(shard->closed_with, ErrorCode::kNotCoordinator);
  EXPECT_EQ(At(0), nullptr);
}

TEST_F(CoordinatorRuntimeTest, DeletingTheTopicClosesItsShards) {
  metadata_.AddTopic(kStateTopic, {1});
  const auto shard = At(0);
  protocol::RemoveTopicRecord removal;
  removal.topic_id = StateTopicId();
  metadata_.Apply({removal});
  EXPECT_EQ(shard->closed_with, ErrorCode::kNotCoordinator);
  EXPECT_EQ(runtime_.PartitionOf("a"), std::nullopt);
}

TEST_F(CoordinatorRuntimeTest, AddedPartitionsDoNotMoveKeys) {
  metadata_.AddTopic(kStateTopic, {1});
  protocol::PartitionRecord added;
  added.topic_id = StateTopicId();
  added.partition_id = added.leader = 1;
  added.replicas = added.isr = {1};
  metadata_.Apply({added});
  EXPECT_EQ(runtime_.PartitionOf("a"), PartitionId(0));
  EXPECT_EQ(At(1), nullptr);
}

TEST_F(CoordinatorRuntimeTest, ShardsStayClosedAfterStop) {
  metadata_.AddTopic(kStateTopic, {1});
  runtime_.Stop();
  Elect(0, 1);
  EXPECT_EQ(At(0)->closed_with, ErrorCode::kCoordinatorNotAvailable);
}

TEST_F(CoordinatorRuntimeTest, PeriodicTaskRepeatsUntilStop) {
  metadata_.AddTopic(kStateTopic, {1, 2});
  runtime_.RunEvery(std::chrono::milliseconds(0), &RecordingShard::Tick);
  while (At(0)->ticks < 2) {
    ASSERT_EQ(loop_.run_one(), 1U);
    DrainStorage();
  }
  runtime_.Stop();
  loop_.poll();
  EXPECT_TRUE(loop_.stopped()) << "no timer is left";
}

}  // namespace
}  // namespace gneiss::server
