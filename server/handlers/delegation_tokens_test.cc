// SPDX-License-Identifier: Apache-2.0
// Delegation tokens (KIP-48), from their making to a login.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/base64.h"
#include "protocol/error_codes.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/describe_delegation_token.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/renew_delegation_token.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/blocking_client.h"
#include "server/net/client/secure_client.h"
#include "server/net/dispatch/broker.h"
#include "server/security/hashes.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/login.h"

namespace gneiss::server {
namespace {

using protocol::CreateDelegationTokenRequest;
using protocol::CreateDelegationTokenResponse;
using protocol::ErrorCode;
using testing::RawClient;
using ::testing::SizeIs;

constexpr std::int64_t kDay = 86'400'000;

class DelegationTokensTest : public ::testing::Test {
 protected:
  static testing::InProcessOptions Options() {
    return {.properties = {{"listeners", "SASL_PLAINTEXT://127.0.0.1:0"},
                           {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"},
                           {"connection.failed.authentication.delay.ms", "1"},
                           {"delegation.token.secret.key", "hush"},
                           {"listener.name.sasl_plaintext.plain.sasl.jaas.config",
                            "org.apache.kafka.common.security.plain.PlainLoginModule required "
                            "user_alice=\"a\" user_bob=\"b\" user_carol=\"c\";"}}};
  }
  RawClient ConnectAs(const std::string& user) const {
    RawClient client = broker_.Connect();
    EXPECT_EQ(testing::LogInPlain(client, user, user.substr(0, 1)).error_code, 0);
    return client;
  }
  static CreateDelegationTokenResponse Create(RawClient& client, std::int64_t lifetime_ms = -1) {
    CreateDelegationTokenRequest request;
    request.renewers.push_back({.principal_type = "User", .principal_name = "bob"});
    request.max_lifetime_ms = lifetime_ms;
    return client.Call<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(request, 3);
  }
  template <class Request, class Response>
  static Response Change(RawClient& client, const CreateDelegationTokenResponse& token,
                         std::int64_t Request::* time, std::int64_t value) {
    Request request;
    request.hmac = token.hmac;
    request.*time = value;
    return client.Call<Request, Response>(request, 2);
  }
  static protocol::RenewDelegationTokenResponse Renew(RawClient& client,
                                                      const CreateDelegationTokenResponse& token,
                                                      std::int64_t period_ms) {
    using Request = protocol::RenewDelegationTokenRequest;
    return Change<Request, protocol::RenewDelegationTokenResponse>(
        client, token, &Request::renew_period_ms, period_ms);
  }
  static protocol::ExpireDelegationTokenResponse Expire(RawClient& client,
                                                        const CreateDelegationTokenResponse& token,
                                                        std::int64_t period_ms) {
    using Request = protocol::ExpireDelegationTokenRequest;
    return Change<Request, protocol::ExpireDelegationTokenResponse>(
        client, token, &Request::expiry_time_period_ms, period_ms);
  }
  static std::size_t Count(RawClient& client) {
    protocol::DescribeDelegationTokenRequest request;
    request.owners = std::nullopt;
    return client
        .Call<protocol::DescribeDelegationTokenRequest, protocol::DescribeDelegationTokenResponse>(
            request, 3)
        .tokens.size();
  }
  static protocol::SaslAuthenticateResponse LogIn(RawClient& client,
                                                  const CreateDelegationTokenResponse& token) {
    testing::ChooseMechanism(client, "SCRAM-SHA-512");
    const testing::ScramClient scram(ScramMechanism::kSha512, token.token_id,
                                     Base64(token.hmac.text()), "abc,tokenauth=true");
    const auto first = testing::SendToken(client, scram.First());
    return testing::SendToken(client, scram.Final(first.auth_bytes.text()));
  }

  testing::InProcessBroker broker_{Options()};
};

TEST_F(DelegationTokensTest, ATokenLogsItsOwnerInAlsoAfterARestart) {
  RawClient alice = ConnectAs("alice");
  const CreateDelegationTokenResponse token = Create(alice);
  ASSERT_EQ(token.error_code, 0);
  EXPECT_EQ(token.principal_name, "alice");
  EXPECT_EQ(token.expiry_timestamp_ms - token.issue_timestamp_ms, kDay);
  EXPECT_EQ(token.max_timestamp_ms - token.issue_timestamp_ms, 7 * kDay);
  broker_.Restart();
  RawClient client = broker_.Connect();
  const auto answer = LogIn(client, token);
  ASSERT_EQ(answer.error_code, 0) << answer.error_message.value_or("");
  EXPECT_GT(answer.session_lifetime_ms, kDay / 2);
  EXPECT_LE(answer.session_lifetime_ms, kDay);
  EXPECT_EQ(Create(client).error_code, ToWire(ErrorCode::kDelegationTokenRequestNotAllowed))
      << "a token is not good for making others";
}

TEST_F(DelegationTokensTest, OurOwnClientLogsInWithAToken) {
  RawClient alice = ConnectAs("alice");
  const CreateDelegationTokenResponse token = Create(alice);
  const auto log_in = [&](bool by_token) {
    auto client = BlockingClient::Connect("127.0.0.1", broker_.port(), std::chrono::minutes(1));
    return server::LogIn(client.value(), {.mechanism = "SCRAM-SHA-256",
                                          .user = token.token_id,
                                          .password = Base64(token.hmac.text()),
                                          .by_token = by_token})
        .value()
        .code;
  };
  EXPECT_EQ(log_in(true), ErrorCode::kNone);
  EXPECT_EQ(log_in(false), ErrorCode::kSaslAuthenticationFailed);
}

TEST_F(DelegationTokensTest, OwnersAndRenewersProlongATokenAndEndIt) {
  RawClient alice = ConnectAs("alice"), bob = ConnectAs("bob"), carol = ConnectAs("carol");
  const CreateDelegationTokenResponse token = Create(alice, 2 * kDay);
  EXPECT_EQ(Renew(carol, token, -1).error_code, ToWire(ErrorCode::kDelegationTokenOwnerMismatch));
  const auto renewed = Renew(bob, token, 3000);
  EXPECT_EQ(renewed.error_code, 0);
  EXPECT_LT(renewed.expiry_timestamp_ms, token.expiry_timestamp_ms);
  EXPECT_LE(Renew(alice, token, 9 * kDay).expiry_timestamp_ms, token.max_timestamp_ms);
  EXPECT_EQ(Expire(bob, token, -1).error_code, 0);
  EXPECT_EQ(Renew(alice, token, -1).error_code, ToWire(ErrorCode::kDelegationTokenNotFound));
  RawClient client = broker_.Connect();
  EXPECT_EQ(LogIn(client, token).error_code, ToWire(ErrorCode::kSaslAuthenticationFailed));
}

TEST_F(DelegationTokensTest, AnExpiredTokenIsOfNoUseAndStaysForAWhile) {
  RawClient alice = ConnectAs("alice");
  const CreateDelegationTokenResponse token = Create(alice, 1);
  while (Renew(alice, token, -1).error_code == 0) {
  }
  EXPECT_EQ(Renew(alice, token, -1).error_code, ToWire(ErrorCode::kDelegationTokenExpired));
  RawClient client = broker_.Connect();
  EXPECT_EQ(LogIn(client, token).error_code, ToWire(ErrorCode::kSaslAuthenticationFailed));
  EXPECT_EQ(Count(alice), 1U);
  Create(alice);
  EXPECT_EQ(Count(alice), 2U);
  EXPECT_EQ(Expire(alice, token, -1).error_code, 0);
}

TEST_F(DelegationTokensTest, AnExpiredTokenCanBeTakenAwayButGetsNoMoreTime) {
  RawClient alice = ConnectAs("alice"), carol = ConnectAs("carol");
  const CreateDelegationTokenResponse token = Create(alice, 1);
  while (Renew(alice, token, -1).error_code == 0) {
  }
  EXPECT_EQ(Expire(alice, token, kDay).error_code, ToWire(ErrorCode::kDelegationTokenExpired));
  EXPECT_EQ(Expire(carol, token, -1).error_code, ToWire(ErrorCode::kDelegationTokenOwnerMismatch));
  EXPECT_EQ(Expire(alice, token, -1).error_code, 0);
  EXPECT_EQ(Count(alice), 0U);
}

TEST_F(DelegationTokensTest, AnExpiredTokenIsForgottenWhenKafkaWouldHaveLookedForIt) {
  testing::InProcessOptions options = Options();
  options.properties["delegation.token.expiry.check.interval.ms"] = "1";
  testing::InProcessBroker broker(options);
  RawClient alice = broker.Connect();
  testing::LogInPlain(alice, "alice", "a");
  const CreateDelegationTokenResponse token = Create(alice, 1);
  ASSERT_EQ(token.error_code, 0);
  while (Count(alice) > 0) {
  }
  EXPECT_EQ(Expire(alice, token, -1).error_code, ToWire(ErrorCode::kDelegationTokenNotFound));
  Create(alice);
  EXPECT_THAT(broker.broker().metadata().image()->delegation_tokens(), SizeIs(1))
      << "the next new one clears it away";
}

TEST_F(DelegationTokensTest, WithoutASecretKeyThereAreNone) {
  testing::InProcessOptions options = Options();
  options.properties.erase("delegation.token.secret.key");
  const testing::InProcessBroker broker(options);
  RawClient alice = broker.Connect();
  testing::LogInPlain(alice, "alice", "a");
  EXPECT_EQ(Create(alice).error_code, ToWire(ErrorCode::kDelegationTokenAuthDisabled));
}

}  // namespace
}  // namespace gneiss::server
