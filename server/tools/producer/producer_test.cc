// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "server/tools/delimiter.h"
#include "server/tools/producer/partitioner.h"
#include "server/tools/producer/perf_stats.h"

namespace gneiss::tools::producer {
namespace {

using protocol::ErrorCode;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ProducerTest : public ::testing::Test {
 protected:
  void Start(Settings settings, const std::vector<std::int32_t>& leaders = {1}) {
    settings["bootstrap.servers"] = "never-contacted.invalid:1";
    const ClientConfig client(ClientKind::kProducer, settings);
    partitioner.emplace(client);
    topic.emplace(config.emplace(client), "t", [this](auto sent, const Failure* failure) {
      outcomes.insert(outcomes.end(), sent.size(), failure ? failure->ShortClass() : "ok");
    });
    SetLeaders(leaders);
    topic->SetProducerId({ProducerId(7), 0, 0});
  }

  void SetLeaders(const std::vector<std::int32_t>& leaders) {
    const auto metadata = std::make_shared<client::TopicMetadata>();
    for (const std::int32_t id : leaders) metadata->leaders.push_back({BrokerId(id)});
    topic->SetMetadata(metadata);
  }

  // Sequence 0 is acknowledged; returns 1 and 2, which are in flight.
  std::pair<ProducerBatch*, ProducerBatch*> StartPipeline() {
    Start({{"batch.size", "1"}, {"retries", "2"}});
    for (int i = 0; i < 3; ++i) Send();
    topic->OnSuccess(Next());
    return {&Next(), &Next()};
  }

  std::size_t Send(std::optional<std::string_view> key = std::nullopt) {
    const std::size_t partition = partitioner->Choose(key, *topic);
    partitioner->OnAppended(topic->Append(partition, {.key = key, .value = "v"}, {}, now).bytes);
    return partition;
  }

  std::vector<ProducerBatch*> Drain(std::int32_t broker = 1) {
    now += Milliseconds(1'000);
    return topic->Drain(broker, now);
  }
  ProducerBatch& Next() { return *Drain().at(0); }
  void Refuse(ProducerBatch& batch, ErrorCode code) {
    topic->OnFailure(batch, Failure::Of(ToWire(code)), now);
  }

  // Acknowledges everything, and returns "epoch/sequence" of each batch as encoded.
  std::vector<std::string> AcknowledgeAll(std::int32_t broker = 1) {
    std::vector<std::string> sequences;
    while (!topic->empty()) {
      ProducerBatch& batch = *Drain(broker).at(0);
      const auto header = records::BatchHeader::Parse(batch.Encode().value().view()).value();
      sequences.push_back(std::to_string(header.producer_epoch) + "/" +
                          std::to_string(header.base_sequence));
      topic->OnSuccess(batch);
    }
    return sequences;
  }

  std::optional<ProducerConfig> config;
  std::optional<Partitioner> partitioner;
  std::optional<RecordAccumulator> topic;
  std::vector<std::string> outcomes;
  TimePoint now{};
};

TEST_F(ProducerTest, AnOpenBatchLingersUnlessFlushed) {
  Start({{"linger.ms", "50"}});
  Send();
  EXPECT_EQ(topic->ReadyAt(1), now + Milliseconds(50));
  topic->set_flushing(true);
  EXPECT_LE(topic->ReadyAt(1), now);
}

TEST_F(ProducerTest, TheFirstBatchOfAnEpochIsSentAlone) {
  Start({{"batch.size", "1"}});
  Send();
  Send();
  Next();
  EXPECT_THAT(Drain(), IsEmpty());
}

TEST_F(ProducerTest, ANewLeaderGetsTheSameSequencesAfterTheOldOneHasResponded) {
  const auto [first, second] = StartPipeline();
  Refuse(*first, ErrorCode::kNotLeaderOrFollower);
  SetLeaders({2});
  EXPECT_THAT(Drain(2), IsEmpty());
  Refuse(*second, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_THAT(AcknowledgeAll(2), ElementsAre("0/1", "0/2"));
}

TEST_F(ProducerTest, BatchesWaitForMetadataAfterNotLeaderAndWhileTheTopicIsGone) {
  Start({});
  Send();
  topic->OnNotLeader(0, 1);
  EXPECT_THAT(Drain(), IsEmpty());
  SetLeaders({});
  EXPECT_TRUE(topic->HasBatchesFor(kNoLeader));
  SetLeaders({1});
  EXPECT_THAT(AcknowledgeAll(), ElementsAre("0/0"));
}

TEST_F(ProducerTest, BatchesBehindARejectedOneGetANewEpoch) {
  const auto [first, second] = StartPipeline();
  Refuse(*first, ErrorCode::kInvalidRecord);
  Refuse(*second, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_THAT(AcknowledgeAll(), ElementsAre("1/0"));
  EXPECT_THAT(outcomes, ElementsAre("ok", "InvalidRecordException", "ok"));
}

TEST_F(ProducerTest, ABatchThatMayBeStoredKeepsItsSequence) {
  const auto [first, second] = StartPipeline();
  Refuse(*first, ErrorCode::kUnknownServerError);
  Refuse(*second, ErrorCode::kNetworkException);
  Send();
  EXPECT_THAT(AcknowledgeAll(), ElementsAre("0/2", "1/0"));
}

TEST_F(ProducerTest, TheLastEpochIsFollowedByANewProducerId) {
  Start({});
  topic->SetProducerId({ProducerId(7), INT16_MAX - 1, 0});
  Send();
  Refuse(Next(), ErrorCode::kUnknownProducerId);
  EXPECT_THAT(Drain(), IsEmpty());
  EXPECT_TRUE(topic->NeedsProducerId());
  topic->SetProducerId({ProducerId(8), 0, 0});
  EXPECT_THAT(AcknowledgeAll(), ElementsAre("0/0"));
}

TEST_F(ProducerTest, RetriesMemoryAndDeliveryTimeAreBounded) {
  Start({{"retries", "1"}, {"buffer.memory", "1000"}});
  Send();
  for (int i = 0; i < 2; ++i) Refuse(Next(), ErrorCode::kNotEnoughReplicas);
  Send();
  topic->Expire(now + Milliseconds(119'999));
  EXPECT_FALSE(topic->HasMemoryFor(999));
  topic->Expire(now + Milliseconds(120'000));
  EXPECT_TRUE(topic->empty());
  EXPECT_THAT(outcomes, ElementsAre("NotEnoughReplicasException", "TimeoutException"));
}

TEST_F(ProducerTest, AFailedBatchFailsTheTransaction) {
  Start({{"transactional.id", "x"}});
  Send();
  Refuse(Next(), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_TRUE(topic->fatal_error());
}

TEST_F(ProducerTest, RecordsWithoutKeysStickAndAvoidOfflinePartitions) {
  Start({{"batch.size", "1000"}}, {1, kNoLeader, 1});
  std::set<std::size_t> used;
  for (int i = 0; i < 100; ++i) used.insert(Send());
  EXPECT_EQ(used.size(), 1U);
  for (int i = 0; i < 10'000; ++i) used.insert(Send());
  EXPECT_THAT(used, ElementsAre(0U, 2U));
}

TEST_F(ProducerTest, LibrdkafkaPartitionersKeepTheirHashes) {
  const std::vector<std::int32_t> leaders(101, 1);
  Start({{"partitioner", "consistent_random"}}, leaders);
  EXPECT_EQ(Send("123456789"), 0xcbf43926U % 101);
  Start({{"partitioner", "fnv1a"}}, leaders);
  EXPECT_EQ(Send("a"), (0U - 0xe40c292cU) % 101);
}

TEST(PerfStatsTest, TheSummaryHasKafkasFormat) {
  PerfStats stats{TimePoint()};
  for (int latency = 0; latency < 1'000; ++latency) stats.Record(latency, 1 << 20);
  EXPECT_EQ(stats.SummaryLine(TimePoint(Milliseconds(2'000)), ""),
            "1000 records sent, 500.000000 records/sec (500.00 MB/sec), 499.50 ms avg latency, "
            "999.00 ms max latency, 500 ms 50th, 950 ms 95th, 990 ms 99th, 999 ms 99.9th.");
}

TEST(DelimiterTest, IsARegularExpressionOrElseLiteral) {
  EXPECT_THAT(Delimiter("\\|").Split("a|b|"), ElementsAre("a", "b", ""));
  EXPECT_THAT(Delimiter("||").Split("a||b|"), ElementsAre("a", "b|"));
  EXPECT_THAT(Delimiter("").Split("ab"), ElementsAre("ab"));
}

}  // namespace
}  // namespace gneiss::tools::producer
