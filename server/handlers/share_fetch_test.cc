// SPDX-License-Identifier: Apache-2.0
#include "protocol/messages/share_fetch.h"

#include <future>
#include <thread>

#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/records/control_record.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/data_test.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server::testing {
namespace {

using protocol::ShareAcknowledgeRequest;
using protocol::ShareAcknowledgeResponse;
using protocol::ShareFetchRequest;
using protocol::ShareFetchResponse;

class ShareFetchTest : public DataTest {
 protected:
  void SetUp() override {
    std::promise<ErrorCode> promise;
    std::future<ErrorCode> initialized = promise.get_future();
    broker_.broker().share_persister().Submit(
        {ShareStateOperation::kInitialize, {"g", topic_id_, PartitionId(0)}, {.start_offset = 0}},
        [done = std::move(promise)](const ShareStateResult& result) mutable {
          done.set_value(result.error);
        });
    ASSERT_EQ(initialized.get(), ErrorCode::kNone);
    Append("t", {"a", "b", "c"});
  }

  template <class Request>
  Request RequestOf(const std::string& member, std::int32_t epoch) const {
    Request request;
    request.group_id = "g";
    request.member_id = member;
    request.share_session_epoch = epoch;
    request.topics.emplace_back().topic_id = topic_id_;
    request.topics[0].partitions.emplace_back();
    return request;
  }
  // Opens a session. Returns the acquired ranges as "first-last:delivery count".
  std::string Acquire(RawClient& client, const std::string& member, int max_records = 10) const {
    auto request = RequestOf<ShareFetchRequest>(member, 0);
    request.max_wait_ms = 20'000;
    request.max_records = max_records;
    request.batch_size = max_records;
    request.share_acquire_mode = 1;
    const auto response = client.Call<ShareFetchRequest, ShareFetchResponse>(request, 2);
    const auto& partition = response.responses.at(0).partitions.at(0);
    EXPECT_FALSE(partition.records.empty()) << response.Describe();
    std::string text;
    for (const auto& range : partition.acquired_records) {
      if (!text.empty()) text += ' ';
      text += std::to_string(range.first_offset) + "-" + std::to_string(range.last_offset) + ":" +
              std::to_string(range.delivery_count);
    }
    return text;
  }
  ErrorCode Accept(const std::string& member, std::int32_t epoch, std::int64_t offset) {
    auto request = RequestOf<ShareAcknowledgeRequest>(member, epoch);
    request.topics[0].partitions[0].acknowledgement_batches.push_back({offset, offset, {1}});
    const auto response =
        client_.Call<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(request, 2);
    if (response.error_code != 0) return static_cast<ErrorCode>(response.error_code);
    return static_cast<ErrorCode>(response.responses.at(0).partitions.at(0).error_code);
  }
  void UseReadCommitted() {
    constexpr std::int8_t kGroupResource = 32;
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {kGroupResource, "g", {{"share.isolation.level", 0, "read_committed"}}});
    const auto response =
        client_.Call<decltype(request), protocol::IncrementalAlterConfigsResponse>(request, 1);
    ASSERT_EQ(response.responses.at(0).error_code, 0);
  }
  // Bypasses the transaction coordinator.
  void AppendToLog(std::string batch) {
    std::promise<bool> promise;
    std::future<bool> appended = promise.get_future();
    const PartitionPtr partition = broker_.broker().partitions().Find("t", PartitionId(0));
    partition->log->Append(
        ReadyToAppend(std::move(batch)),
        [done = std::move(promise)](const Result<engine::AppendResult>& result) mutable {
          done.set_value(result.has_value());
        });
    ASSERT_TRUE(appended.get());
  }
  void AppendTransactional(std::int64_t producer, std::int32_t sequence) {
    AppendToLog(MakeBatch({"x"}, {.producer_id = producer,
                                  .producer_epoch = 0,
                                  .base_sequence = sequence,
                                  .transactional = true}));
  }
  void EndTransaction(std::int64_t producer, records::ControlType type) {
    AppendToLog(
        records::BuildMarkerBatch({.type = type}, ProducerId(producer), 0, BatchShape().timestamp));
  }

  const Uuid topic_id_ = CreateTopic("t");
};

TEST_F(ShareFetchTest, OnlyTheHolderAcknowledgesAndThatSurvivesARestart) {
  EXPECT_EQ(Acquire(client_, "a", 1), "0-0:1");
  EXPECT_EQ(Acquire(client_, "b"), "1-2:1");
  EXPECT_EQ(Accept("b", 1, 0), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(Accept("a", 1, 0), ErrorCode::kNone);
  broker_.Restart();
  RawClient client = broker_.Connect();
  EXPECT_EQ(Acquire(client, "c").substr(0, 4), "1-2:");
}

TEST_F(ShareFetchTest, TheFinalEpochAcknowledgesAndReleasesTheRest) {
  EXPECT_EQ(Acquire(client_, "a"), "0-2:1");
  EXPECT_EQ(Accept("a", 0, 0), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(Accept("a", -1, 0), ErrorCode::kNone);
  EXPECT_EQ(Accept("a", 1, 1), ErrorCode::kShareSessionNotFound);
  EXPECT_EQ(Acquire(client_, "b"), "1-2:2");
}

TEST_F(ShareFetchTest, AClosedConnectionReleasesItsRecords) {
  {
    RawClient client = broker_.Connect();
    EXPECT_EQ(Acquire(client, "a"), "0-2:1");
  }
  EXPECT_EQ(Acquire(client_, "b"), "0-2:2");
}

TEST_F(ShareFetchTest, AMemberThatReconnectsGetsItsRecordsAgain) {
  {
    RawClient client = broker_.Connect();
    EXPECT_EQ(Acquire(client, "a"), "0-2:1");
  }
  // A wrong epoch changes nothing, and shows when the broker has seen the connection close.
  while (Accept("a", 7, 0) == ErrorCode::kInvalidShareSessionEpoch) std::this_thread::yield();
  EXPECT_EQ(Acquire(client_, "a"), "0-2:2");
}

TEST_F(ShareFetchTest, ReadCommittedWaitsForOpenTransactionsAndSkipsAbortedOnes) {
  UseReadCommitted();
  AppendTransactional(1, 0);  // offset 3
  AppendTransactional(2, 0);
  EXPECT_EQ(Acquire(client_, "a"), "0-2:1");
  AppendTransactional(1, 1);  // offset 5
  EndTransaction(1, records::ControlType::kAbort);
  AppendTransactional(1, 2);
  EndTransaction(1, records::ControlType::kCommit);
  EndTransaction(2, records::ControlType::kCommit);
  EXPECT_EQ(Acquire(client_, "a"), "4-4:1 6-9:1");
}

TEST_F(ShareFetchTest, OneFetchSkipsALongAbortedTransaction) {
  UseReadCommitted();
  EXPECT_EQ(Acquire(client_, "a"), "0-2:1");
  for (int sequence = 0; sequence < 50; ++sequence) AppendTransactional(1, sequence);
  EndTransaction(1, records::ControlType::kAbort);
  EXPECT_EQ(Acquire(client_, "a", 1), "53-53:1");
}

}  // namespace
}  // namespace gneiss::server::testing
