// SPDX-License-Identifier: Apache-2.0

// Random requests of every API and version that is served, all of them well formed: whatever they
// ask for, each gets an answer that its client can read, and its connection is closed only where
// Kafka closes it too. At the end the broker starts again upon what they have left.
//
// GNEISS_REQUEST_ROUNDS sets how often each version of each API is asked, GNEISS_REQUEST_SEED
// repeats a run.

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/base/big_endian.h"
#include "protocol/base/testing/environment.h"
#include "protocol/gen/testing/message_case.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/get_telemetry_subscriptions.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/update_features.h"
#include "server/net/dispatch/api_table.h"
#include "server/testing/data_test.h"
#include "server/testing/group_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server::testing {
namespace {

using protocol::testing::AnyMessage;
using protocol::testing::MessageCase;
using protocol::testing::RandomFill;

const MessageCase& CaseOf(const ServedApi& api, std::string_view kind) {
  static const auto by_name = [] {
    std::map<std::string_view, const MessageCase*> cases;
    for (const MessageCase& one : protocol::testing::AllMessages()) cases[one.name] = &one;
    return cases;
  }();
  return *by_name.at(std::string(api.name) + std::string(kind));
}

template <class Request>
Request Decoded(SharedBytes body, std::int16_t version) {
  wire::Reader in(std::move(body));
  return Request::Decode(in, version).value();
}

// Kafka cuts a client off that sends ACLs of no kind at all, and one that wants no answer to a
// write that fails.
bool MayBeCutOff(ApiKey key, std::int16_t version, const SharedBytes& body) {
  const auto is_filter_of_none = [](const auto& filter) {
    return filter.resource_type_filter == 0 || filter.pattern_type_filter == 0 ||
           filter.operation == 0 || filter.permission_type == 0;
  };
  switch (key) {
    case ApiKey::kProduce:
      return Decoded<protocol::ProduceRequest>(body, version).acks == 0;
    case ApiKey::kDescribeAcls:
      return is_filter_of_none(Decoded<protocol::DescribeAclsRequest>(body, version));
    case ApiKey::kDeleteAcls:
      return std::ranges::any_of(Decoded<protocol::DeleteAclsRequest>(body, version).filters,
                                 is_filter_of_none);
    case ApiKey::kCreateAcls:
      return std::ranges::any_of(
          Decoded<protocol::CreateAclsRequest>(body, version).creations, [](const auto& acl) {
            return acl.resource_type == 0 || acl.resource_pattern_type == 0 || acl.operation == 0 ||
                   acl.permission_type == 0;
          });
    default:
      return false;
  }
}

class RandomRequestsTest : public ::testing::Test {
 protected:
  explicit RandomRequestsTest(std::uint64_t seed = SeedOfThisRun()) : seed_(seed), random_(seed) {
    std::cout << "GNEISS_REQUEST_SEED=" << seed_ << std::endl;
    for (const ServedApi& api : ServedApis()) {
      if (api.for_peers) continue;
      for (std::int16_t version = api.served.min; version <= api.served.max; ++version) {
        asked_.emplace_back(&api, version);
      }
    }
    OfferValues();
  }

  static std::uint64_t SeedOfThisRun() { return TestSeed("GNEISS_REQUEST_SEED"); }

  // What random content would never hit, and waits that must be short.
  void OfferValues() {
    using Numbers = std::vector<std::int64_t>;
    constexpr std::int64_t kMax = std::numeric_limits<std::int32_t>::max();
    random_.Offer("maxWaitMs", Numbers{-1, 0, 1});
    random_.Offer("sessionTimeoutMs", Numbers{100, 100, 100, 20, -1, kMax});
    for (const char* field : {"partition", "partitions", "partitionIndex", "partitionIndexes"}) {
      random_.Offer(field, Numbers{0, 0, 0, 1, 7, -1, kMax});
    }
    random_.Offer("index", Numbers{0, 0, 0, 1, 7, -1, kMax});
    random_.Offer("replicationFactor", Numbers{1, 1, -1, 0, 2, kMax});
    random_.Offer("acks", Numbers{-1, 1, 0, 2});
    random_.Offer("sessionEpoch", Numbers{-1, 0, 1});
    random_.Offer("memberEpoch", Numbers{0, 0, 1, -1, -2, kMax});
    random_.Offer("rebalanceTimeoutMs", Numbers{100, 100, 20, -1, kMax});
    random_.Offer("resourceType", Numbers{0, 2, 4, 8, 16, 32, 99});
    random_.Offer("keyType", Numbers{0, 0, 1, 2, 99});
    OfferTexts("groupId", {"g", "g", "g", "g", "new", "other", ""});
    OfferTexts("groupInstanceId", {"fixed", "other", ""});
    OfferTexts("instanceId", {"fixed", "other", ""});
    OfferTexts("protocolType", {"consumer", "consumer", "connect", ""});
    OfferTexts("protocolName", {"range", "range", "other", ""});
    OfferTexts("serverAssignor", {"uniform", "range", "other", ""});
    OfferTexts("subscribedTopicRegex", {"", ".*", "ord.*", "(", "^$"});
    OfferTexts("resourceName", {"orders", "g", "subscription", "1", "2", "root", ""});
    OfferTexts("name", {"range", "retention.ms", "cleanup.policy", "log.retention.ms",
                        "log.cleaner.threads", "max.message.bytes", "interval.ms", "match",
                        "metrics", "consumer.session.timeout.ms", "segment.bytes", "root",
                        "gneiss.clone.source", "none", ""});
    OfferTexts("value", {"1", "-1", "60000", "compact", "delete", "orders", "INFO", ""});
    OfferTexts("feature", {"metadata.version", "group.version", "kraft.version", "none"});
    OfferTexts("path", {one_, two_, "/nowhere", ""});
    for (const char* field : {"key", "coordinatorKeys", "clusterId", "rackId", "host", "principal",
                              "reason", "configurationKeys", "committedMetadata"}) {
      OfferTexts(field, {"a", ""});
    }
    OfferMember("somebody", 1);
    OfferRecords();
  }
  // These and, now and then, the longest one that a request can hold: an answer that says more than
  // that cannot quote it.
  void OfferTexts(const std::string& field, const std::vector<std::string>& texts) {
    std::vector<std::string> offered;
    for (int i = 0; i < 3; ++i) offered.insert(offered.end(), texts.begin(), texts.end());
    offered.emplace_back(std::numeric_limits<std::int16_t>::max(), 'x');
    random_.Offer(field, std::move(offered));
  }
  // Requests speak for the member of a group that has joined last, most of the time.
  void OfferMember(const std::string& id, std::int64_t generation) {
    OfferTexts("memberId", {id, id, id, "", "somebody"});
    random_.Offer("generationId",
                  std::vector<std::int64_t>{generation, generation, generation, -1, 7});
  }
  void OfferClientInstance(const Uuid& id, std::int64_t subscription) {
    random_.Offer("clientInstanceId", std::vector<Uuid>{id, id, id, Uuid()});
    random_.Offer("subscriptionId", std::vector<std::int64_t>{subscription, subscription, 7});
  }
  void OfferRecords() {
    const std::string batch = MakeBatch({"a", "b"});
    std::vector<wire::Records> offered(1);
    for (const std::string& bytes :
         {batch, batch, MakeBatch({"c"}, {.codec = records::Codec::kGzip}),
          MakeBatch({"d"}, {.key = std::nullopt}), batch + batch, batch.substr(0, 50),
          MakeBatch({"e"}, {.producer_id = 5, .producer_epoch = 0, .base_sequence = 0}),
          MakeBatch({"f"}, {.producer_id = 5, .producer_epoch = 0, .transactional = true})}) {
      offered.emplace_back(SharedBytes::CopyOf(bytes));
    }
    random_.Offer("records", std::move(offered));
  }

  // The topics and the group that requests name; some of them have been deleted meanwhile.
  void SetTheStage() {
    RawClient client = broker_.Connect();
    protocol::CreateTopicsRequest request;
    request.topics = {NewTopic("orders", 2), NewTopic("keyed", 1, {{"cleanup.policy", "compact"}})};
    client.Call<protocol::CreateTopicsRequest, protocol::CreateTopicsResponse>(request, 7);
    std::vector<Uuid> ids(2);
    ids.back().bytes.fill(7);
    for (const auto& topic : Metadata(client, {ByName("orders"), ByName("keyed")}).topics) {
      ids.insert(ids.end(), 2, topic.topic_id);
    }
    random_.Offer("topicId", std::move(ids));
    std::string any;
    random_.Fill(any);
    OfferTexts("topicName", {"orders", "orders", "keyed", "new", "__consumer_offsets", "none",
                             "a/b", "", any, std::string(300, 'x')});
    FindGroup(client);
    protocol::UpdateFeaturesRequest features;
    features.feature_updates = {{.feature = "group.version", .max_version_level = 1}};
    client.Call<protocol::UpdateFeaturesRequest, protocol::UpdateFeaturesResponse>(features, 2);
  }

  void Ask(const ServedApi& api, std::int16_t version) {
    const std::unique_ptr<AnyMessage> request = CaseOf(api, "Request").Random(random_, version);
    SCOPED_TRACE(std::string(api.name) + " v" + std::to_string(version) + " " +
                 request->Describe(100));
    wire::Writer out;
    out.WriteInt32(0);
    out.WriteInt16(static_cast<std::int16_t>(api.key));
    out.WriteInt16(version);
    out.WriteInt32(++correlation_id_);
    out.WriteString(wire::Form::kClassic, "random");
    if (version >= api.first_flexible) out.WriteUnsignedVarint(0);
    const std::size_t header_bytes = out.size();
    ASSERT_TRUE(request->Encode(out, version));
    std::string frame = out.TakeString();
    StoreBigEndian(frame.data(), static_cast<std::int32_t>(frame.size() - sizeof(std::int32_t)));
    if (!client_) client_.emplace(broker_.Connect());
    client_->SendRaw(frame);
    const std::size_t body_bytes = frame.size() - header_bytes;
    const SharedBytes body = SharedBytes::Own(std::move(frame)).Slice(header_bytes, body_bytes);
    const bool is_silent = api.key == ApiKey::kProduce && MayBeCutOff(api.key, version, body);
    if (is_silent) return ExpectSilence();
    const Result<SharedBytes> answer = client_->base().ReceiveFrame();
    if (answer) return ExpectAnswer(api, version, *answer);
    client_.reset();
    EXPECT_EQ(answer.error().code, Errc::kShuttingDown) << answer.error().detail;
    EXPECT_TRUE(MayBeCutOff(api.key, version, body)) << "the connection was closed";
  }

  void ExpectAnswer(const ServedApi& api, std::int16_t version, const SharedBytes& frame) {
    wire::Reader in(frame);
    EXPECT_EQ(in.ReadInt32(), correlation_id_);
    const auto header = protocol::ResponseHeaderVersionOf(
        static_cast<std::int16_t>(api.key), wire::FormOf(version, api.first_flexible));
    if (header == protocol::ResponseHeaderVersion::kV1) in.SkipTags();
    wire::Reader again = in;
    const auto response = CaseOf(api, "Response").Decode(in, version);
    ASSERT_TRUE(response) << response.error().detail;
    EXPECT_EQ(in.remaining(), 0U) << (*response)->Describe(100);
    Learn(api.key, version, again);
  }

  // What the following requests need to get any further.
  void Learn(ApiKey key, std::int16_t version, wire::Reader& in) {
    if (key == ApiKey::kJoinGroup) {
      const auto joined = protocol::JoinGroupResponse::Decode(in, version).value();
      if (!joined.member_id.empty()) OfferMember(joined.member_id, joined.generation_id);
      if (joined.error_code == 0) AskAsMember();
    } else if (key == ApiKey::kGetTelemetrySubscriptions) {
      const auto got = protocol::GetTelemetrySubscriptionsResponse::Decode(in, version).value();
      if (got.error_code == 0) OfferClientInstance(got.client_instance_id, got.subscription_id);
    }
  }

  // Before the member is gone again.
  void AskAsMember() {
    for (const ApiKey key :
         {ApiKey::kSyncGroup, ApiKey::kHeartbeat, ApiKey::kOffsetCommit, ApiKey::kLeaveGroup}) {
      const ServedApi& api = *FindApi(ServedApis(), static_cast<std::int16_t>(key));
      const int versions = api.served.max - api.served.min + 1;
      const auto back = static_cast<int>(random_.Below(static_cast<std::size_t>(versions)));
      Ask(api, static_cast<std::int16_t>(api.served.max - back));
    }
  }

  // After a Produce without an answer comes that of the next request, or the end.
  void ExpectSilence() {
    const auto next =
        client_->base().Call<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>({}, 0);
    if (next) return;
    EXPECT_EQ(next.error().code, Errc::kShuttingDown) << next.error().detail;
    client_.reset();
  }

  const std::uint64_t seed_;
  RandomFill random_;
  engine::testing::TempDir dir_;
  const std::string one_ = dir_ / "one", two_ = dir_ / "two";
  InProcessBroker broker_{{.properties = {{"log.dirs", one_ + "," + two_},
                                          {"group.min.session.timeout.ms", "1"},
                                          {"group.max.session.timeout.ms", "100"},
                                          {"group.consumer.min.heartbeat.interval.ms", "1"},
                                          {"group.consumer.heartbeat.interval.ms", "10"},
                                          {"group.consumer.min.session.timeout.ms", "1"},
                                          {"group.consumer.session.timeout.ms", "50"}}}};
  std::vector<std::pair<const ServedApi*, std::int16_t>> asked_;
  std::optional<RawClient> client_;
  std::int32_t correlation_id_ = 0;
};

TEST_F(RandomRequestsTest, EachIsAnsweredAndTheBrokerStartsAgain) {
  SCOPED_TRACE("GNEISS_REQUEST_SEED=" + std::to_string(seed_));
  const std::uint64_t rounds = FromEnvironment("GNEISS_REQUEST_ROUNDS", 30U);
  for (std::uint64_t round = 0; round < rounds; ++round) {
    SetTheStage();
    for (std::size_t i = asked_.size(); i > 0; --i) {
      std::swap(asked_[i - 1], asked_[random_.Below(i)]);
    }
    for (const auto& [api, version] : asked_) {
      Ask(*api, version);
      if (HasFailure()) return;  // the first one is the one to look at
    }
  }
  client_.reset();
  broker_.Restart();
  SetTheStage();
}

}  // namespace
}  // namespace gneiss::server::testing
