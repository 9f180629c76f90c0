// SPDX-License-Identifier: Apache-2.0
#include "server/net/work_loops.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "protocol/messages/create_delegation_token.h"
#include "server/base/limits.h"
#include "server/testing/captured_log.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/login.h"
#include "server/testing/scripted_server.h"

namespace gneiss::server::testing {
namespace {

using Tokens = std::vector<std::int32_t>;

// The server has one event loop: a request that kept it would keep everybody.
class WorkLoopsTest : public ::testing::Test {
 protected:
  static std::string Request(Scripted api, std::int32_t token, std::size_t bytes) {
    return ScriptedRequest(api, token, std::string(bytes, 'x'));
  }
  static std::int32_t NextToken(RawClient& client) { return TokenOf(client.ReceiveFrame()); }
  // Whether somebody else is served right now.
  void ExpectService(std::int32_t token, std::size_t bytes = 0) {
    RawClient other = server_.Connect();
    other.SendRaw(Request(Scripted::kEcho, token, bytes));
    EXPECT_EQ(NextToken(other), token);
  }

  static constexpr std::size_t kLarge = limits::kFrameBytesOnLoopMax + 1;
  static constexpr std::size_t kLargest = limits::kLargestFrameBytes + 1;

  ScriptedServer server_{{.work_loops = true}};
  RawClient client_ = server_.Connect();
};

TEST_F(WorkLoopsTest, ALargeRequestHoldsUpNobodyElse) {
  client_.SendRaw(Request(Scripted::kBusy, 1, kLarge));
  server_.AwaitStarted(1);
  ExpectService(2);
  server_.Release(1);
  EXPECT_EQ(NextToken(client_), 1);
}

TEST_F(WorkLoopsTest, ASmallRequestThatAsksForMuchIsBegunAgainElsewhere) {
  client_.SendRaw(Request(Scripted::kBusy, 1, 0));
  server_.AwaitStarted(1);
  ExpectService(2);
  server_.Release(1);
  EXPECT_EQ(NextToken(client_), 1);
  EXPECT_EQ(server_.Started(), (Tokens{1, 2}));
}

TEST_F(WorkLoopsTest, AnswersStayInTheOrderOfTheRequests) {
  client_.SendRaw(Request(Scripted::kEcho, 1, 0) + Request(Scripted::kBusy, 2, kLarge) +
                  Request(Scripted::kEcho, 3, 0) + Request(Scripted::kEcho, 4, kLarge) +
                  Request(Scripted::kEcho, 5, 0));
  server_.AwaitStarted(2);
  server_.Release(2);
  for (const std::int32_t token : {1, 2, 3, 4, 5}) EXPECT_EQ(NextToken(client_), token);
  EXPECT_EQ(server_.Started(), (Tokens{1, 2, 3, 4, 5}));
}

TEST_F(WorkLoopsTest, TheLargestRequestsHoldUpOnlyEachOther) {
  client_.SendRaw(Request(Scripted::kBusy, 1, kLargest));
  server_.AwaitStarted(1);
  RawClient next = server_.Connect();
  next.SendRaw(Request(Scripted::kEcho, 2, kLargest));
  ExpectService(3, kLarge);
  EXPECT_EQ(server_.Started(), (Tokens{1, 3}));
  server_.Release(1);
  EXPECT_EQ(NextToken(client_), 1);
  EXPECT_EQ(NextToken(next), 2);
}

TEST_F(WorkLoopsTest, ALargeResponseWaitsForMemoryInOneQueueWithConsumers) {
  constexpr std::size_t kBatch = std::size_t{8} << 20;
  ProcessMemory process({.limit = kBatch, .measure = [] { return kBatch; }});
  const auto memory = std::make_shared<ResponseMemory>(kBatch, process);
  auto unsent = std::make_shared<ResponseAccount>(memory)->Charge(kBatch);
  ScriptedServer server({.work_loops = true, .response_memory = memory});
  RawClient client = server.Connect();
  client.SendRaw(Request(Scripted::kEcho, 1, kLarge));
  ASSERT_TRUE(engine::testing::ComesTrue([&] { return memory->has_waiters(); }));

  const auto consumer = std::make_shared<ResponseAccount>(memory);
  ASSERT_EQ(consumer->TryChargeBatch(kBatch), nullptr);
  const ResponseMemory::Turn takes_all(*consumer, [] {});
  EXPECT_EQ(server.Started(), Tokens{});
  unsent.reset();
  EXPECT_EQ(NextToken(client), 1);
}

// A request may take long for reasons that nobody can count beforehand.
TEST_F(WorkLoopsTest, WhatTookLongIsServedElsewhereTheNextTime) {
  client_.SendRaw(Request(Scripted::kSlow, 20, 0));
  EXPECT_EQ(NextToken(client_), 20);
  client_.SendRaw(Request(Scripted::kSlow, 21, 0));
  EXPECT_EQ(NextToken(client_), 21);
  ExpectService(1);
  EXPECT_EQ(server_.ThreadOf(20), server_.ThreadOf(1));
  EXPECT_NE(server_.ThreadOf(21), server_.ThreadOf(1));
}

TEST_F(WorkLoopsTest, AHandlerThatThrowsThereEndsItsConnectionOnly) {
  CapturedLog log;
  client_.SendRaw(Request(Scripted::kThrow, 1, kLarge));
  EXPECT_TRUE(client_.ClosedByPeer());
  EXPECT_EQ(log.Count("a handler threw"), 1);
  ExpectService(2, kLarge);
}

TEST_F(WorkLoopsTest, WhatAHandlerDecidesThereHoldsForTheConnection) {
  CapturedLog log;
  client_.SendRaw(Request(Scripted::kSilent, 1, kLarge) + Request(Scripted::kEcho, 2, 0) +
                  Request(Scripted::kBreak, 3, kLarge));
  EXPECT_EQ(NextToken(client_), 2);
  EXPECT_TRUE(client_.ClosedByPeer());
  EXPECT_EQ(log.Count("scripted break"), 1);
}

// Only who has logged in by something else than a token may make one.
TEST(DetachedRequestTest, ALargeRequestKnowsHowItsClientHasLoggedIn) {
  using Request = protocol::CreateDelegationTokenRequest;
  const InProcessBroker broker(
      {.properties = {{"listeners", "SASL_PLAINTEXT://127.0.0.1:0"},
                      {"sasl.enabled.mechanisms", "PLAIN"},
                      {"delegation.token.secret.key", "hush"},
                      {"listener.name.sasl_plaintext.plain.sasl.jaas.config",
                       "org.apache.kafka.common.security.plain.PlainLoginModule required "
                       "user_alice=\"a\";"}}});
  RawClient alice = broker.Connect();
  ASSERT_EQ(LogInPlain(alice, "alice", "a").error_code, 0);
  Request request;
  request.renewers.resize(limits::kFrameBytesOnLoopMax / 10,
                          {.principal_type = "User", .principal_name = "somebody"});
  const auto answer = alice.Call<Request, protocol::CreateDelegationTokenResponse>(request, 3);
  EXPECT_EQ(answer.error_code, 0);
}

}  // namespace
}  // namespace gneiss::server::testing
