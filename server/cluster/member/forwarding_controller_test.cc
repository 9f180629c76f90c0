// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/forwarding_controller.h"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/data/default_principal_data.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/envelope.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/fake_node.h"

namespace gneiss::server {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;
using protocol::EnvelopeRequest;
using protocol::EnvelopeResponse;
using protocol::ErrorCode;

constexpr char kTopic[] = "orders";

// A request as the controller finds it in an Envelope.
struct Enclosed {
  protocol::FrameHeader header;
  protocol::DefaultPrincipalData principal;
  std::string address;
  CreateTopicsRequest request;
};

Enclosed Open(const EnvelopeRequest& envelope) {
  Enclosed enclosed;
  wire::Reader in(envelope.request_data);
  enclosed.header = protocol::ReadFrameHeader(in).value();
  const std::int16_t version = enclosed.header.api_version;
  if (version >= CreateTopicsRequest::kFirstFlexible) {
    EXPECT_TRUE(protocol::SkipHeaderTags(in).has_value());
  }
  enclosed.request = CreateTopicsRequest::Decode(in, version).value();
  EXPECT_EQ(in.remaining(), 0U);
  wire::Reader principal(envelope.request_principal.value());
  EXPECT_EQ(principal.ReadInt16(), 0);
  enclosed.principal = protocol::DefaultPrincipalData::Decode(principal, 0).value();
  enclosed.address = std::string(envelope.client_host_address.text());
  return enclosed;
}

EnvelopeResponse Seal(const protocol::FrameHeader& header, const CreateTopicsResponse& response) {
  wire::Writer out;
  out.WriteInt32(header.correlation_id);
  if (header.api_version >= CreateTopicsResponse::kFirstFlexible) out.WriteUnsignedVarint(0);
  EXPECT_TRUE(response.Encode(out, header.api_version).has_value());
  EnvelopeResponse envelope;
  envelope.response_data = SharedBytes::Own(out.TakeString());
  return envelope;
}

class ForwardingControllerTest : public ::testing::Test {
 protected:
  ForwardingControllerTest() {
    node_.On<protocol::DescribeClusterRequest, protocol::DescribeClusterResponse>(
        [this](const auto&, std::int16_t) {
          protocol::DescribeClusterResponse response;
          response.controller_id = 100;
          auto& self = response.brokers.emplace_back();
          self.broker_id = 100;
          self.host = "127.0.0.1";
          self.port = node_.port();
          return response;
        });
    node_.On<protocol::DescribeQuorumRequest, protocol::DescribeQuorumResponse>(
        [this](const protocol::DescribeQuorumRequest& request, std::int16_t) {
          protocol::DescribeQuorumResponse response;
          auto& topic = response.topics.emplace_back();
          topic.topic_name = request.topics.at(0).topic_name;
          topic.partitions.emplace_back().high_watermark = high_watermark_;
          return response;
        });
    // Its versions are those in which it takes the requests, alone or in an Envelope.
    node_.On<CreateTopicsRequest, CreateTopicsResponse>(
        [this](const CreateTopicsRequest& request, std::int16_t) {
          ++created_alone_;
          return Create(request);
        },
        6);
    node_.On<EnvelopeRequest, EnvelopeResponse>(
        [this](const EnvelopeRequest& envelope, std::int16_t) -> std::optional<EnvelopeResponse> {
          enclosed_ = Open(envelope);
          if (breaks_) return std::nullopt;
          if (error_ != ErrorCode::kNone) {
            EnvelopeResponse refusal;
            refusal.error_code = ToWire(std::exchange(error_, ErrorCode::kNone));
            return refusal;
          }
          return Seal(enclosed_.header, Create(enclosed_.request));
        });
    controller_ = std::make_unique<ForwardingController>(
        ForwardingController::Parts{.quorum = quorum_,
                                    .options = {},
                                    .metadata = metadata_,
                                    .self = BrokerId(1),
                                    .broker_epoch = [] { return std::int64_t{42}; }});
  }

  CreateTopicsResponse Create(const CreateTopicsRequest& request) {
    CreateTopicsResponse response;
    for (const auto& topic : request.topics) response.topics.emplace_back().name = topic.name;
    return response;
  }

  template <class T>
  T Await(boost::asio::awaitable<T> call) {
    boost::asio::io_context loop;
    auto result = boost::asio::co_spawn(loop, std::move(call), boost::asio::use_future);
    loop.run();
    return result.get();
  }
  ErrorCode CreateTopic(const ControllerRequest& who) {
    CreateTopicsRequest request;
    request.topics.emplace_back().name = kTopic;
    const CreateTopicsResponse response =
        Await(controller_->Submit<protocol::CreateTopicsResponse>(who, std::move(request)));
    EXPECT_EQ(response.topics.at(0).name, kTopic);
    return protocol::ErrorCodeFromWire(response.topics.at(0).error_code);
  }

  const ControllerRequest alice_{
      .version = 5,
      .client =
          AskingClient{.principal = {.name = "alice"}, .client_id = "admin-7", .host = "10.1.2.3"}};
  std::atomic<std::int64_t> high_watermark_ = 0;
  std::atomic<bool> breaks_ = false;
  std::atomic<int> created_alone_ = 0;
  ErrorCode error_ = ErrorCode::kNone;  // of the next envelope
  Enclosed enclosed_;                   // the last one
  testing::FakeMetadata metadata_;
  testing::FakeNode node_;
  ActiveController quorum_{{node_.address()}, {}};
  std::unique_ptr<ForwardingController> controller_;
};

TEST_F(ForwardingControllerTest, TheControllerHearsWhoAsks) {
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kNone);
  EXPECT_EQ(enclosed_.header.api_key, CreateTopicsRequest::kApiKey);
  EXPECT_EQ(enclosed_.header.api_version, 5);
  EXPECT_EQ(enclosed_.header.client_id, "admin-7");
  EXPECT_EQ(enclosed_.principal.type, "User");
  EXPECT_EQ(enclosed_.principal.name, "alice");
  EXPECT_EQ(enclosed_.address, std::string("\x0a\x01\x02\x03", 4));
  EXPECT_EQ(enclosed_.request.topics.at(0).name, kTopic);
}

TEST_F(ForwardingControllerTest, WhatTheBrokerItselfWantsGoesWithoutAnEnvelope) {
  EXPECT_EQ(CreateTopic({}), ErrorCode::kNone);
  EXPECT_EQ(created_alone_, 1);
  EXPECT_EQ(node_.calls(EnvelopeRequest::kApiKey), 0U);
}

TEST_F(ForwardingControllerTest, ClientsAreToldTheControllersVersions) {
  EXPECT_FALSE(controller_->VersionsOf(CreateTopicsRequest::kApiKey).has_value());
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kNone);
  EXPECT_EQ(controller_->VersionsOf(CreateTopicsRequest::kApiKey).value().max, 6);
  // Not passed on, though the controller serves it.
  EXPECT_FALSE(controller_->VersionsOf(protocol::DescribeClusterRequest::kApiKey).has_value());
  ControllerRequest any = alice_;
  any.version = kAnyVersion;
  EXPECT_EQ(CreateTopic(any), ErrorCode::kNone);
  EXPECT_EQ(enclosed_.header.api_version, 6);
}

// The first says that it does not lead any more, and does again when it is asked anew.
TEST_F(ForwardingControllerTest, AnEnvelopeThatWasNotOpenedGoesToTheNextController) {
  error_ = ErrorCode::kNotController;
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kNone);
  EXPECT_EQ(node_.calls(EnvelopeRequest::kApiKey), 2U);
}

TEST_F(ForwardingControllerTest, ARefusedEnvelopeIsNotTheClientsFault) {
  error_ = ErrorCode::kClusterAuthorizationFailed;
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kUnknownServerError);
  error_ = ErrorCode::kUnsupportedVersion;
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kUnsupportedVersion);
}

// It may have been made: a second try would be answered with "exists already".
TEST_F(ForwardingControllerTest, ATopicIsNotCreatedTwiceWhenTheAnswerIsLost) {
  breaks_ = true;
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kRequestTimedOut);
  EXPECT_EQ(node_.calls(EnvelopeRequest::kApiKey), 1U);
}

// Servers close idle connections; what is sent over such a one would be lost.
TEST_F(ForwardingControllerTest, AConnectionThatWasClosedMeanwhileIsNotUsed) {
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kNone);
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kNone);  // each thread has a connection
  node_.CloseConnections();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(CreateTopic(alice_), ErrorCode::kNone);
}

TEST_F(ForwardingControllerTest, AnAnswerWaitsUntilTheBrokerKnowsOfTheChange) {
  controller_->Start();
  high_watermark_ = 3;
  std::atomic<bool> answered = false;
  std::thread client([&] {
    EXPECT_EQ(CreateTopic(alice_), ErrorCode::kNone);
    EXPECT_NE(metadata_.image()->FindTopic(kTopic), nullptr);
    answered = true;
  });
  while (node_.calls(EnvelopeRequest::kApiKey) == 0) std::this_thread::yield();
  EXPECT_FALSE(answered);
  metadata_.AddTopic(kTopic, {1, 1});  // offsets 0 to 2
  client.join();
}

// Kafka's controllers answer about configs in any order.
TEST_F(ForwardingControllerTest, AnswersAboutConfigsKeepTheOrderOfTheRequest) {
  node_.On<protocol::IncrementalAlterConfigsRequest, protocol::IncrementalAlterConfigsResponse>(
      [](const protocol::IncrementalAlterConfigsRequest& request, std::int16_t) {
        protocol::IncrementalAlterConfigsResponse response;
        for (auto asked = request.resources.rbegin(); asked != request.resources.rend(); ++asked) {
          if (asked->resource_name == "b") continue;
          auto& answer = response.responses.emplace_back();
          answer.resource_name = asked->resource_name;
        }
        return response;
      });
  protocol::IncrementalAlterConfigsRequest request;
  for (const char* name : {"a", "b", "c"}) request.resources.emplace_back().resource_name = name;
  const auto response =
      Await(controller_->Submit<protocol::IncrementalAlterConfigsResponse>({}, std::move(request)));
  ASSERT_EQ(response.responses.size(), 3U);
  EXPECT_EQ(response.responses[0].resource_name, "a");
  EXPECT_EQ(response.responses[0].error_code, 0);
  EXPECT_EQ(response.responses[1].error_code, ToWire(ErrorCode::kUnknownServerError));
  EXPECT_EQ(response.responses[2].resource_name, "c");
}

TEST_F(ForwardingControllerTest, ProducerIdsComeInBlocks) {
  node_.On<protocol::AllocateProducerIdsRequest, protocol::AllocateProducerIdsResponse>(
      [](const protocol::AllocateProducerIdsRequest& request, std::int16_t) {
        EXPECT_EQ(request.broker_id, 1);
        EXPECT_EQ(request.broker_epoch, 42);
        protocol::AllocateProducerIdsResponse response;
        response.producer_id_start = 5000;
        response.producer_id_len = 1000;
        return response;
      });
  EXPECT_EQ(Await(controller_->AllocateProducerIds()).value(), 5000);
}

TEST_F(ForwardingControllerTest, AfterTheStopEveryRequestIsRefused) {
  controller_->Stop();
  EXPECT_EQ(CreateTopic(alice_), ErrorCode::kRequestTimedOut);
  EXPECT_FALSE(Await(controller_->AllocateProducerIds()).has_value());
}

}  // namespace
}  // namespace gneiss::server
