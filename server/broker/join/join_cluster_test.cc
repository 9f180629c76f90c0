// SPDX-License-Identifier: Apache-2.0
#include "server/broker/join/join_cluster.h"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/batches.h"
#include "protocol/base/mutex.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/offset_commit.h"
#include "server/broker/join/group_move.h"
#include "server/cluster/controller/join_state.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/fake_quorum.h"
#include "server/testing/group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using engine::testing::BatchOf;
using engine::testing::Values;
using protocol::AllocateProducerIdsRequest;
using protocol::AllocateProducerIdsResponse;
using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;
using protocol::ErrorCode;
using std::chrono::milliseconds;
using ::testing::ElementsAre;
using testing::FakeQuorum;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Step = JoinState::Step;

constexpr BrokerId kSelf{7};
constexpr std::int64_t kIdsPerBlock = 1000;

// A broker that ran alone, with records in orders-0 and orders-1, and a cluster without brokers.
class JoinClusterTest : public ::testing::Test {
 protected:
  JoinClusterTest() {
    testing::RawClient client = alone_.Connect();
    old_id_ = testing::CreateTopic(client, "orders", 2, {{"retention.ms", "-1"}});
    Append(0, {"a", "b"});
    Append(1, {"c"});
    Script();
    quorum_.Write({protocol::NoOpRecord()});  // a quorum that leads has written something
    config_.node_id = kSelf;
    config_.log_dirs = {alone_.data_dir()};
    config_.offsets_topic_replication_factor = 1;
    config_.quorum.emplace();
    config_.quorum->servers = {quorum_.address()};
    config_.quorum->heartbeat_interval = milliseconds(10);
    config_.quorum->registration_timeout = FakeQuorum::kPatience;
  }

  void Append(std::int32_t partition, const Values& values,
              const engine::testing::From& from = {}) {
    const PartitionPtr found = alone_.broker().partitions().Find("orders", PartitionId(partition));
    ASSERT_NE(found, nullptr);
    ASSERT_TRUE(engine::testing::AppendAndWait(*found->log, BatchOf(values, from)));
  }

  // The first block of ids is used from then on.
  void GiveProducerId() {
    protocol::InitProducerIdRequest request;
    request.transactional_id = std::nullopt;
    testing::RawClient client = alone_.Connect();
    const auto given =
        client.Call<protocol::InitProducerIdRequest, protocol::InitProducerIdResponse>(request, 4);
    EXPECT_EQ(given.error_code, 0);
  }

  void Script() {
    quorum_.node().On<CreateTopicsRequest, CreateTopicsResponse>(
        [this](const CreateTopicsRequest& request, auto) {
          return std::optional(request.validate_only ? Validate(request) : Create(request));
        });
    quorum_.node().On<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(
        [this](const AllocateProducerIdsRequest&,
               auto) -> std::optional<AllocateProducerIdsResponse> {
          AllocateProducerIdsResponse block;
          if (refuses_ids_) block.error_code = ToWire(ErrorCode::kClusterAuthorizationFailed);
          block.producer_id_start = next_id_.fetch_add(kIdsPerBlock);
          block.producer_id_len = kIdsPerBlock;
          return block;
        });
  }
  CreateTopicsResponse Validate(const CreateTopicsRequest& request) {
    CreateTopicsResponse response;
    for (const auto& topic : request.topics) {
      auto& checked = response.topics.emplace_back();
      checked.name = topic.name;
      checked.error_code =
          refusals_left_-- > 0 ? ToWire(ErrorCode::kInvalidConfig) : validation_.load();
      checked.error_message = "Unknown topic config name: such.ms";
    }
    return response;
  }
  CreateTopicsResponse Create(const CreateTopicsRequest& request) {
    CreateTopicsResponse response;
    for (const auto& topic : request.topics) {
      const protocol::TopicRecord record = testing::Topic(topic.name);
      std::vector<MetadataRecord> records{record};
      for (const auto& assigned : topic.assignments) {
        protocol::PartitionRecord partition;
        partition.topic_id = record.topic_id;
        partition.partition_id = assigned.partition_index;
        partition.replicas = partition.isr = assigned.broker_ids;
        partition.leader = assigned.broker_ids.front();
        partition.leader_epoch = partition.partition_epoch = 0;
        records.emplace_back(partition);
      }
      quorum_.Write(records);
      auto& made = response.topics.emplace_back();
      made.name = topic.name;
      made.topic_id = record.topic_id;
      const MutexLock lock(mutex_);
      created_.push_back(topic);
      new_id_ = record.topic_id;
    }
    return response;
  }

  engine::EngineOptions EngineOptions() const {
    engine::EngineOptions options;
    options.data_dirs = config_.log_dirs;
    options.metadata_dir = config_.log_dirs.front();
    return options;
  }
  // With the broker stopped.
  Status Join() {
    return JoinCluster({.config = config_,
                        .engine = EngineOptions(),
                        .listeners = {{"PLAINTEXT", {}, "127.0.0.1", 4711}},
                        .controllers = {}});
  }
  // Why it does not join. The data are the broker's own afterwards, and nobody has heard of it.
  std::string Refusal() {
    alone_.Stop();
    const Status joined = Join();
    alone_.Start();
    EXPECT_NE(alone_.broker().partitions().Find("orders", PartitionId(0)), nullptr);
    EXPECT_THAT(quorum_.registrations(), IsEmpty());
    return joined ? "joined" : joined.error().detail;
  }

  std::vector<CreateTopicsRequest::CreatableTopic> created() const {
    const MutexLock lock(mutex_);
    return created_;
  }
  Uuid new_id() const {
    const MutexLock lock(mutex_);
    return new_id_;
  }
  static Values ReadAll(engine::Engine& engine, const Uuid& topic, std::int32_t partition) {
    const auto log =
        engine.OpenPartition({"orders", PartitionId(partition)}, topic, engine::testing::kForEver);
    EXPECT_TRUE(log.has_value());
    const auto view = (*log)->Read(
        Offset(0), {.bytes_max = 1 << 20, .upper_bound = (*log)->offsets().high_watermark});
    return view ? engine::testing::ValuesOf(*view) : Values{"unreadable"};
  }

  testing::InProcessBroker alone_;
  FakeQuorum quorum_;
  BrokerConfig config_;
  Uuid old_id_;
  std::atomic<bool> refuses_ids_ = false;
  std::atomic<std::int16_t> validation_ = 0;
  std::atomic<int> refusals_left_ = 0;
  std::atomic<std::int64_t> next_id_ = 0;
  mutable Mutex mutex_;
  std::vector<CreateTopicsRequest::CreatableTopic> created_ GUARDED_BY(mutex_);
  Uuid new_id_ GUARDED_BY(mutex_);
};

TEST_F(JoinClusterTest, TheDataBelongToNewTopicsOfTheSameNames) {
  alone_.Stop();
  const Status joined = Join();
  ASSERT_TRUE(joined) << joined.error().detail;
  ASSERT_EQ(created().size(), 1U);
  EXPECT_EQ(created()[0].assignments.size(), 2U);
  EXPECT_EQ(created()[0].assignments[1].broker_ids, std::vector{kSelf.value()});
  EXPECT_THAT(created()[0].configs,
              ElementsAre(CreateTopicsRequest::CreatableTopicConfig{"retention.ms", "-1"}));

  const auto engine = engine::Engine::Open(EngineOptions());
  ASSERT_TRUE(engine.has_value()) << engine.error().detail;
  EXPECT_EQ(ReadAll(**engine, new_id(), 0), (Values{"a", "b"}));
  EXPECT_EQ(ReadAll(**engine, new_id(), 1), Values{"c"});
  engine::MetadataLog& log = (*engine)->metadata_log();
  EXPECT_EQ(log.GetProperty("cluster.id").value(), FakeQuorum::kClusterId);
  EXPECT_EQ(log.GetProperty("node.id").value(), "7");
  EXPECT_EQ(ReadJoinState(log)->step, Step::kMoveGroups);
  ASSERT_TRUE((*engine)->Close());
}

TEST_F(JoinClusterTest, AMemberIsOneAlready) {
  alone_.Stop();
  ASSERT_TRUE(Join());
  quorum_.Stop();
  EXPECT_TRUE(Join());  // nobody is asked
}

TEST_F(JoinClusterTest, ATopicThatTheClusterHasIsRefused) {
  quorum_.Write({testing::Topic("orders")});
  EXPECT_THAT(Refusal(), HasSubstr("the cluster has a topic orders already"));
}

TEST_F(JoinClusterTest, AnOpenTransactionIsRefused) {
  Append(1, {"open"}, {.producer_id = 1, .transactional = true});
  EXPECT_THAT(Refusal(), HasSubstr("a transaction is open in orders-1"));
}

TEST_F(JoinClusterTest, ASettingThatTheClusterDoesNotKnowIsRefused) {
  validation_ = ToWire(ErrorCode::kInvalidConfig);
  EXPECT_THAT(Refusal(), HasSubstr("rejects topic orders: Unknown topic config name"));
}

TEST_F(JoinClusterTest, ARefusalIsRetriedWhileABrokerHasYetToRegisterItsFeatures) {
  protocol::RegisterBrokerRecord starting;
  starting.broker_id = 1;
  starting.fenced = true;
  quorum_.Write({starting});
  refusals_left_ = 2;
  alone_.Stop();
  const Status joined = Join();
  EXPECT_TRUE(joined) << joined.error().detail;
}

// Some would come from the cluster, and some have come from the broker alone.
TEST_F(JoinClusterTest, WhatDecidesWhichRecordsGoStaysAsItWas) {
  protocol::IncrementalAlterConfigsRequest request;
  auto& broker = request.resources.emplace_back();
  broker.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
  broker.resource_name = "1";
  auto& setting = broker.configs.emplace_back();
  setting.name = "log.retention.bytes";
  setting.value = "123456789";
  testing::RawClient client = alone_.Connect();
  const auto altered = client.Call<protocol::IncrementalAlterConfigsRequest,
                                   protocol::IncrementalAlterConfigsResponse>(request, 1);
  ASSERT_EQ(altered.responses.at(0).error_code, 0);
  protocol::ConfigRecord of_cluster;
  of_cluster.resource_type = broker.resource_type;
  of_cluster.name = "log.cleanup.policy";
  of_cluster.value = "compact";
  quorum_.Write({of_cluster});
  alone_.Stop();
  ASSERT_TRUE(Join());
  using Config = CreateTopicsRequest::CreatableTopicConfig;
  EXPECT_THAT(created().at(0).configs,
              ElementsAre(Config{"cleanup.policy", "delete"},
                          Config{"retention.bytes", "123456789"}, Config{"retention.ms", "-1"}));
}

// It was a member, and has left without the controllers.
TEST_F(JoinClusterTest, AnInternalTopicThatTheClusterHasByTheSameIdIsRefused) {
  testing::RawClient client = alone_.Connect();
  testing::FindGroup(client);
  protocol::TopicRecord same = testing::Topic(kOffsetsTopic);
  same.topic_id = alone_.broker().partitions().Find(kOffsetsTopic, PartitionId(0))->topic_id;
  quorum_.Write({same});
  EXPECT_THAT(Refusal(), HasSubstr("this broker was part of the cluster"));

  protocol::DeleteTopicsRequest request;
  request.topics.emplace_back().name = kOffsetsTopic;
  request.timeout_ms = 30'000;
  testing::RawClient again = alone_.Connect();
  const auto deleted =
      again.Call<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>(request, 6);
  ASSERT_EQ(deleted.responses.at(0).error_code, 0);
  alone_.Stop();
  EXPECT_TRUE(Join());
}

TEST_F(JoinClusterTest, GroupsNeedLeadersForTheirOffsets) {
  testing::RawClient client = alone_.Connect();
  testing::FindGroup(client);
  const protocol::TopicRecord topic = testing::Topic(kOffsetsTopic);
  protocol::PartitionRecord partition;
  partition.topic_id = topic.topic_id;
  partition.partition_id = 0;
  partition.replicas = partition.isr = {9};
  partition.leader = -1;
  quorum_.Write({topic, partition});
  EXPECT_THAT(Refusal(), HasSubstr("partitions without a leader"));
}

TEST_F(JoinClusterTest, GroupsNeedBrokersForTheirOffsets) {
  testing::RawClient client = alone_.Connect();
  testing::FindGroup(client);
  config_.offsets_topic_replication_factor = 3;
  EXPECT_THAT(Refusal(), HasSubstr("offsets.topic.replication.factor=3"));
}

// The topics are made then, and nothing else is done.
TEST_F(JoinClusterTest, TheSameCommandGoesOnWhereItWas) {
  refuses_ids_ = true;
  Append(0, {"x"}, {.producer_id = 1});
  GiveProducerId();
  alone_.Stop();
  EXPECT_FALSE(Join());
  EXPECT_THROW(alone_.Start(), std::runtime_error);  // half of the way is not alone

  refuses_ids_ = false;
  const Status joined = Join();
  ASSERT_TRUE(joined) << joined.error().detail;
  EXPECT_EQ(created().size(), 1U);
  const auto engine = engine::Engine::Open(EngineOptions());
  ASSERT_TRUE(engine.has_value());
  EXPECT_EQ(ReadAll(**engine, new_id(), 1), Values{"c"});
  ASSERT_TRUE((*engine)->Close());
}

// Others have been given ids up to 500'000 already.
TEST_F(JoinClusterTest, ProducersOfIdsThatOthersHaveAreForgotten) {
  Append(0, {"x"}, {.producer_id = 1});
  GiveProducerId();
  alone_.Stop();
  next_id_ = 500'000;
  ASSERT_TRUE(Join());
  const auto engine = engine::Engine::Open(EngineOptions());
  ASSERT_TRUE(engine.has_value());
  const auto log =
      (*engine)->OpenPartition({"orders", PartitionId(0)}, new_id(), engine::testing::kForEver);
  EXPECT_THAT((*log)->ActiveProducers(), IsEmpty());
  ASSERT_TRUE((*engine)->Close());
}

TEST_F(JoinClusterTest, GroupsGoOnAtTheirOffsets) {
  testing::RawClient client = alone_.Connect();
  testing::FindGroup(client, "readers");
  ASSERT_EQ(testing::Commit(client, "readers", "orders", 1, 1), 0);
  alone_.Stop();
  ASSERT_TRUE(Join());

  testing::FakeNode node;
  node.On<protocol::FindCoordinatorRequest, protocol::FindCoordinatorResponse>(
      [](const auto& request, auto) {
        protocol::FindCoordinatorResponse response;
        auto& found = response.coordinators.emplace_back();
        found.key = request.coordinator_keys.at(0);
        found.node_id = kSelf.value();
        return std::optional(response);
      });
  Mutex mutex;
  std::vector<protocol::OffsetCommitRequest> commits;
  node.On<protocol::OffsetCommitRequest, protocol::OffsetCommitResponse>(
      [&](const protocol::OffsetCommitRequest& request, auto) {
        const MutexLock lock(mutex);
        commits.push_back(request);
        protocol::OffsetCommitResponse response;
        const bool is_first = commits.size() == 1;  // the coordinator loads its partition still
        const auto error = is_first ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNone;
        for (const auto& topic : request.topics) {
          response.topics.push_back({topic.name, topic.topic_id, {}});
          for (const auto& partition : topic.partitions)
            response.topics.back().partitions.push_back({partition.partition_index, ToWire(error)});
        }
        return std::optional(response);
      });
  testing::FakeMetadata metadata;
  metadata.AddBroker(kSelf.value(), node.port());
  metadata.AddTopic("orders", {kSelf.value(), kSelf.value()});
  PeerCalls brokers({.metadata = metadata, .listener = "PLAINTEXT", .options = {}});

  const auto engine = engine::Engine::Open(EngineOptions());
  ASSERT_TRUE(engine.has_value());
  auto move = GroupMove::Begin(**engine);
  ASSERT_TRUE(move.has_value()) << move.error().detail;
  ASSERT_NE(*move, nullptr);
  const Status moved = (*move)->Finish({.metadata = metadata, .brokers = brokers, .self = kSelf});
  ASSERT_TRUE(moved) << moved.error().detail;
  ASSERT_EQ(commits.size(), 2U);
  EXPECT_EQ(commits[1].group_id, "readers");
  EXPECT_EQ(commits[1].topics.at(0).topic_id, metadata.image()->FindTopic("orders")->id);
  EXPECT_EQ(commits[1].topics.at(0).partitions.at(0).partition_index, 1);
  EXPECT_EQ(commits[1].topics.at(0).partitions.at(0).committed_offset, 1);
  // Once.
  EXPECT_EQ(GroupMove::Begin(**engine).value(), nullptr);
  ASSERT_TRUE((*engine)->Close());
}

}  // namespace
}  // namespace gneiss::server
