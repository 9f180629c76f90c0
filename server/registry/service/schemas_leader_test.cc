// SPDX-License-Identifier: Apache-2.0
#include "server/registry/service/schemas_leader.h"

#include <future>

#include <gtest/gtest.h>

#include "engine/testing/batches.h"
#include "engine/testing/manual_clock.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/registry/service/schema_registry.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

class SchemasLeaderTest : public ::testing::Test {
 protected:
  SchemasLeader::Request ReadAt(std::int64_t offset) {
    SchemasLeader::Request request;
    request.topic_id = node_.broker().metadata().image()->FindTopic("_schemas")->id;
    request.offset = offset;
    request.last_fetched_epoch = offset == 0 ? -1 : 0;
    return request;
  }

  bool Append(std::int32_t broker_id, std::int64_t offset) {
    SchemasLeader::Request request = ReadAt(offset);
    request.broker_id = broker_id;
    request.records.emplace_back().key = SharedBytes::Own(std::string("key"));
    return leader_.Sync(request).appended;
  }

  testing::InProcessBroker node_{
      {.properties = {{"schema.registry.listeners", "http://127.0.0.1:0"}}}};
  engine::testing::ManualClock clock_;
  SchemasLeader leader_{"_schemas", node_.broker().partitions(), clock_,
                        [](const ReplicaSet&) { return false; }};
};

TEST(ReadSchemasTest, AnAbortedRecordThatIsDeletedDuringTheReadIsNotServed) {
  const auto log =
      std::make_shared<testing::MemoryPartitionLog>(TopicPartition{"t", PartitionId(0)});
  const engine::testing::From producer{.producer_id = 7, .transactional = true};
  log->Put(engine::testing::BatchOf({"aborted"}, producer));
  log->Put(engine::testing::MarkerOf(records::ControlType::kAbort, producer));
  log->Put();
  int calls = 0;
  log->SetReadHook([&](Offset) {
    if (++calls == 2)  // the read has its batches
      log->AdvanceLogStart(Offset(2), [](const Result<Offset>& moved) { EXPECT_TRUE(moved); });
    return Status();
  });
  const auto read = ReadSchemas(*log, Offset(0)).value();
  EXPECT_EQ(read.batches.size(), 1U);
  EXPECT_EQ(read.next_offset, 3);
}

TEST_F(SchemasLeaderTest, AppendsOnlyAtTheLogEnd) {
  EXPECT_TRUE(Append(1, 0));
  EXPECT_FALSE(Append(1, 0));
  EXPECT_FALSE(Append(1, 2));
  EXPECT_TRUE(Append(1, 1));
  const auto read = leader_.Sync(ReadAt(0));
  EXPECT_EQ(read.batches.size(), 2U);
  EXPECT_EQ(read.next_offset, 2);
}

TEST_F(SchemasLeaderTest, ARejectedWriterGoesNextUnlessItStopsRetrying) {
  ASSERT_TRUE(Append(1, 0));
  EXPECT_FALSE(Append(2, 0));
  EXPECT_FALSE(Append(1, 1));
  EXPECT_TRUE(Append(2, 1));
  EXPECT_FALSE(Append(2, 2));
  clock_.Advance(1000);
  EXPECT_TRUE(Append(2, 2));
}

TEST_F(SchemasLeaderTest, RejectsADivergedLogANewerEpochAndAnotherTopic) {
  ASSERT_TRUE(Append(1, 0));
  SchemasLeader::Request request = ReadAt(1);
  request.last_fetched_epoch = 5;
  EXPECT_EQ(leader_.Sync(request).error_code, ToWire(ErrorCode::kOffsetOutOfRange));
  request = ReadAt(1);
  request.leader_epoch = 1;
  EXPECT_EQ(leader_.Sync(request).error_code, ToWire(ErrorCode::kNotLeaderOrFollower));
  request = ReadAt(1);
  request.topic_id = Uuid();
  EXPECT_EQ(leader_.Sync(request).error_code, ToWire(ErrorCode::kNotLeaderOrFollower));
}

TEST_F(SchemasLeaderTest, DoesNotServeWhileRecordsOfAnEarlierEpochAreQueued) {
  ASSERT_TRUE(Append(1, 0));
  const auto log = node_.broker().partitions().Find("_schemas", PartitionId(0))->log;
  std::promise<void> stalled, resume;
  log->Sync([&stalled, end = resume.get_future()](const Status&) {
    stalled.set_value();
    end.wait();  // on the committer
  });
  stalled.get_future().wait();
  auto queued = engine::testing::StartAppend(*log, engine::testing::BatchOf({"queued"}));
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1)));
  EXPECT_EQ(leader_.Sync(ReadAt(1)).error_code, ToWire(ErrorCode::kNotLeaderOrFollower));
  resume.set_value();
  ASSERT_TRUE(queued.get());
  EXPECT_EQ(leader_.Sync(ReadAt(1)).next_offset, 2);
}

TEST_F(SchemasLeaderTest, AWriteThatLosesTheRaceIsDecidedAgain) {
  SchemaRegistry& service = *node_.broker().schema_registry();
  int runs = 0;
  ASSERT_TRUE(service.Write([&](const registry::State&) {
    if (++runs == 1) EXPECT_TRUE(Append(2, 0));
    return SchemaRegistry::Records{registry::ContextRecord(".run" + std::to_string(runs))};
  }));
  const auto contexts = service.Read([](const registry::State& state) { return state.contexts(); });
  EXPECT_EQ(contexts, decltype(contexts){".run2"});
}

}  // namespace
}  // namespace gneiss::server
