// SPDX-License-Identifier: Apache-2.0
#include "server/security/login_watch.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

constexpr TimestampMs kGraceMs = std::chrono::milliseconds(LoginWatch::kNodeGrace).count();

// A listener for nodes, whose own user is "node".
class LoginWatchTest : public ::testing::Test {
 protected:
  LoginWatchTest() {
    current_.latest = [this] { return std::optional(current_); };
    Accept("old");
    Use("old");
  }

  void Accept(const std::string& password) {
    current_.sasl = std::make_shared<const SaslSettings>(
        SaslSettings{.mechanisms = {{SaslMechanism::kPlain, {}}},
                     .plain_passwords = {{"node", password}, {"client", password}}});
    CredentialChanges::Note();
  }
  void Use(const std::string& password) {
    current_.node_login = std::make_shared<const SaslLogin>(SaslLogin{"PLAIN", "node", password});
    CredentialChanges::Note();
  }
  LoginWatch Authenticated(const std::string& user) {
    const auto exchange =
        SaslExchange::Begin(SaslMechanism::kPlain, *current_.sasl, accounts_, Clock::System());
    EXPECT_TRUE(exchange->Answer('\0' + user + '\0' + "old"));
    LoginWatch watch(current_);
    watch.Watch(exchange->proof());
    EXPECT_TRUE(watch.Check(1));
    return watch;
  }

  const ScramAccounts accounts_{};
  ListenerSecurity current_;
};

TEST_F(LoginWatchTest, AClientGetsNoGracePeriod) {
  LoginWatch client = Authenticated("client");
  Accept("new");
  EXPECT_FALSE(client.Check(2));
}

TEST_F(LoginWatchTest, NodesStayConnectedUntilAfterTheyHaveTheNewPassword) {
  LoginWatch node = Authenticated("node");
  Accept("new");
  EXPECT_TRUE(node.Check(2));
  EXPECT_TRUE(node.Check(10 * kGraceMs));
  Use("new");
  EXPECT_TRUE(node.Check(10 * kGraceMs));
  CredentialChanges::Note();
  EXPECT_TRUE(node.Check(11 * kGraceMs - 1));
  EXPECT_FALSE(node.Check(11 * kGraceMs));
}

TEST_F(LoginWatchTest, TheNodesUserIsAClientOnOtherListeners) {
  current_.node_login = nullptr;
  LoginWatch node = Authenticated("node");
  Accept("new");
  EXPECT_FALSE(node.Check(2));
}

TEST_F(LoginWatchTest, ASessionEndsWithItsMechanism) {
  LoginWatch client = Authenticated("client");
  SaslSettings settings = *current_.sasl;
  settings.mechanisms = {{SaslMechanism::kScramSha256, {}}};
  current_.sasl = std::make_shared<const SaslSettings>(settings);
  CredentialChanges::Note();
  EXPECT_FALSE(client.Check(2));
}

}  // namespace
}  // namespace gneiss::server
