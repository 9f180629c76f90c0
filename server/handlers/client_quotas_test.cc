// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_client_quotas.h"
#include "protocol/messages/metadata.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/testing/data_test.h"

namespace gneiss::server {
namespace {

using protocol::AlterClientQuotasRequest;
using protocol::AlterClientQuotasResponse;
using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;
using ::testing::ElementsAre;
using testing::ErrorCode;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// Quotas from the request that sets them to the clients that feel them.
class ClientQuotasHandlersTest : public testing::DataTest {
 protected:
  void Set(const std::string& type, std::optional<std::string> name, const std::string& key,
           double value, std::int16_t version = 1) {
    AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    entry.entity.push_back({type, std::move(name)});
    entry.ops.push_back({key, value, false});
    testing::RawClient admin = broker_.Connect();
    admin.set_client_id("admin");
    const auto response =
        admin.Call<AlterClientQuotasRequest, AlterClientQuotasResponse>(request, version);
    EXPECT_EQ(response.entries.at(0).error_code, 0) << response.Describe();
  }

  DescribeClientQuotasResponse Describe(std::int16_t version) {
    testing::RawClient admin = broker_.Connect();
    return admin.Call<DescribeClientQuotasRequest, DescribeClientQuotasResponse>({}, version);
  }

  testing::RawClient ConnectAs(const std::string& client_id) {
    testing::RawClient client = broker_.Connect();
    client.set_client_id(client_id);
    return client;
  }
};

TEST_F(ClientQuotasHandlersTest, EveryVersionSetsAndTellsThem) {
  for (std::int16_t version = 0; version <= 1; ++version) {
    Set("client-id", "app-" + std::to_string(version), "producer_byte_rate", 1000, version);
    const auto response = Describe(version);
    ASSERT_THAT(*response.entries, SizeIs(version + 1));
    EXPECT_EQ(response.entries->back().entity.at(0).entity_type, "client-id");
    EXPECT_EQ(response.entries->back().values.at(0).key, "producer_byte_rate");
    EXPECT_EQ(response.entries->back().values.at(0).value, 1000);
  }
}

// The tests of @platformatic/kafka compare whole answers.
TEST_F(ClientQuotasHandlersTest, TheyAreToldInKafkasOrder) {
  AlterClientQuotasRequest::EntryData user;
  user.entity.push_back({"user", "User1"});
  user.ops.push_back({"producer_byte_rate", 1000, false});
  user.ops.push_back({"consumer_byte_rate", 1000, false});
  user.ops.push_back({"request_percentage", 0.5, false});
  AlterClientQuotasRequest::EntryData user_and_client = user;
  user_and_client.entity.push_back({"client-id", "Client1"});
  AlterClientQuotasRequest request;
  request.entries = {user_and_client, user};
  client_.Call<AlterClientQuotasRequest, AlterClientQuotasResponse>(request, 1);

  const DescribeClientQuotasResponse response = Describe(1);
  ASSERT_THAT(*response.entries, SizeIs(2));
  EXPECT_THAT(response.entries->at(0).entity, SizeIs(1));
  std::vector<std::string> keys;
  for (const auto& value : response.entries->at(0).values) keys.push_back(value.key);
  EXPECT_THAT(keys, ElementsAre("consumer_byte_rate", "request_percentage", "producer_byte_rate"));
}

TEST_F(ClientQuotasHandlersTest, TheyHoldAfterARestart) {
  Set("user", std::nullopt, "request_percentage", 1e-6);
  broker_.Restart();
  EXPECT_EQ(Describe(1).throttle_time_ms, 1000);
  EXPECT_THAT(*Describe(1).entries, SizeIs(1));
}

TEST_F(ClientQuotasHandlersTest, AProducerIsToldToPauseAndItsRecordsAreKept) {
  CreateTopic("logs");
  Set("client-id", "fast", "producer_byte_rate", 100);
  testing::RawClient fast = ConnectAs("fast");
  const auto request = ProduceRequestFor("logs", 0, testing::MakeBatch({std::string(5000, 'x')}));
  const auto response = fast.Call<protocol::ProduceRequest, protocol::ProduceResponse>(request, 9);
  EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
  EXPECT_GT(response.throttle_time_ms, 40'000);  // what 1000 bytes at once leave of 5000, by 100
  EXPECT_LT(response.throttle_time_ms, 43'000);
  EXPECT_EQ(Call(request).throttle_time_ms, 0);  // another client
  // The quota is the client's, not the connection's.
  testing::RawClient again = ConnectAs("fast");
  const auto second = again.Call<protocol::ProduceRequest, protocol::ProduceResponse>(request, 9);
  EXPECT_GT(second.throttle_time_ms, 80'000);
}

TEST_F(ClientQuotasHandlersTest, AConsumerBeyondItsQuotaGetsNothingButThePause) {
  CreateTopic("logs");
  for (int i = 0; i < 3; ++i) Append("logs", {std::string(600, 'x')});
  Set("client-id", "eager", "consumer_byte_rate", 100);
  auto request = FetchRequestFor("logs", 0, 0);
  const auto fetch = [&] {
    testing::RawClient eager = ConnectAs("eager");
    return eager.Call<protocol::FetchRequest, protocol::FetchResponse>(request, 11);
  };
  const auto first = fetch();
  EXPECT_EQ(first.throttle_time_ms, 0);
  ASSERT_THAT(first.responses, SizeIs(1));  // one batch: more than 1000 bytes are not even tried
  EXPECT_LT(first.responses[0].partitions.at(0).records->size(), 1000U);
  const auto second = fetch();
  EXPECT_GT(second.throttle_time_ms, 0);
  EXPECT_EQ(second.error_code, 0);
  EXPECT_THAT(second.responses, IsEmpty());
}

// Else a consumer would stand still for ever at a batch that ten seconds of its quota do not cover.
TEST_F(ClientQuotasHandlersTest, ABatchThatIsLargerThanTheQuotaEverAllowsIsSentOnce) {
  CreateTopic("logs");
  Append("logs", {std::string(5000, 'x')});
  Set("client-id", "eager", "consumer_byte_rate", 100);
  testing::RawClient eager = ConnectAs("eager");
  const auto response = eager.Call<protocol::FetchRequest, protocol::FetchResponse>(
      FetchRequestFor("logs", 0, 0), 11);
  ASSERT_THAT(response.responses, SizeIs(1));
  EXPECT_GT(response.responses[0].partitions.at(0).records->size(), 5000U);
  EXPECT_GT(response.throttle_time_ms, 40'000);
  testing::RawClient again = ConnectAs("eager");
  EXPECT_THAT((again.Call<protocol::FetchRequest, protocol::FetchResponse>(
                   FetchRequestFor("logs", 0, 0), 11))
                  .responses,
              IsEmpty());
}

TEST_F(ClientQuotasHandlersTest, EveryRequestPaysForItsThreadTime) {
  Set("client-id", "busy", "request_percentage", 1e-6);
  testing::RawClient busy = ConnectAs("busy");
  const auto response = busy.Call<protocol::MetadataRequest, protocol::MetadataResponse>({}, 12);
  EXPECT_EQ(response.throttle_time_ms, 1000);  // never more than a sample's length
}

TEST_F(ClientQuotasHandlersTest, PartitionsAreRefusedWhileEarlierOnesAreOwed) {
  Set("client-id", "raw-client", "controller_mutation_rate", 1);
  CreateTopic("a", 20);
  protocol::CreateTopicsRequest request;
  request.timeout_ms = 10'000;
  auto& topic = request.topics.emplace_back();
  topic.name = "b";
  topic.num_partitions = 1;
  topic.replication_factor = 1;
  const auto response =
      client_.Call<protocol::CreateTopicsRequest, protocol::CreateTopicsResponse>(request, 6);
  EXPECT_EQ(response.topics.at(0).error_code, ToWire(ErrorCode::kThrottlingQuotaExceeded));
  EXPECT_GT(response.throttle_time_ms, 0);

  protocol::DeleteTopicsRequest deletion;
  deletion.timeout_ms = 10'000;
  deletion.topic_names = {"a"};
  testing::RawClient second = broker_.Connect();
  const auto refused =
      second.Call<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>(deletion, 5);
  EXPECT_EQ(refused.responses.at(0).error_code, ToWire(ErrorCode::kThrottlingQuotaExceeded));

  protocol::CreatePartitionsRequest growth;
  growth.timeout_ms = 10'000;
  auto& grown = growth.topics.emplace_back();
  grown.name = "a";
  grown.count = 21;
  grown.assignments = std::nullopt;
  testing::RawClient third = broker_.Connect();
  const auto not_grown =
      third.Call<protocol::CreatePartitionsRequest, protocol::CreatePartitionsResponse>(growth, 3);
  EXPECT_EQ(not_grown.results.at(0).error_code, ToWire(ErrorCode::kThrottlingQuotaExceeded));
  // Before version 3 clients do not know the error: it is done, and they pause.
  testing::RawClient old = broker_.Connect();
  const auto grown_late =
      old.Call<protocol::CreatePartitionsRequest, protocol::CreatePartitionsResponse>(growth, 2);
  EXPECT_EQ(grown_late.results.at(0).error_code, 0);
  EXPECT_GT(grown_late.throttle_time_ms, 0);
}

// Else a Metadata request would be the way round the quota.
TEST_F(ClientQuotasHandlersTest, TopicsThatAreMadeOnDemandAreChargedToo) {
  Set("client-id", "raw-client", "controller_mutation_rate", 1);
  CreateTopic("a", 20);
  const auto ask = [&](const std::string& topic) {
    protocol::MetadataRequest request;
    request.topics.emplace();
    request.topics->emplace_back().name = topic;
    request.allow_auto_topic_creation = true;
    client_.Call<protocol::MetadataRequest, protocol::MetadataResponse>(request, 9);
    return broker_.broker().metadata().image()->FindTopic(topic) != nullptr;
  };
  EXPECT_FALSE(ask("b"));
  client_.set_client_id("another");
  EXPECT_TRUE(ask("b"));
}

TEST_F(ClientQuotasHandlersTest, ConnectionsThatComeTooFastAreClosed) {
  Set("ip", "127.0.0.1", "connection_creation_rate", 1);
  int served = 0, closed = 0;
  for (int i = 0; i < 12; ++i) {
    try {
      broker_.Connect().Call<protocol::MetadataRequest, protocol::MetadataResponse>({}, 12);
      ++served;
    } catch (const std::exception&) {
      ++closed;
    }
  }
  EXPECT_GE(served, 10);
  EXPECT_GT(closed, 0);
}

}  // namespace
}  // namespace gneiss::server
