// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/relay_session.h"

#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/gen/testing/message_case.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/sasl_handshake.h"
#include "protocol/messages/scan_plans.h"
#include "protocol/messages/share_fetch.h"
#include "server/proxy_server/own_responses.h"
#include "server/proxy_server/testing/driven_session.h"

namespace gneiss::server::proxy {
namespace {

using namespace protocol;
using namespace std::string_literals;

constexpr char kSecretHost[] = "inner.example";

template <class Message>
std::string RequestFrame(const Message& request, std::int16_t version,
                         std::int16_t key = Message::kApiKey) {
  wire::Writer out;
  out.WriteInt16(key);
  out.WriteInt16(version);
  out.WriteInt32(7);
  out.WriteString(wire::Form::kClassic, "app");
  if (version >= FindRelayedApi(key)->plans.first_flexible) out.WriteInt8(0);
  EXPECT_TRUE(request.Encode(out, version));
  return Framed(out.TakeString());
}

std::string ResponseHeader(std::int16_t key, std::int16_t version) {
  const bool has_tags =
      key != ApiVersionsRequest::kApiKey && version >= FindRelayedApi(key)->plans.first_flexible;
  return has_tags ? "\0\0\0\7\0"s : "\0\0\0\7"s;
}

template <class Message>
std::string ResponseFrame(const Message& response, std::int16_t version,
                          std::int16_t key = Message::kApiKey) {
  return Framed(ResponseHeader(key, version) + wire::EncodeToString(response, version).value());
}

template <class Request, class Response>
Response Through(DrivenSession& relay, const Request& request, const Response& response,
                 std::int16_t version = Request::kMaxVersion) {
  EXPECT_TRUE(relay.Request(RequestFrame(request, version)));
  const std::string frame = relay.Respond(ResponseFrame(response, version)).value();
  EXPECT_TRUE(frame == Framed(frame.substr(4)));
  EXPECT_FALSE(frame.contains(kSecretHost));
  wire::Reader in(AsBytes(frame).subspan(4 + ResponseHeader(Request::kApiKey, version).size()));
  Response decoded = Response::Decode(in, version).value();
  EXPECT_EQ(in.remaining(), 0U);
  return decoded;
}

TEST(RelayedApisTest, EveryHostInAResponseIsRewrittenOrNoBrokers) {
  std::vector<std::string_view> unchanged;
  for (const wire::ApiPlans& plans : BrokerApiPlans()) {
    if (plans.has_host_in_response && FindRelayedApi(plans.key)->rewrite == Rewrite::kNothing)
      unchanged.push_back(plans.name);
  }
  EXPECT_THAT(unchanged, ::testing::ElementsAre("DescribeAcls", "DeleteAcls",
                                                "StreamsGroupHeartbeat", "StreamsGroupDescribe"));
}

void RelayRandomCall(const protocol::testing::MessageCase& request_type,
                     const protocol::testing::MessageCase& response_type, std::int16_t version,
                     protocol::testing::RandomFill& random) {
  const std::int16_t key = request_type.api_key;
  DrivenSession relay;
  relay.piece = 1 + random.Below(200);
  const std::string request = RequestFrame(*request_type.Random(random, version), version, key);
  ASSERT_EQ(relay.Request(request).value(), request);
  const std::string response = ResponseFrame(*response_type.Random(random, version), version, key);
  const std::string returned = relay.Respond(response).value();
  EXPECT_TRUE(relay.session.is_idle());
  if (key == ApiVersionsRequest::kApiKey) return;
  if (FindRelayedApi(key)->rewrite == Rewrite::kNothing || !response.contains(kSecretHost)) {
    EXPECT_EQ(returned, response);
    return;
  }
  EXPECT_FALSE(returned.contains(kSecretHost));
  EXPECT_EQ(returned, Framed(returned.substr(4)));
  wire::Reader in(AsBytes(returned).subspan(4 + ResponseHeader(key, version).size()));
  EXPECT_TRUE(response_type.Decode(in, version) && in.remaining() == 0);
}

TEST(RelaySessionTest, RandomCallsOfEveryVersionLoseTheirAddressesAndNothingElse) {
  protocol::testing::RandomFill random(2);
  random.Offer<std::string>("host", {kSecretHost});
  random.Offer<std::int64_t>("acks", {1});
  const auto& types = protocol::testing::AllMessages();
  for (std::size_t i = 0; i < types.size(); ++i) {
    if (!types[i].name.ends_with("Request") || FindRelayedApi(types[i].api_key) == nullptr)
      continue;
    for (std::int16_t version = types[i].min_version; version <= types[i].max_version; ++version) {
      SCOPED_TRACE(std::string(types[i].name) + " v" + std::to_string(version));
      for (int round = 0; round < 8; ++round)
        RelayRandomCall(types[i], types[i + 1], version, random);
    }
  }
}

template <class Request, class Response>
void ExpectStreaming() {
  Response response;
  response.responses.emplace_back().partitions.emplace_back().records =
      wire::Records(SharedBytes::CopyOf(std::string(40'000, 'r')));
  for (std::size_t extra = 0; extra < 200; ++extra) {  // so that each size of padding occurs
    response.node_endpoints = {{2, kSecretHost + std::string(extra, 'x'), 9092, "rack"}};
    DrivenSession relay;
    relay.host = std::string(20, 'p');
    relay.piece = 1000;
    const Response returned = Through(relay, Request(), response);
    EXPECT_TRUE(returned.responses == response.responses);
    EXPECT_LT(relay.most_carried, 300U);
    const decltype(response.node_endpoints) rewritten = {{2, relay.host, 1002, "rack"}};
    const bool fits = extra == 7 || extra > 8;
    EXPECT_TRUE(fits ? returned.node_endpoints == rewritten : returned.node_endpoints.empty())
        << extra;
  }
}

TEST(RelaySessionTest, RecordsStreamAndTheEndpointsAfterThemKeepTheirSize) {
  ExpectStreaming<FetchRequest, FetchResponse>();
  ExpectStreaming<ShareFetchRequest, ShareFetchResponse>();
}

TEST(RelaySessionTest, ALargeMetadataResponseStreamsAfterItsBrokers) {
  MetadataResponse response;
  response.brokers = {{1, kSecretHost, 9092, "a"}, {5, kSecretHost, 9093, "b"}};
  response.topics.resize(30'000);
  DrivenSession relay;
  relay.piece = 10'000;
  const auto returned = Through(relay, MetadataRequest(), response);
  response.brokers = {{1, "proxy", 1001, "a"}, {5, "proxy", 1005, "b"}};
  EXPECT_TRUE(returned == response);
  EXPECT_LE(relay.most_carried, RelaySession::kAddressBytesMax);
}

TEST(RelaySessionTest, UnknownTaggedFieldsStay) {
  const auto tail = [](const std::string& address) {
    const std::string endpoints = "\2\0\0\0\1"s + address + "\0\1\x09\1x"s;
    return "\2\0"s + static_cast<char>(endpoints.size()) + endpoints + "\5\2hi";
  };
  const auto advertise = [](BrokerId, const HostPort&) { return HostPort{"outer", 3}; };
  EXPECT_EQ(RewriteTail(wire::FieldRole::kTaggedEndpoints, AsBytes(tail("\3in\0\0\0\2"s)),
                        TailSize::kAny, advertise)
                .value(),
            tail("\6outer\0\0\0\3"s));
}

TEST(RelaySessionTest, AMissingCoordinatorStaysMissing) {
  FindCoordinatorResponse response;
  response.coordinators = {{"g", -1, "", -1, 15, std::nullopt}};
  DrivenSession relay;
  EXPECT_TRUE(Through(relay, FindCoordinatorRequest(), response) == response);
  EXPECT_EQ(relay.metrics.of(FindRelayedApi(FindCoordinatorRequest::kApiKey)->counted)
                .errors[15 - kErrorCodeMin]
                .value(),
            1U);
}

TEST(RelaySessionTest, OnlyRewrittenApisAreCappedAndUnknownOnesAreHidden) {
  ApiVersionsResponse response;
  response.api_keys = {{0, 0, 99}, {1, 98, 99}, {2, 0, 99}, {58, 0, 0}, {999, 0, 0}};
  response.finalized_features = {{"share.version", 1, 1}};
  DrivenSession relay;
  const auto returned = Through(relay, ApiVersionsRequest(), response);
  response.api_keys = {{0, 0, ProduceRequest::kMaxVersion}, {2, 0, 99}};
  EXPECT_TRUE(returned == response);
}

TEST(RelaySessionTest, ABrokersListenersAreSensitive) {
  DescribeConfigsRequest request;
  request.resources.emplace_back().resource_type = 4;
  DescribeConfigsResponse response;
  auto& configs = response.results.emplace_back().configs;
  configs.resize(2);
  configs[0].name = "advertised.listeners";
  configs[0].value = kSecretHost;
  configs[0].synonyms = {{"advertised.listeners", kSecretHost, 4}};
  configs[1].value = "other";
  for (std::int16_t version = 1; version <= DescribeConfigsRequest::kMaxVersion; ++version) {
    DrivenSession relay;
    const auto returned = Through(relay, request, response, version).results.at(0).configs;
    EXPECT_TRUE(returned.at(0).is_sensitive && returned.at(1) == configs[1]);
  }
}

TEST(RelaySessionTest, AcksZeroHasNoResponseAlsoInVersionsBeforeTheSchema) {
  DrivenSession relay;
  relay.piece = 1;
  ASSERT_TRUE(
      relay.Request(RequestFrame(ProduceRequest(), 13) + Framed("\0\0\0\2\0\0\0\7\0\0\0\0rest"s)));
  EXPECT_TRUE(relay.session.is_idle());
  EXPECT_EQ(relay.Respond(ResponseFrame(ProduceResponse(), 13)).value(), "");
  EXPECT_FALSE(DrivenSession().Respond(ResponseFrame(ProduceResponse(), 13)));
}

TEST(RelaySessionTest, PipeliningIsBounded) {
  DrivenSession relay;
  const std::string request = RequestFrame(MetadataRequest(), 4);
  for (std::size_t i = 0; i < RelaySession::kInFlightMax; ++i)
    ASSERT_EQ(relay.Request(request).value(), request);
  EXPECT_EQ(relay.Request(request).value(), "");
  ASSERT_TRUE(relay.Respond(ResponseFrame(MetadataResponse(), 4)));
  EXPECT_EQ(relay.Request("").value(), request);
}

TEST(RelaySessionTest, BareTokensPassAndHideNoRequest) {
  DrivenSession relay(/*is_read_only=*/true);
  Through(relay, SaslHandshakeRequest{"GSSAPI"}, SaslHandshakeResponse(), 0);
  for (const std::string& token :
       {"\0a\0\1password"s, ""s, "c=biws,r=nonce"s, "\5\4\0\xffwrapped"s}) {
    EXPECT_EQ(relay.Request(Framed(token)).value(), Framed(token));
    EXPECT_EQ(relay.Respond(Framed(token)).value(), Framed(token));
  }
  EXPECT_FALSE(relay.Request(RequestFrame(ProduceRequest(), 7)));
}

TEST(RelaySessionTest, AuthenticationEndsWithTheMechanismsLastToken) {
  struct Exchange {
    std::string mechanism, first, user;
    std::vector<std::string> replies;
  };
  for (const auto& [mechanism, first, user, replies] :
       {Exchange{"PLAIN", "\0alice\0secret"s, "alice", {""}},
        Exchange{"SCRAM-SHA-256", "n,,n=a=2Cb,r=x", "a,b", {"r=xy,s=z,i=4096", "v=proof"}},
        Exchange{"SCRAM-SHA-256", "n,,n=id,r=x,tokenauth=true", "", {"r=xy", "v=proof"}},
        Exchange{"GSSAPI", "ticket", "", {"", "layers", ""}}}) {
    DrivenSession relay;
    relay.piece = 1;
    Through(relay, SaslHandshakeRequest{mechanism}, SaslHandshakeResponse(), 0);
    for (const std::string& reply : replies) {
      EXPECT_FALSE(relay.session.handshake().is_authenticated()) << mechanism;
      ASSERT_TRUE(relay.Request(Framed(first)) && relay.Respond(Framed(reply)));
    }
    EXPECT_TRUE(relay.session.handshake().is_authenticated()) << mechanism;
    EXPECT_EQ(relay.session.handshake().user(), user);
  }
}

TEST(RelaySessionTest, TheHeaderOfANewerVersionIsNotReadBeyondItsCorrelationId) {
  const std::string rest = "\0\x63\0\0\0\7\x7f\x7f, which is no client id"s;
  DrivenSession relay;
  EXPECT_EQ(relay.Request(Framed("\0\2"s + rest)).value(), Framed("\0\2"s + rest));
  EXPECT_EQ(relay.Respond(Framed("\0\0\0\7any"s)).value(), Framed("\0\0\0\7any"s));
  for (const std::string& read_key : {"\0\0"s, "\0\3"s, "\0\x11"s, "\0\x24"s})
    EXPECT_FALSE(DrivenSession().Request(Framed(read_key + rest)));
  EXPECT_TRUE(Respond(AsBytes("\0\x12"s + rest), nullptr));
}

TEST(RelaySessionTest, ReadOnlyCreatesNoTopic) {
  MetadataRequest request;
  request.topics.emplace().emplace_back().name = "new";
  const std::string sent =
      DrivenSession(/*is_read_only=*/true).Request(RequestFrame(request, 12)).value();
  const std::string old =
      DrivenSession(/*is_read_only=*/true).Request(RequestFrame(request, 1)).value();
  MetadataRequest all;
  all.topics.reset();
  EXPECT_EQ(old, RequestFrame(all, 1));
  request.allow_auto_topic_creation = false;
  EXPECT_EQ(sent, RequestFrame(request, 12));
}

TEST(RelaySessionTest, AMalformedFrameIsAnError) {
  for (const std::string& bytes :
       {"GET / HTTP/1.1\r\n"s, "\xff\xff\xff\xff"s, Framed(""), Framed("\3\3\0\0\0\0\0\0\0\0"s),
        Framed("\0\3\0\x63\0\0\0\0\0\0"s), Framed("\0\3\0\0\0\0\0\0\0\5"s),
        Framed("\0\0\0\7\0\0\0\0\0\0"s)}) {
    EXPECT_FALSE(DrivenSession().Request(bytes)) << ::testing::PrintToString(bytes);
  }
}

}  // namespace
}  // namespace gneiss::server::proxy
