// SPDX-License-Identifier: Apache-2.0
// A broker that copies topic "t" from a scripted upstream with the API versions of Kafka 2.1.
#include <map>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/offset_fetch.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/data_test.h"
#include "server/testing/fake_node.h"
#include "server/testing/forward_models.h"
#include "server/testing/topic_calls.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

using engine::testing::ComesTrue;
using protocol::ErrorCode;
using testing::Values;

std::string BatchAt(std::int64_t offset, const Values& values, testing::BatchShape shape = {}) {
  return testing::WithField(testing::MakeBatch(values, shape), 0, offset);
}

struct ScriptedLog {
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::map<std::int64_t, std::string> batches{};  // by last offset
  std::int32_t leader_epoch = 5;
  std::int64_t first_recent = -1;  // the result of ListOffsets for any timestamp
  std::string cluster_id = "central";
  ErrorCode fetch_error = ErrorCode::kNone;
  ConfigMap configs{};

  void Add(const Values& values, const testing::BatchShape& shape = {}) {
    batches[end + std::ssize(values) - 1] = BatchAt(end, values, shape);
    end += std::ssize(values);
  }
  void TruncateTo(std::int64_t offset) {
    batches.erase(batches.lower_bound(offset), batches.end());
    end = offset;
    ++leader_epoch;
  }
};

class ScriptedUpstream {
 public:
  ScriptedUpstream() {
    Serve<protocol::MetadataRequest, protocol::MetadataResponse>(7);
    Serve<protocol::DescribeConfigsRequest, protocol::DescribeConfigsResponse>(2);
    Serve<protocol::ListOffsetsRequest, protocol::ListOffsetsResponse>(4);
    Serve<protocol::FetchRequest, protocol::FetchResponse>(10);
  }

  void Set(const ScriptedLog& log) {
    const MutexLock lock(mutex_);
    log_ = log;
  }
  testing::FakeNode& node() { return node_; }

 private:
  template <class Request, class Response>
  void Serve(std::int16_t version_max) {
    node_.On<Request, Response>(
        [this](const Request& request, std::int16_t) {
          const MutexLock lock(mutex_);
          return Respond(request, log_);
        },
        version_max);
  }

  protocol::MetadataResponse Respond(const protocol::MetadataRequest&, const ScriptedLog& log) {
    protocol::MetadataResponse response;
    response.cluster_id = log.cluster_id;
    response.brokers.emplace_back().host = "127.0.0.1";
    response.brokers[0].port = node_.port();
    response.topics.emplace_back().name = "t";
    response.topics[0].partitions.emplace_back().leader_epoch = log.leader_epoch;
    return response;
  }

  static protocol::DescribeConfigsResponse Respond(const protocol::DescribeConfigsRequest&,
                                                   const ScriptedLog& log) {
    protocol::DescribeConfigsResponse response;
    auto& result = response.results.emplace_back();
    result.resource_name = "t";
    for (const auto& [name, value] : log.configs) {
      result.configs.emplace_back().name = name;
      result.configs.back().value = value;
    }
    return response;
  }

  static protocol::ListOffsetsResponse Respond(const protocol::ListOffsetsRequest& request,
                                               const ScriptedLog& log) {
    const std::int64_t time = request.topics.at(0).partitions.at(0).timestamp;
    protocol::ListOffsetsResponse response;
    response.topics.emplace_back().name = "t";
    auto& result = response.topics[0].partitions.emplace_back();
    result.offset = time == -1 ? log.end : log.start;
    if (time >= 0) result.offset = log.first_recent;
    return response;
  }

  // Without a fetch session, and without waiting.
  static protocol::FetchResponse Respond(const protocol::FetchRequest& request,
                                         const ScriptedLog& log) {
    EXPECT_EQ(request.replica_id, -1);
    EXPECT_EQ(request.isolation_level, 0);
    const auto& wanted = request.topics.at(0).partitions.at(0);
    ErrorCode error = log.fetch_error;
    if (wanted.current_leader_epoch >= 0 && wanted.current_leader_epoch < log.leader_epoch) {
      error = ErrorCode::kFencedLeaderEpoch;
    } else if (wanted.fetch_offset < log.start || wanted.fetch_offset > log.end) {
      error = ErrorCode::kOffsetOutOfRange;
    }
    protocol::FetchResponse response;
    response.responses.emplace_back().topic = "t";
    auto& data = response.responses[0].partitions.emplace_back();
    data.error_code = static_cast<std::int16_t>(error);
    data.high_watermark = -1;
    if (error != ErrorCode::kNone) return response;
    data.log_start_offset = log.start;
    data.high_watermark = log.end;
    std::string bytes;
    for (const auto& [last, batch] : log.batches) {
      if (last >= wanted.fetch_offset) bytes += batch;
    }
    data.records.emplace(SharedBytes::Own(std::move(bytes)));
    return response;
  }

  Mutex mutex_;
  ScriptedLog log_ GUARDED_BY(mutex_);
  testing::FakeNode node_;
};

class MirrorFaultsTest : public ::testing::Test {
 protected:
  MirrorFaultsTest() {
    log_.Add({"a", "b"});
    log_.Add({"c"});
    // All records have one key: keep the local log cleaner away from them.
    log_.configs["min.compaction.lag.ms"] = "9000000000000";
  }

  void Start(ConfigMap settings) {
    Publish();
    settings.insert({{"upstream.bootstrap.servers", HostAndPort("127.0.0.1", node().port())},
                     {"upstream.groups", ""},
                     {"offsets.topic.num.partitions", "1"}});
    edge_.emplace(testing::InProcessOptions{.properties = std::move(settings)});
  }
  void StartMirror() {
    Start({{"upstream.mirror.topics", "t"}});
    EXPECT_TRUE(Serves(0, {"a", "b", "c"}));
  }
  void Publish() { upstream_.Set(log_); }
  testing::FakeNode& node() { return upstream_.node(); }

  bool HasTopic() {
    auto client = edge_->Connect();
    return testing::Metadata(client, {testing::ByName("t")}).topics.at(0).error_code == 0;
  }
  protocol::FetchResponse::PartitionData Fetch(std::int64_t offset) {
    protocol::FetchRequest request;
    request.topics.emplace_back().topic = "t";
    request.topics[0].partitions.emplace_back().fetch_offset = offset;
    request.topics[0].partitions[0].partition_max_bytes = 1 << 24;
    return edge_->Connect()
        .Call<protocol::FetchRequest, protocol::FetchResponse>(request, 11)
        .responses.at(0)
        .partitions.at(0);
  }
  // Waits until the local log starts at `start` and has just these values.
  bool Serves(std::int64_t start, const Values& expected) {
    return ComesTrue([&] {
      if (!HasTopic()) return false;
      const auto fetched = Fetch(start);
      if (fetched.log_start_offset != start || !fetched.records) return false;
      const SharedBytes bytes = fetched.records->Contiguous();
      records::BatchScanner scanner(bytes.view());
      Values values;
      while (const auto batch = scanner.Next().value())
        std::ranges::move(testing::ValuesInBatch(batch->bytes()), std::back_inserter(values));
      return values == expected;
    });
  }
  UpstreamMetrics::Topic Metrics() {
    return edge_->broker().upstream()->client().metrics().Topics(Clock::System().Now())["t"];
  }
  bool Stops(const std::string& reason) {
    return ComesTrue([&] { return Metrics().stopped_partitions.contains(reason); });
  }
  bool StoresCheckpoint() {
    protocol::OffsetFetchRequest request;
    request.group_id = "gneiss.upstream";
    request.topics.reset();
    auto client = edge_->Connect();
    return ComesTrue([&] {
      return !client.Call<protocol::OffsetFetchRequest, protocol::OffsetFetchResponse>(request, 5)
                  .topics.empty();
    });
  }
  void ExpectNextBatchToStop(const std::string& batch, const std::string& reason) {
    StartMirror();
    log_.batches[log_.end++] = batch;
    Publish();
    EXPECT_TRUE(Stops(reason));
    EXPECT_TRUE(Serves(0, {"a", "b", "c"}));
  }

  ScriptedLog log_;  // upstream's, from the next Publish on
  ScriptedUpstream upstream_;
  std::optional<testing::InProcessBroker> edge_;
};

TEST_F(MirrorFaultsTest, ContinuesAfterACleanElectionWithABatchOfAnySize) {
  StartMirror();
  const std::string large(5 << 20, 'x');
  ++log_.leader_epoch;
  log_.Add({large});
  Publish();
  EXPECT_TRUE(Serves(0, {"a", "b", "c", large}));
}

TEST_F(MirrorFaultsTest, OtherRecordsAfterAnUncleanElectionStopAMirror) {
  StartMirror();
  log_.TruncateTo(2);
  log_.Add({"x"});
  log_.Add({"y"});
  Publish();
  EXPECT_TRUE(Stops("diverged"));
  EXPECT_TRUE(Serves(0, {"a", "b", "c"}));
}

// Once retention has passed the local log end offset, upstream no longer shows the truncation.
TEST_F(MirrorFaultsTest, AStoppedMirrorKeepsWhatUpstreamLostOverARestart) {
  StartMirror();
  log_.TruncateTo(2);
  Publish();
  ASSERT_TRUE(Stops("truncated"));
  ASSERT_TRUE(StoresCheckpoint());
  log_.start = log_.end = 10;
  Publish();
  edge_->Restart();
  EXPECT_TRUE(Stops("truncated"));
  EXPECT_TRUE(Serves(0, {"a", "b", "c"}));
}

TEST_F(MirrorFaultsTest, AnotherClusterAtTheAddressDoesNotEmptyAMirror) {
  StartMirror();
  log_ = {.start = 10, .end = 10, .cluster_id = "other"};
  Publish();
  node().CloseConnections();
  EXPECT_TRUE(Stops("other_cluster"));
  EXPECT_TRUE(Serves(0, {"a", "b", "c"}));
}

TEST_F(MirrorFaultsTest, TheLogStartFollowsAndAGapEndsOpenTransactions) {
  StartMirror();
  log_.start = 2;
  log_.Add({"d"},
           {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  Publish();
  ASSERT_TRUE(Serves(2, {"c", "d"}));
  EXPECT_EQ(Fetch(2).last_stable_offset, 3);
  log_.end = 9;
  log_.Add({"e", "f"});
  log_.start = 10;  // within the batch
  Publish();
  ASSERT_TRUE(Serves(10, {"e", "f"}));
  EXPECT_EQ(Fetch(10).last_stable_offset, 11);
  EXPECT_EQ(Metrics().dropped_records, 6);
}

TEST_F(MirrorFaultsTest, ACompactedMirrorTakesGapsWithinDeleteRetention) {
  log_.configs["cleanup.policy"] = "compact";
  StartMirror();
  ASSERT_TRUE(StoresCheckpoint());
  edge_->Stop();
  log_.batches.clear();
  log_.end = 10;
  log_.Add({"d"});
  Publish();
  edge_->Start();
  EXPECT_TRUE(Serves(0, {"a", "b", "c", "d"}));
}

TEST_F(MirrorFaultsTest, AGapAfterDeleteRetentionStopsACompactedMirror) {
  log_.configs["cleanup.policy"] = "compact";
  log_.configs["delete.retention.ms"] = "0";
  StartMirror();
  ASSERT_TRUE(StoresCheckpoint());
  edge_->Stop();
  log_.end = 10;
  log_.Add({"d"});
  Publish();
  edge_->Start();
  EXPECT_TRUE(Stops("missed_tombstones"));
}

TEST_F(MirrorFaultsTest, AWrongCrcStopsThePartition) {
  std::string batch = BatchAt(3, {"d"});
  batch.back() ^= 1;
  ExpectNextBatchToStop(batch, "invalid_batch");
}

TEST_F(MirrorFaultsTest, AnImpossibleGapStopsThePartition) {
  ExpectNextBatchToStop(BatchAt(std::int64_t{1} << 60, {"d"}), "invalid_batch");
}

TEST_F(MirrorFaultsTest, AnOldMessageFormatStopsThePartition) {
  ExpectNextBatchToStop(
      testing::WithField(BatchAt(3, {"d"}), records::kMagicPosition, std::int8_t{1}), "old_format");
}

TEST_F(MirrorFaultsTest, AMirrorResumesWhenReadIsGrantedAgain) {
  StartMirror();
  log_.fetch_error = ErrorCode::kTopicAuthorizationFailed;
  Publish();
  ASSERT_TRUE(Stops("not_authorized"));
  log_.fetch_error = ErrorCode::kNone;
  ++log_.leader_epoch;  // a new leader is tried at once
  log_.Add({"d"});
  Publish();
  edge_->broker().upstream()->client().RequestRefresh("t");
  EXPECT_TRUE(Serves(0, {"a", "b", "c", "d"}));
  EXPECT_TRUE(ComesTrue([&] { return Metrics().stopped_partitions.empty(); }));
}

TEST_F(MirrorFaultsTest, ACacheStartsAtTheFirstFetchAndIsEmptiedWhenItDiverges) {
  Start({});
  ASSERT_TRUE(ComesTrue([&] { return HasTopic(); }));
  edge_->Restart();
  EXPECT_EQ(node().calls(protocol::FetchRequest::kApiKey), 0U);
  ASSERT_TRUE(Serves(0, {"a", "b", "c"}));
  log_.TruncateTo(2);
  log_.Add({"x"});
  Publish();
  EXPECT_TRUE(Serves(0, {"a", "b", "x"}));
}

TEST_F(MirrorFaultsTest, ACacheStartsAtItsRetentionAndDropsOlderRecords) {
  log_.batches.begin()->second.back() ^= 1;  // would stop the partition if it were fetched
  log_.first_recent = 2;                     // "c" has expired since
  log_.Add({"d"}, {.timestamp = Clock::System().WallMs()});
  Start({{"upstream.cache.retention.ms", "3600000"}, {"upstream.refresh.ms", "100"}});
  ASSERT_TRUE(ComesTrue([&] { return HasTopic(); }));
  EXPECT_TRUE(ComesTrue([&] {
    Fetch(2);
    const PartitionPtr cache = edge_->broker().partitions().Find("t", PartitionId(0));
    return cache != nullptr && cache->log->offsets().log_start == Offset(3) &&
           cache->log->offsets().log_end == Offset(4);
  }));
  EXPECT_EQ(Fetch(3).log_start_offset, 0);
  EXPECT_TRUE(ComesTrue([&] { return !Fetch(2).records->empty(); }));
  EXPECT_EQ(Metrics().dropped_records, 0);
}

}  // namespace
}  // namespace gneiss::server
