// SPDX-License-Identifier: Apache-2.0
// What the handlers of records do where a partition has other replicas.
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "engine/api/shipped_batches.h"
#include "server/handlers/delete_records.h"
#include "server/handlers/fetch.h"
#include "server/handlers/fetch_write_batches.h"
#include "server/handlers/list_offsets.h"
#include "server/handlers/offset_for_leader_epoch.h"
#include "server/handlers/produce.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replica_set.h"
#include "server/testing/data_test.h"
#include "server/testing/fake_request.h"

namespace gneiss::server::testing {
namespace {

// A table with one partition.
class OnePartition final : public PartitionTable {
 public:
  void Set(PartitionPtr partition) { partition_ = std::move(partition); }
  PartitionPtr Find(std::string_view, PartitionId) const override {
    return partition_->leads ? partition_ : nullptr;
  }
  PartitionPtr FindReplica(std::string_view, PartitionId) const override { return partition_; }
  bool IsOffline(std::string_view, PartitionId) const override { return false; }
  ServedTopics Topics(std::size_t) const override { return {}; }

 private:
  PartitionPtr partition_;
};

class StaleMetadata final : public MetadataSource {
 public:
  explicit StaleMetadata(MetadataImagePtr image) : image_(std::move(image)) {}
  MetadataImagePtr image() const override { return image_; }
  bool MayBeStale() const override { return true; }
  void Subscribe(Subscriber) override {}

 private:
  MetadataImagePtr image_;
};

// A broker with another table.
class BrokerWith final : public Broker {
 public:
  BrokerWith(Broker& other, PartitionTable& partitions)
      : other_(other), partitions_(partitions), config_(other.config()) {
    config_.quorum.emplace();
  }

  void ForbidAll() { config_.authorizer.enabled = true; }
  void LoseControllers() { stale_ = std::make_unique<StaleMetadata>(other_.metadata().image()); }

  const BrokerConfig& config() const override { return config_; }
  const std::string& cluster_id() const override { return other_.cluster_id(); }
  Clock& clock() const override { return other_.clock(); }
  engine::Engine& engine() const override { return other_.engine(); }
  MetadataSource& metadata() const override { return stale_ ? *stale_ : other_.metadata(); }
  Controller& controller() const override { return other_.controller(); }
  DeletedNames& deleted_names() const override { return other_.deleted_names(); }
  PartitionTable& partitions() const override { return partitions_; }
  GroupCoordinator& groups() const override { return other_.groups(); }
  ShareCoordinator& share_coordinator() const override { return other_.share_coordinator(); }
  SharePartitionManager& share_partitions() const override { return other_.share_partitions(); }
  SharePersister& share_persister() const override { return other_.share_persister(); }
  TransactionCoordinator& transactions() const override { return other_.transactions(); }
  FetchMemoryBudget& fetch_memory() const override { return other_.fetch_memory(); }
  FetchSessionCache& fetch_sessions() const override { return other_.fetch_sessions(); }
  ProducerIdAllocator& producer_ids() const override { return other_.producer_ids(); }
  ClientTelemetry& telemetry() const override { return other_.telemetry(); }
  ClientQuotas& quotas() const override { return other_.quotas(); }
  WorkQueues& queues() const override { return other_.queues(); }
  TransactionMarkers& transaction_markers() const override { return other_.transaction_markers(); }

 private:
  Broker& other_;
  PartitionTable& partitions_;
  BrokerConfig config_;
  std::unique_ptr<MetadataSource> stale_;
};

// The partition t-0, led by us, with a follower whose part the test plays.
class ReplicasTest : public DataTest {
 protected:
  static constexpr BrokerId kSelf{1};
  static constexpr BrokerId kFollower{2};
  static constexpr std::int32_t kLongMs = 60'000;

  ReplicasTest() : topic_id_(CreateTopic("t")) {}
  // What its threads hold of the loop is to go before the loop.
  ~ReplicasTest() override { EXPECT_NO_THROW(broker_.Stop()); }

  void Lead(std::vector<BrokerId> isr, std::int32_t min_insync_replicas = 1) {
    auto partition = std::make_shared<Partition>(*broker_.broker().partitions().Find("t", {}));
    partition->leader_epoch = epoch_;
    ASSERT_TRUE(partition->log->BecomeLeader(epoch_, engine::Replication::kReplicated).has_value());
    PartitionImage image;
    image.replicas = {kSelf, kFollower};
    image.isr = std::move(isr);
    image.leader = kSelf;
    image.leader_epoch = epoch_;
    image.partition_epoch = 1;
    replicas_ = ReplicaSet::Create({.tp = partition->tp,
                                    .topic_id = topic_id_,
                                    .log = partition->log,
                                    .terms = {.self = kSelf},
                                    .propose = [](const auto&) {}},
                                   image, min_insync_replicas, Clock::System().Now());
    partition->replicas = replicas_;
    log_ = partition->log;
    table_.Set(std::move(partition));
  }

  // Another broker is elected.
  void FollowAnother() {
    auto partition = std::make_shared<Partition>(*table_.FindReplica("t", {}));
    partition->leader_epoch = ++epoch_;
    partition->leads = false;
    partition->replicas = nullptr;
    replicas_->Close();
    ASSERT_TRUE(log_->BecomeFollower(epoch_).has_value());
    table_.Set(std::move(partition));
    log_->WakeAll();
  }

  template <class Handler>
  std::future<typename Handler::Response> Begin(typename Handler::Request request,
                                                std::int16_t version) {
    requests_.push_back(std::make_unique<FakeRequest>(loop_.get_executor(), Handler::kKey, version,
                                                      &with_replicas_));
    return boost::asio::co_spawn(loop_, Handler::Handle(*requests_.back(), std::move(request)),
                                 boost::asio::use_future);
  }
  template <class Response>
  Response Get(std::future<Response>& response) {
    while (!IsReady(response)) {
      loop_.restart();
      loop_.run_one();
    }
    return response.get();
  }
  template <class Response>
  static bool IsReady(const std::future<Response>& response) {
    return response.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  }
  template <class Handler>
  typename Handler::Response Ask(typename Handler::Request request, std::int16_t version) {
    auto response = Begin<Handler>(std::move(request), version);
    return Get(response);
  }

  std::future<ProduceHandler::Response> BeginProduce(std::int16_t acks = -1,
                                                     std::int32_t timeout_ms = kLongMs) {
    auto request = ProduceRequestFor("t", 0, MakeBatch({"a"}));
    request.acks = acks;
    request.timeout_ms = timeout_ms;
    return Begin<ProduceHandler>(std::move(request), 9);
  }
  ErrorCode CodeOf(std::future<ProduceHandler::Response> response) {
    const auto answer = Get(response).responses.at(0).partition_responses.at(0);
    return protocol::ErrorCodeFromWire(answer.error_code);
  }
  void RunUntilLogEndsAt(std::int64_t end) {
    while (log_->offsets().log_end < Offset(end)) {
      loop_.restart();
      loop_.poll();
    }
  }

  protocol::FetchRequest ReplicaFetch(std::int64_t from, BrokerId id = kFollower) {
    protocol::FetchRequest request = FetchRequestFor("", 0, from);
    request.replica_state = {.replica_id = id.value(), .replica_epoch = -1};
    request.topics[0].topic_id = topic_id_;
    auto& partition = request.topics[0].partitions[0];
    partition.current_leader_epoch = epoch_.value();
    partition.log_start_offset = 0;
    return request;
  }
  Fetched AskAsReplica(const protocol::FetchRequest& request) {
    return Ask<FetchHandler>(request, 18).responses.at(0).partitions.at(0);
  }
  static ErrorCode CodeOf(const Fetched& fetched) {
    return protocol::ErrorCodeFromWire(fetched.error_code);
  }

  const Uuid topic_id_;
  LeaderEpoch epoch_{7};
  std::shared_ptr<engine::PartitionLog> log_;
  std::shared_ptr<ReplicaSet> replicas_;
  OnePartition table_;
  BrokerWith with_replicas_{broker_.broker(), table_};
  std::vector<std::unique_ptr<FakeRequest>> requests_;
  boost::asio::io_context loop_{1};
};

// The log has one committed record.
class StaleLeaderTest : public ReplicasTest {
 protected:
  StaleLeaderTest() {
    Lead({kSelf});
    EXPECT_EQ(CodeOf(BeginProduce()), ErrorCode::kNone);
  }

  Fetched FetchFrom(std::int64_t offset, std::int32_t last_fetched_epoch = -1) {
    protocol::FetchRequest request = FetchRequestFor("", 0, offset);
    request.rack_id = "any";  // so that a follower serves it
    request.topics[0].topic_id = topic_id_;
    request.topics[0].partitions[0].last_fetched_epoch = last_fetched_epoch;
    return Ask<FetchHandler>(request, 18).responses.at(0).partitions.at(0);
  }
  ErrorCode Validate(std::int32_t epoch) {
    protocol::OffsetForLeaderEpochRequest request;
    request.topics.push_back({.topic = "t", .partitions = {{.leader_epoch = epoch}}});
    const auto response = Ask<OffsetForLeaderEpochHandler>(request, 4);
    return protocol::ErrorCodeFromWire(response.topics.at(0).partitions.at(0).error_code);
  }

  const std::int32_t next_epoch_ = epoch_.value() + 1;
};

TEST_F(StaleLeaderTest, OnlyFreshMetadataResetAConsumerThatIsAhead) {
  EXPECT_EQ(CodeOf(FetchFrom(2)), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(CodeOf(FetchFrom(1, next_epoch_)), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(Validate(next_epoch_), ErrorCode::kNone);
  with_replicas_.LoseControllers();
  EXPECT_EQ(CodeOf(FetchFrom(2)), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(FetchFrom(2).current_leader.leader_id, -1);
  EXPECT_EQ(CodeOf(FetchFrom(1, next_epoch_)), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(Validate(next_epoch_), ErrorCode::kNotLeaderOrFollower);
  FollowAnother();
  EXPECT_EQ(CodeOf(FetchFrom(0)), ErrorCode::kNone);
  EXPECT_EQ(CodeOf(FetchFrom(2)), ErrorCode::kNotLeaderOrFollower);
}

TEST_F(StaleLeaderTest, OtherConsumersAreServedAsBefore) {
  with_replicas_.LoseControllers();
  EXPECT_FALSE(FetchFrom(0).records->empty());
  EXPECT_EQ(CodeOf(FetchFrom(1, epoch_.value())), ErrorCode::kNone);
  EXPECT_EQ(CodeOf(FetchFrom(-1)), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(Validate(epoch_.value()), ErrorCode::kNone);
}

TEST_F(StaleLeaderTest, TheOnlyReplicaHasNoSuccessor) {
  auto alone = std::make_shared<Partition>(*table_.FindReplica("t", {}));
  alone->replicas = nullptr;
  table_.Set(std::move(alone));
  with_replicas_.LoseControllers();
  EXPECT_EQ(CodeOf(FetchFrom(2)), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(Validate(next_epoch_), ErrorCode::kNone);
}

TEST_F(StaleLeaderTest, TheErrorIsDelayedLikeAnEmptyResponse) {
  with_replicas_.LoseControllers();
  protocol::FetchRequest request = FetchRequestFor("t", 0, 2);
  request.min_bytes = 1;
  request.max_wait_ms = 20;
  const TimePoint deadline = Clock::System().Now() + std::chrono::milliseconds(request.max_wait_ms);
  EXPECT_EQ(CodeOf(Ask<FetchHandler>(request, 11).responses.at(0).partitions.at(0)),
            ErrorCode::kNotLeaderOrFollower);
  EXPECT_GE(Clock::System().Now(), deadline);
}

TEST_F(ReplicasTest, AcksAllWaitsForTheReplicasInSync) {
  Lead({kSelf, kFollower});
  auto produced = BeginProduce();
  RunUntilLogEndsAt(1);
  const Fetched fetched = AskAsReplica(ReplicaFetch(0));
  EXPECT_FALSE(fetched.records->empty()) << "a replica reads what no consumer sees yet";
  EXPECT_EQ(fetched.high_watermark, 0);
  EXPECT_FALSE(IsReady(produced));
  EXPECT_EQ(AskAsReplica(ReplicaFetch(1)).high_watermark, 1);
  EXPECT_EQ(CodeOf(std::move(produced)), ErrorCode::kNone);
}

// It came while the request was on its way, which has found the partition without it.
TEST_F(ReplicasTest, AcksAllWaitsForAReplicaThatHasJustCome) {
  Lead({kSelf, kFollower});
  auto found = std::make_shared<Partition>(*table_.FindReplica("t", {}));
  found->replicas = nullptr;
  table_.Set(std::move(found));
  auto produced = BeginProduce();
  EXPECT_EQ(CodeOf(BeginProduce(1)), ErrorCode::kNone) << "which is written later";
  EXPECT_FALSE(IsReady(produced));
  log_->ReplicatedTo(epoch_, Offset(2));
  EXPECT_EQ(CodeOf(std::move(produced)), ErrorCode::kNone);
}

TEST_F(ReplicasTest, AcksOneDoesNotWait) {
  Lead({kSelf, kFollower});
  EXPECT_EQ(CodeOf(BeginProduce(1)), ErrorCode::kNone);
  EXPECT_EQ(log_->offsets().high_watermark, Offset(0));
}

TEST_F(ReplicasTest, AWaitThatTakesTooLongIsToldAndTheRecordsStay) {
  Lead({kSelf, kFollower});
  EXPECT_EQ(CodeOf(BeginProduce(-1, 1)), ErrorCode::kRequestTimedOut);
  RunUntilLogEndsAt(1);
  AskAsReplica(ReplicaFetch(1));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
}

TEST_F(ReplicasTest, AWriteThatNeedsNoOtherReplicaDoesNotTimeOut) {
  table_.Set(broker_.broker().partitions().Find("t", {}));
  EXPECT_EQ(CodeOf(BeginProduce(-1, 0)), ErrorCode::kNone);
}

// Its memory counts as that of requests, which the replicas' own need, too.
TEST_F(ReplicasTest, TheRecordsAreNotKeptWhileAProduceWaits) {
  Lead({kSelf, kFollower});
  auto records = std::make_shared<const std::string>(MakeBatch({"a"}));
  const std::weak_ptr<const std::string> kept = records;
  const std::span<const std::byte> view = AsBytes(*records);
  protocol::ProduceRequest request = ProduceRequestFor("t", 0, std::nullopt);
  request.timeout_ms = kLongMs;
  request.topic_data[0].partition_data[0].records.emplace(SharedBytes(std::move(records), view));
  auto produced = Begin<ProduceHandler>(std::move(request), 9);
  RunUntilLogEndsAt(1);
  while (!kept.expired()) std::this_thread::yield();  // the committer has them a moment longer
  AskAsReplica(ReplicaFetch(1));
  EXPECT_EQ(CodeOf(std::move(produced)), ErrorCode::kNone);
}

// A clean stop waits for every request.
TEST_F(ReplicasTest, AClientThatGoesEndsItsWait) {
  Lead({kSelf, kFollower});
  auto produced = BeginProduce();
  RunUntilLogEndsAt(1);
  requests_.back()->Close();
  EXPECT_EQ(CodeOf(std::move(produced)), ErrorCode::kRequestTimedOut);
}

TEST_F(ReplicasTest, WithTooFewInSyncAcksAllIsRefusedBeforeAnythingIsWritten) {
  Lead({kSelf}, 2);
  EXPECT_EQ(CodeOf(BeginProduce()), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(log_->offsets().log_end, Offset(0));
  EXPECT_EQ(CodeOf(BeginProduce(1)), ErrorCode::kNone);
}

TEST_F(ReplicasTest, WhoWaitsWhenAnotherTakesOverAsksThere) {
  Lead({kSelf, kFollower});
  auto produced = BeginProduce();
  RunUntilLogEndsAt(1);
  ASSERT_TRUE(log_->BecomeFollower(epoch_ + 1).has_value());
  EXPECT_EQ(CodeOf(std::move(produced)), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(CodeOf(BeginProduce()), ErrorCode::kNotLeaderOrFollower) << "looked up before";
}

TEST_F(ReplicasTest, AConsumerThatWaitsHearsAtOnceThatAnotherBrokerLeads) {
  Lead({kSelf, kFollower});
  protocol::FetchRequest request = FetchRequestFor("t", 0, 0);
  request.max_wait_ms = kLongMs;
  request.max_bytes = 1 << 20;
  auto fetched = Begin<FetchHandler>(request, 11);
  loop_.poll();
  ASSERT_FALSE(IsReady(fetched));
  FollowAnother();
  EXPECT_EQ(CodeOf(Get(fetched).responses.at(0).partitions.at(0)), ErrorCode::kNotLeaderOrFollower);
}

TEST_F(ReplicasTest, OnlyReplicasThatAreAssignedMayFetch) {
  Lead({kSelf, kFollower});
  EXPECT_EQ(CodeOf(AskAsReplica(ReplicaFetch(0, BrokerId(9)))), ErrorCode::kUnknownLeaderEpoch);
  protocol::FetchRequest request = ReplicaFetch(0);
  request.topics[0].partitions[0].current_leader_epoch = -1;
  EXPECT_EQ(CodeOf(AskAsReplica(request)), ErrorCode::kNotLeaderOrFollower);
  request.topics[0].partitions[0].current_leader_epoch = 6;
  EXPECT_EQ(CodeOf(AskAsReplica(request)), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(CodeOf(AskAsReplica(ReplicaFetch(5))), ErrorCode::kOffsetOutOfRange);
}

// Its partitions would be remembered, and so would those of all numbers that there are.
TEST_F(ReplicasTest, WhoIsNoReplicaGetsNoSession) {
  Lead({kSelf, kFollower});
  protocol::FetchRequest request = ReplicaFetch(0, BrokerId(9));
  request.session_epoch = 0;
  EXPECT_EQ(Ask<FetchHandler>(request, 18).session_id, 0);
  request = ReplicaFetch(0);
  request.session_epoch = 0;
  for (const std::int32_t wait_ms : {0, 1}) {
    request.max_wait_ms = wait_ms;
    EXPECT_NE(Ask<FetchHandler>(request, 18).session_id, 0);
  }
}

// Its records behind the point where the logs part are not ours.
TEST_F(ReplicasTest, ALogThatHasPartedDoesNotCount) {
  Append("t", {"a"});
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  protocol::FetchRequest request = ReplicaFetch(2);
  request.topics[0].partitions[0].last_fetched_epoch = 5;
  const Fetched fetched = AskAsReplica(request);
  EXPECT_EQ(fetched.diverging_epoch.end_offset, 1);
  EXPECT_EQ(fetched.diverging_epoch.epoch, 0);
  EXPECT_EQ(log_->offsets().high_watermark, Offset(1));
}

TEST_F(ReplicasTest, AReplicaThatWaitsHearsOfNewRecords) {
  Lead({kSelf, kFollower});
  protocol::FetchRequest request = ReplicaFetch(0);
  request.max_wait_ms = kLongMs;
  auto fetched = Begin<FetchHandler>(request, 18);
  loop_.poll();
  EXPECT_EQ(CodeOf(BeginProduce(1)), ErrorCode::kNone);
  EXPECT_FALSE(Get(fetched).responses.at(0).partitions.at(0).records->empty());
}

// A follower that fetches by write batches names a partition once.
class WriteBatchesTest : public ReplicasTest {
 protected:
  using Request = protocol::FetchWriteBatchesRequest;
  using Response = protocol::FetchWriteBatchesResponse;
  static constexpr std::uint32_t kSlot = 3;

  Request Open(std::int64_t from = 0) {
    Request request;
    request.replica_id = kFollower.value();
    request.replica_epoch = -1;
    request.max_bytes = 1 << 20;
    request.partitions.push_back({.slot = kSlot,
                                  .topic_id = topic_id_,
                                  .partition = 0,
                                  .leader_epoch = epoch_.value(),
                                  .fetch_offset = from,
                                  .last_fetched_epoch = -1,
                                  .log_start_offset = 0,
                                  .high_watermark = 0,
                                  .max_bytes = 1 << 20});
    return request;
  }
  // The request that follows `last` when all is well.
  static Request After(const Request& last, const Response& response) {
    Request request = last;
    request.partitions.clear();
    request.session_id = response.session_id;
    ++request.session_epoch;
    return request;
  }
  Response Ask(const Request& request) {
    return ReplicasTest::Ask<FetchWriteBatchesHandler>(request, 0);
  }
  static std::vector<engine::ShippedBatch> Shipped(const Response& response) {
    return engine::UnpackShippedBatches(response.write_batch.Contiguous()).value();
  }
};

TEST_F(WriteBatchesTest, RecordsAreSentOnceAndCountWithTheNextRequest) {
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  CodeOf(BeginProduce(1));
  const Request open = Open();
  const Response first = Ask(open);
  ASSERT_EQ(first.partitions.size(), 1U);
  EXPECT_EQ(first.partitions[0].slot, kSlot);
  EXPECT_FALSE(first.partitions[0].has_gaps);
  const auto shipped = Shipped(first);
  ASSERT_EQ(shipped.size(), 2U);
  EXPECT_EQ(shipped[1].slot, kSlot);
  EXPECT_EQ(shipped[1].last_offset, Offset(1));
  EXPECT_EQ(log_->offsets().high_watermark, Offset(0));

  const Request next = After(open, first);
  const Response second = Ask(next);
  EXPECT_EQ(second.session_epoch, 1);
  EXPECT_TRUE(second.write_batch.empty());
  ASSERT_EQ(second.partitions.size(), 1U);
  EXPECT_EQ(second.partitions[0].high_watermark, 2);
  EXPECT_TRUE(Ask(After(next, second)).partitions.empty());
}

TEST_F(WriteBatchesTest, ALostAnswerDoesNotCount) {
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  const Request open = Open();
  Request again = After(open, Ask(open));
  again.answer_lost = true;
  EXPECT_EQ(Shipped(Ask(again)).size(), 1U);
  EXPECT_EQ(log_->offsets().high_watermark, Offset(0));
}

TEST_F(WriteBatchesTest, ARequestWithoutNewsIsShort) {
  Request request;
  request.replica_id = 2;
  request.replica_epoch = 1000;
  request.session_id = request.session_epoch = 77;
  EXPECT_LE(wire::EncodeToString(request, 0)->size(), 32U);
}

TEST_F(WriteBatchesTest, OnlyReplicasThatAreAssignedMayFetch) {
  Lead({kSelf, kFollower});
  Request request = Open();
  request.replica_id = 9;
  EXPECT_EQ(Ask(request).partitions.at(0).error_code, ToWire(ErrorCode::kUnknownLeaderEpoch));
  request = Open();
  request.partitions[0].leader_epoch = 6;
  EXPECT_EQ(Ask(request).partitions.at(0).error_code, ToWire(ErrorCode::kFencedLeaderEpoch));
  with_replicas_.ForbidAll();
  const Response refused = Ask(Open());
  EXPECT_EQ(refused.error_code, ToWire(ErrorCode::kClusterAuthorizationFailed));
  EXPECT_TRUE(refused.partitions.empty());
}

TEST_F(WriteBatchesTest, ASessionThatIsNotKnownIsToBeginAnew) {
  Lead({kSelf, kFollower});
  Request request = Open();
  request.session_id = request.session_epoch = 5;
  EXPECT_EQ(Ask(request).error_code, ToWire(ErrorCode::kFetchSessionIdNotFound));
  const Request open = Open();
  request = After(open, Ask(open));
  request.session_epoch = 7;
  EXPECT_EQ(Ask(request).error_code, ToWire(ErrorCode::kInvalidFetchSessionEpoch));
}

// Without a session nobody remembers what it was told: it says so itself.
TEST_F(ReplicasTest, AReplicaThatTellsItsWatermarkHearsOfANewOneSoon) {
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  protocol::FetchRequest request = ReplicaFetch(1);
  request.max_wait_ms = kLongMs;
  request.topics[0].partitions[0].high_watermark = 0;
  EXPECT_EQ(AskAsReplica(request).high_watermark, 1);
}

// A consumer would be told of an end below what it has read from the last leader (KIP-207).
TEST_F(ReplicasTest, TheEndIsNotToldWhileTheWatermarkIsBelowTheStartOfTheEpoch) {
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  ++epoch_;
  Lead({kSelf, kFollower});
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.topics.push_back({"t", {{.partition_index = 0, .timestamp = -1}}});
  const auto ask = [&](std::int16_t version) {
    return Ask<ListOffsetsHandler>(request, version).topics.at(0).partitions.at(0);
  };
  EXPECT_EQ(ask(5).error_code, ToWire(ErrorCode::kOffsetNotAvailable));
  EXPECT_EQ(ask(4).error_code, ToWire(ErrorCode::kLeaderNotAvailable));
  AskAsReplica(ReplicaFetch(1));
  EXPECT_EQ(ask(5).offset, 1);
}

TEST_F(ReplicasTest, ToolsReadWhatIsNotSafeYet) {
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  const Fetched fetched = AskAsReplica(ReplicaFetch(0, BrokerId(-2)));
  EXPECT_FALSE(fetched.records->empty());
  EXPECT_EQ(fetched.high_watermark, 0);
}

TEST_F(ReplicasTest, ConsumersMayReadFromAFollowerSinceVersion11) {
  Append("t", {"a"});
  auto followed = std::make_shared<Partition>(*broker_.broker().partitions().Find("t", {}));
  ASSERT_TRUE(followed->log->BecomeFollower(epoch_).has_value());
  followed->leader_epoch = epoch_;
  followed->leads = false;
  table_.Set(std::move(followed));
  const auto ask = [&](const std::string& rack, std::int16_t version = 11) {
    protocol::FetchRequest request = FetchRequestFor("t", 0, 0);
    request.rack_id = rack;
    return Ask<FetchHandler>(request, version).responses.at(0).partitions.at(0);
  };
  EXPECT_FALSE(ask("r1").records->empty());
  EXPECT_FALSE(ask("").records->empty());
  EXPECT_EQ(CodeOf(ask("", 10)), ErrorCode::kNotLeaderOrFollower);
}

// A client whose epoch is newer must stay: it is the broker that has not heard of it yet.
TEST_F(ReplicasTest, AFollowerTellsOfAWrongLeaderEpochFirst) {
  epoch_ = LeaderEpoch(5);
  auto followed = std::make_shared<Partition>(*broker_.broker().partitions().Find("t", {}));
  ASSERT_TRUE(followed->log->BecomeFollower(epoch_).has_value());
  followed->leader_epoch = epoch_;
  followed->leads = false;
  table_.Set(std::move(followed));
  const auto ask = [&](std::int32_t epoch) {
    protocol::FetchRequest fetch = FetchRequestFor("t", 0, 0);
    fetch.topics[0].partitions[0].current_leader_epoch = epoch;
    protocol::ListOffsetsRequest list;
    list.replica_id = -1;
    list.topics.push_back(
        {"t", {{.partition_index = 0, .current_leader_epoch = epoch, .timestamp = -2}}});
    const std::int16_t code =
        Ask<ListOffsetsHandler>(list, 5).topics.at(0).partitions.at(0).error_code;
    EXPECT_EQ(ToWire(CodeOf(Ask<FetchHandler>(fetch, 10).responses.at(0).partitions.at(0))), code);
    return protocol::ErrorCodeFromWire(code);
  };
  EXPECT_EQ(ask(4), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(ask(5), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(ask(6), ErrorCode::kUnknownLeaderEpoch);
}

TEST_F(ReplicasTest, DeletedRecordsAreGoneWhenTheReplicasHaveLetGoOfThem) {
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  AskAsReplica(ReplicaFetch(1));
  protocol::DeleteRecordsRequest request;
  request.topics.push_back({"t", {{.partition_index = 0, .offset = 1}}});
  request.timeout_ms = 1;
  EXPECT_EQ(Ask<DeleteRecordsHandler>(request, 2).topics.at(0).partitions.at(0).error_code,
            ToWire(ErrorCode::kRequestTimedOut));
  request.timeout_ms = kLongMs;
  auto deleted = Begin<DeleteRecordsHandler>(request, 2);
  protocol::FetchRequest fetch = ReplicaFetch(1);
  fetch.topics[0].partitions[0].log_start_offset = 1;
  AskAsReplica(fetch);
  EXPECT_EQ(Get(deleted).topics.at(0).partitions.at(0).low_watermark, 1);
}

TEST_F(ReplicasTest, WhoWaitsForRecordsToBeDeletedAsksTheNewLeader) {
  Lead({kSelf, kFollower});
  CodeOf(BeginProduce(1));
  AskAsReplica(ReplicaFetch(1));
  protocol::DeleteRecordsRequest request;
  request.topics.push_back({"t", {{.partition_index = 0, .offset = 1}}});
  request.timeout_ms = kLongMs;
  auto deleted = Begin<DeleteRecordsHandler>(request, 2);
  while (log_->offsets().log_start < Offset(1)) {
    loop_.restart();
    loop_.poll();
  }
  FollowAnother();
  EXPECT_EQ(Get(deleted).topics.at(0).partitions.at(0).error_code,
            ToWire(ErrorCode::kNotLeaderOrFollower));
}

}  // namespace
}  // namespace gneiss::server::testing
