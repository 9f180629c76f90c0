// SPDX-License-Identifier: Apache-2.0

// The coordinator in a whole broker, with clients on several threads and several event loops; and
// on partitions that come to a broker.
#include "server/coordinator/group/group_coordinator.h"

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>

#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/leave_group.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/control_record.h"
#include "protocol/records/validate.h"
#include "server/base/loops/work_queues.h"
#include "server/coordinator/group/records/group_records.h"
#include "server/coordinator/group/testing/held_share_persister.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/fake_partition_log.h"
#include "server/testing/group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

// A member of "shared" that joins, syncs, commits and leaves, over and over.
class BusyMember {
 public:
  BusyMember(const testing::InProcessBroker& broker, int number)
      : client_(broker.Connect()), partition_(number) {}

  // Returns how often it has held the group's whole assignment.
  int Run(int rounds) {
    int synced = 0;
    for (int i = 0; i < rounds; ++i) {
      const auto joined = testing::Enter(client_, testing::NewJoin("shared"));
      if (joined.error_code != 0) continue;  // given up meanwhile: as a client would, again
      if (testing::Sync(client_, "shared", joined).error_code == 0) {
        ++synced;
        Commit(joined, i);
      }
      Leave(joined);
      testing::Commit(client_, "own" + std::to_string(partition_), "orders", partition_, i);
    }
    return synced;
  }

 private:
  void Commit(const protocol::JoinGroupResponse& joined, std::int64_t offset) {
    protocol::OffsetCommitRequest request;
    request.group_id = "shared";
    request.member_id = joined.member_id;
    request.generation_id_or_member_epoch = joined.generation_id;
    request.topics.emplace_back().name = "orders";
    request.topics[0].partitions = {{.partition_index = partition_, .committed_offset = offset}};
    client_.Call<protocol::OffsetCommitRequest, protocol::OffsetCommitResponse>(request, 9);
  }
  void Leave(const protocol::JoinGroupResponse& joined) {
    protocol::LeaveGroupRequest request;
    request.group_id = "shared";
    request.members.emplace_back().member_id = joined.member_id;
    client_.Call<protocol::LeaveGroupRequest, protocol::LeaveGroupResponse>(request, 5);
  }

  testing::RawClient client_;
  const std::int32_t partition_;
};

TEST(GroupCoordinatorTest, MembersOnManyThreadsComeAndGo) {
  constexpr int kMembers = 6;
  constexpr int kRounds = 15;
  testing::InProcessBroker broker({.properties = {}, .event_loops = 3});
  testing::RawClient client = broker.Connect();
  testing::CreateTopic(client, "orders", kMembers);
  testing::FindGroup(client);
  std::atomic<int> synced = 0;
  std::vector<std::thread> threads;
  for (int i = 0; i < kMembers; ++i) {
    threads.emplace_back([&broker, &synced, i] { synced += BusyMember(broker, i).Run(kRounds); });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_GT(synced, 0);
  for (int i = 0; i < kMembers; ++i) {
    EXPECT_EQ(testing::Committed(client, "own" + std::to_string(i), "orders", i), kRounds - 1);
  }
  broker.Restart();
  testing::RawClient after = broker.Connect();
  for (int i = 0; i < kMembers; ++i) {
    const std::string group = "own" + std::to_string(i);
    testing::WaitForGroups(after, {group});
    EXPECT_EQ(testing::Committed(after, group, "orders", i), kRounds - 1);
  }
}

// Topics come and go under groups that commit to them: no offset outlives its topic.
TEST(GroupCoordinatorTest, TopicsAreDeletedWhileGroupsCommit) {
  testing::InProcessBroker broker({.properties = {}, .event_loops = 2});
  testing::RawClient client = broker.Connect();
  testing::CreateTopic(client, "kept", 1);
  testing::FindGroup(client);
  std::atomic<bool> done = false;
  std::thread committer([&broker, &done] {
    testing::RawClient other = broker.Connect();
    for (int i = 0; !done; ++i) {
      const std::string group = "g" + std::to_string(i % 7);
      testing::Commit(other, group, "fleeting", 0, i);
      testing::Commit(other, group, "kept", 0, i);
    }
  });
  for (int i = 0; i < 10; ++i) {
    testing::CreateTopic(client, "fleeting", 1);
    while (testing::Committed(client, "g3", "fleeting", 0) < 0) {
    }
    protocol::DeleteTopicsRequest request;
    request.topic_names = {"fleeting"};
    request.timeout_ms = 10'000;
    client.Call<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>(request, 5);
  }
  done = true;
  committer.join();
  testing::CreateTopic(client, "fleeting", 1);
  for (int i = 0; i < 7; ++i) {
    EXPECT_EQ(testing::Committed(client, "g" + std::to_string(i), "fleeting", 0), -1);
  }
  EXPECT_GE(testing::Committed(client, "g3", "kept", 0), 0);
}

// The two partitions of an offsets topic, both of which this broker leads.
class OffsetsTopicHere final : public PartitionTable {
 public:
  testing::FakePartitionLog& log(std::size_t partition) { return *logs_.at(partition); }
  // Runs once, when somebody looks for the second partition.
  void SetMeanwhile(std::function<void()> meanwhile) { meanwhile_ = std::move(meanwhile); }

  PartitionPtr Find(std::string_view, PartitionId id) const override {
    const auto index = static_cast<std::size_t>(id.value());
    if (index == 1) {
      if (const auto meanwhile = std::exchange(meanwhile_, nullptr)) meanwhile();
    }
    return std::make_shared<const Partition>(
        Partition{.tp = {kOffsetsTopic, id},
                  .topic_id = {},
                  .leader_epoch = LeaderEpoch(0),
                  .log = logs_.at(index),
                  .config = std::make_shared<const TopicConfig>()});
  }
  PartitionPtr FindReplica(std::string_view topic, PartitionId id) const override {
    return Find(topic, id);
  }
  bool IsOffline(std::string_view, PartitionId) const override { return false; }
  ServedTopics Topics(std::size_t) const override { return {}; }

 private:
  static std::shared_ptr<testing::FakePartitionLog> NewLog(int id) {
    auto log =
        std::make_shared<testing::FakePartitionLog>(TopicPartition{kOffsetsTopic, PartitionId(id)});
    log->SetAppends(testing::FakePartitionLog::Appends::kTaken);
    return log;
  }

  const std::vector<std::shared_ptr<testing::FakePartitionLog>> logs_{NewLog(0), NewLog(1)};
  mutable std::function<void()> meanwhile_;
};

void AppendAsIs(testing::FakePartitionLog& log, std::string batch) {
  const records::ValidationRules rules{.origin = records::AppendOrigin::kCoordinator};
  log.Append(records::ValidateForAppend(SharedBytes::Own(std::move(batch)), rules, 1000).value(),
             [](const Result<engine::AppendResult>& done) { EXPECT_TRUE(done.has_value()); });
}

// The offsets of the transaction stayed pending for ever: their marker came behind what had been
// read, and before the groups could be found.
TEST(GroupCoordinatorTest, AMarkerThatComesWhileABrokerTakesOverCounts) {
  constexpr ProducerId kProducer(7);
  const std::string group = "h";  // of the first partition
  const TopicPartition orders{"orders", PartitionId(0)};
  const BrokerConfig config;
  std::promise<void> is_read;
  boost::asio::io_context loop;
  testing::FakeMetadata metadata;
  metadata.AddTopic("orders", {1});
  metadata.AddTopic(kOffsetsTopic, {1, 1});
  OffsetsTopicHere partitions;
  WorkQueues queues({"data"});
  HeldSharePersister persister;
  GroupCoordinator coordinator({.config = config,
                                .clock = Clock::System(),
                                .metadata = metadata,
                                .partitions = partitions,
                                .queues = queues,
                                .timers = loop.get_executor(),
                                .share_persister = persister});

  records::BatchBuilder offsets(
      {.producer_id = kProducer, .producer_epoch = 0, .is_transactional = true});
  const CoordinatorRecord record = OffsetRecord(group, orders, {.offset = Offset(6)}).value();
  offsets.Add(record.key, record.value, 1000);
  AppendAsIs(partitions.log(0), offsets.Build().value());
  partitions.log(0).SetMeanwhile([&is_read] { is_read.set_value(); });
  partitions.SetMeanwhile([&] {
    is_read.get_future().wait_for(std::chrono::milliseconds(100));  // it should not be, yet
    AppendAsIs(partitions.log(0), records::BuildMarkerBatch({.type = records::ControlType::kCommit},
                                                            kProducer, 0, 1000));
    coordinator.EndTransaction(PartitionId(0), kProducer, TransactionEnd::kCommit);
  });

  coordinator.Start();
  while (coordinator.IsLoading()) std::this_thread::yield();
  OffsetReader reader;
  reader.wants_stable = true;
  const FetchedOffsets fetched = coordinator.FetchOffsets(group, {orders}, reader);
  coordinator.Stop();
  queues.Join();
  ASSERT_EQ(fetched.offsets.size(), 1U);
  EXPECT_FALSE(fetched.offsets[0].is_unstable);
  ASSERT_TRUE(fetched.offsets[0].offset.has_value());
  EXPECT_EQ(fetched.offsets[0].offset->offset, Offset(6));
}

}  // namespace
}  // namespace gneiss::server
