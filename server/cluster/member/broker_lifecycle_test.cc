// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/broker_lifecycle.h"

#include <atomic>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/unregister_broker.h"
#include "server/testing/captured_log.h"
#include "server/testing/fake_quorum.h"

namespace gneiss::server {
namespace {

using protocol::BrokerHeartbeatRequest;
using protocol::ErrorCode;
using protocol::UnregisterBrokerRequest;
using protocol::UnregisterBrokerResponse;
using std::chrono::milliseconds;
using ::testing::ElementsAre;
using testing::FakeQuorum;
using ::testing::HasSubstr;

constexpr milliseconds kShort{50};

QuorumConfig Config(milliseconds registration_timeout = FakeQuorum::kPatience) {
  QuorumConfig config;
  config.heartbeat_interval = milliseconds(10);
  config.registration_timeout = registration_timeout;
  return config;
}

protocol::BrokerRegistrationRequest Registration() {
  protocol::BrokerRegistrationRequest request;
  request.broker_id = 7;
  request.cluster_id = FakeQuorum::kClusterId;
  request.incarnation_id = Uuid::Random();
  return request;
}

class BrokerLifecycleTest : public ::testing::Test {
 protected:
  ~BrokerLifecycleTest() override { controller_.Stop(); }

  void Join() {
    const Status registered = lifecycle_.Register();
    ASSERT_TRUE(registered.has_value()) << registered.error().detail;
    metadata_ = lifecycle_.epoch();
    lifecycle_.Start();
  }
  std::string Refusal(ErrorCode code) {
    quorum_.AnswerRegistrations(code);
    // The timeout only ends retries, so the first attempt may take longer.
    BrokerLifecycle lifecycle(controller_, {}, Config(kShort), Registration(), {});
    const Status registered = lifecycle.Register();
    return registered ? "registered" : registered.error().detail;
  }

  FakeQuorum quorum_;
  ActiveController controller_{{quorum_.address()}, {}};
  std::atomic<std::int64_t> metadata_ = -1;
  const Uuid cordoned_ = Uuid::Random();
  BrokerLifecycle lifecycle_{controller_, {}, Config(), Registration(), [this] {
                               return BrokerLifecycle::Report{.metadata = Offset(metadata_.load()),
                                                              .cordoned_log_dirs = {cordoned_}};
                             }};
};

TEST_F(BrokerLifecycleTest, ItServesWhenItAsksTo) {
  quorum_.Write({protocol::NoOpRecord()});
  Join();
  EXPECT_EQ(lifecycle_.epoch(), 1);
  const auto fenced = quorum_.WaitForHeartbeat([](const auto& beat) { return beat.want_fence; });
  EXPECT_EQ(fenced.broker_epoch, 1);
  EXPECT_FALSE(fenced.cordoned_log_dirs);
  EXPECT_FALSE(lifecycle_.WaitUntilServing(kShort));
  lifecycle_.Serve();
  EXPECT_TRUE(lifecycle_.WaitUntilServing(FakeQuorum::kPatience));
  const auto serving = quorum_.WaitForHeartbeat([](const auto& beat) { return !beat.want_fence; });
  EXPECT_THAT(serving.cordoned_log_dirs.value(), ElementsAre(cordoned_));
}

// Kafka 4.2 has version 1, in which a heartbeat with cordoned directories cannot be encoded.
TEST_F(BrokerLifecycleTest, AnOlderControllerGetsFailedDirectoriesButNoCordons) {
  quorum_.node().LimitVersion(BrokerHeartbeatRequest::kApiKey, 1);
  const Uuid failed = Uuid::Random();
  BrokerLifecycle lifecycle(controller_, {}, Config(), Registration(), [&] {
    return BrokerLifecycle::Report{Offset(100), {cordoned_}, {failed}};
  });
  ASSERT_TRUE(lifecycle.Register());
  lifecycle.Serve();
  lifecycle.Start();
  ASSERT_TRUE(lifecycle.WaitUntilServing(FakeQuorum::kPatience));
  const auto heartbeat = quorum_.WaitForHeartbeat([](const auto&) { return true; });
  EXPECT_THAT(heartbeat.offline_log_dirs, ElementsAre(failed));
  EXPECT_FALSE(heartbeat.cordoned_log_dirs);
}

TEST_F(BrokerLifecycleTest, WithoutControllersNobodyWaitsLongForThemToLetItGo) {
  Join();
  quorum_.Stop();
  const auto begin = std::chrono::steady_clock::now();
  lifecycle_.Leave(std::chrono::minutes(5));
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::minutes(1));
  EXPECT_FALSE(lifecycle_.is_heard());
}

TEST_F(BrokerLifecycleTest, WhoLacksMetadataIsNotLetToServe) {
  Join();
  metadata_ = -1;
  quorum_.WaitForHeartbeat([](const auto& beat) { return beat.current_metadata_offset == -1; });
  lifecycle_.Serve();
  EXPECT_FALSE(lifecycle_.WaitUntilServing(kShort));
  metadata_ = lifecycle_.epoch();
  EXPECT_TRUE(lifecycle_.WaitUntilServing(FakeQuorum::kPatience));
}

TEST_F(BrokerLifecycleTest, HeartbeatsGoOnAfterOneIsRefused) {
  Join();
  lifecycle_.Serve();
  ASSERT_TRUE(lifecycle_.WaitUntilServing(FakeQuorum::kPatience));
  quorum_.AnswerHeartbeats(ErrorCode::kRequestTimedOut);
  for (int i = 0; i < 2; ++i) quorum_.WaitForHeartbeat([](const auto&) { return true; });
  EXPECT_FALSE(lifecycle_.is_heard());
  EXPECT_TRUE(lifecycle_.reaches_controller());
}

TEST_F(BrokerLifecycleTest, RefusalsSayWhatToDo) {
  EXPECT_THAT(Refusal(ErrorCode::kDuplicateBrokerRegistration), HasSubstr("stop the other"));
  EXPECT_THAT(Refusal(ErrorCode::kInconsistentClusterId), HasSubstr("bootstrap.servers"));
  EXPECT_THAT(Refusal(ErrorCode::kUnsupportedVersion), HasSubstr("run a newer version"));
  EXPECT_THAT(Refusal(ErrorCode::kClusterAuthorizationFailed), HasSubstr("ClusterAction"));
  EXPECT_THAT(Refusal(ErrorCode::kInvalidRegistration), HasSubstr("INVALID_REGISTRATION"));
}

// A broker that was killed is back before its session has ended.
TEST_F(BrokerLifecycleTest, ItWaitsForTheSessionOfItsLastRunToEnd) {
  quorum_.AnswerRegistrations(ErrorCode::kDuplicateBrokerRegistration);
  std::thread session([this] {
    while (quorum_.registrations().empty()) std::this_thread::yield();
    quorum_.AnswerRegistrations(ErrorCode::kNone);
  });
  EXPECT_TRUE(lifecycle_.Register());
  session.join();
}

TEST_F(BrokerLifecycleTest, ItDoesNotWaitForTheSessionOfALastRunThatHasDied) {
  quorum_.AnswerRegistrations(ErrorCode::kDuplicateBrokerRegistration);
  quorum_.node().On<UnregisterBrokerRequest, UnregisterBrokerResponse>(
      [this](const UnregisterBrokerRequest& request, std::int16_t) {
        EXPECT_EQ(request.broker_id, 7);
        quorum_.AnswerRegistrations(ErrorCode::kNone);
        return UnregisterBrokerResponse();
      });
  EXPECT_TRUE(lifecycle_.Register(BrokerLifecycle::LastRun::kHasDied));
  EXPECT_EQ(quorum_.registrations().size(), 2U);
}

TEST_F(BrokerLifecycleTest, ItLeavesWhenTheLeadershipHasMoved) {
  Join();
  lifecycle_.Serve();
  ASSERT_TRUE(lifecycle_.WaitUntilServing(FakeQuorum::kPatience));
  quorum_.HoldShutdowns(true);
  std::thread leadership([this] {
    quorum_.WaitForHeartbeat([](const auto& beat) { return beat.want_shut_down; });
    EXPECT_TRUE(lifecycle_.is_serving());
    quorum_.HoldShutdowns(false);
  });
  lifecycle_.Leave(FakeQuorum::kPatience);
  leadership.join();
  EXPECT_FALSE(lifecycle_.is_serving());
}

TEST_F(BrokerLifecycleTest, ItDoesNotWaitForEverToLeave) {
  Join();
  quorum_.HoldShutdowns(true);
  testing::CapturedLog log;
  lifecycle_.Leave(kShort);
  EXPECT_EQ(log.Count("stopping before"), 1);
}

TEST_F(BrokerLifecycleTest, WithoutControllersItGoesOnAsItWas) {
  Join();
  lifecycle_.Serve();
  ASSERT_TRUE(lifecycle_.WaitUntilServing(FakeQuorum::kPatience));
  quorum_.node().CloseConnections();
  quorum_.WaitForHeartbeat([](const BrokerHeartbeatRequest&) { return true; });
  quorum_.Stop();
  EXPECT_TRUE(lifecycle_.is_serving());
}

// A controller takes a connection that stays closed as evidence that the broker has died.
TEST_F(BrokerLifecycleTest, AClosedConnectionIsReplacedBeforeAHeartbeatIsDue) {
  QuorumConfig config;
  config.heartbeat_interval = std::chrono::hours(1);
  BrokerLifecycle lifecycle(controller_, {}, config, Registration(), [] {
    return BrokerLifecycle::Report{.metadata = Offset(100), .cordoned_log_dirs = {}};
  });
  ASSERT_TRUE(lifecycle.Register());
  lifecycle.Serve();
  lifecycle.Start();
  ASSERT_TRUE(lifecycle.WaitUntilServing(FakeQuorum::kPatience));
  const auto heartbeats = [this] { return quorum_.node().calls(BrokerHeartbeatRequest::kApiKey); };
  const std::size_t before = heartbeats();
  quorum_.node().CloseConnections();
  const TimePoint deadline = Clock::System().Now() + FakeQuorum::kPatience;
  while (heartbeats() == before && Clock::System().Now() < deadline) std::this_thread::yield();
  EXPECT_EQ(heartbeats(), before + 1);
}

TEST_F(BrokerLifecycleTest, WhoIsForgottenRegistersAgain) {
  Join();
  const std::int64_t first = lifecycle_.epoch();
  lifecycle_.Serve();
  ASSERT_TRUE(lifecycle_.WaitUntilServing(FakeQuorum::kPatience));
  quorum_.AnswerHeartbeats(ErrorCode::kBrokerIdNotRegistered);
  while (quorum_.registrations().size() < 2) std::this_thread::yield();
  quorum_.AnswerHeartbeats(ErrorCode::kNone);
  quorum_.WaitForHeartbeat([first](const auto& beat) { return beat.broker_epoch > first; });
  EXPECT_GT(lifecycle_.epoch(), first);
}

TEST_F(BrokerLifecycleTest, WhoseIdAnotherHasTakenServesNobodyAndSaysSo) {
  Join();
  lifecycle_.Serve();
  ASSERT_TRUE(lifecycle_.WaitUntilServing(FakeQuorum::kPatience));
  testing::CapturedLog log;
  quorum_.AnswerHeartbeats(ErrorCode::kStaleBrokerEpoch);
  while (lifecycle_.is_serving()) std::this_thread::yield();
  EXPECT_EQ(log.Count("another broker has registered as node 7"), 1);
  EXPECT_EQ(quorum_.registrations().size(), 1U);  // they would throw each other out for ever
}

}  // namespace
}  // namespace gneiss::server
