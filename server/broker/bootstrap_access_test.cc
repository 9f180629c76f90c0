// SPDX-License-Identifier: Apache-2.0
#include "server/broker/bootstrap_access.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

class BootstrapAccessTest : public ::testing::Test {
 protected:
  BootstrapAccessTest() {
    config_.listeners = {{.name = "A", .protocol = SecurityProtocol::kSaslPlaintext, .host = ""}};
    settings_["sasl.enabled.mechanisms"] = "SCRAM-SHA-256,SCRAM-SHA-512";
  }
  std::string Refusal() const {
    const Status found = CheckBootstrapAccess(config_, settings_, *metadata_.image());
    return found ? "" : found.error().detail;
  }
  void AddUser() {
    protocol::UserScramCredentialRecord record;
    record.name = "alice";
    record.mechanism = 1;
    record.iterations = 4096;
    metadata_.Apply({record});
  }

  BrokerConfig config_;
  ConfigMap settings_;
  testing::FakeMetadata metadata_;
};

TEST_F(BootstrapAccessTest, ScramAloneNeedsAUser) {
  EXPECT_THAT(Refusal(), HasSubstr("--add_scram="));
  AddUser();
  EXPECT_EQ(Refusal(), "");
}

TEST_F(BootstrapAccessTest, AnotherListenerOrMechanismIsAWayIn) {
  settings_["listener.name.a.sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256";
  EXPECT_EQ(Refusal(), "");
  settings_.erase("listener.name.a.sasl.enabled.mechanisms");
  config_.listeners.push_back({.name = "B", .protocol = SecurityProtocol::kPlaintext, .host = ""});
  EXPECT_EQ(Refusal(), "");
}

TEST_F(BootstrapAccessTest, AnAuthorizerNeedsSomebodyWhoMayCreateAcls) {
  AddUser();
  config_.authorizer.enabled = true;
  EXPECT_THAT(Refusal(), HasSubstr("super.users"));
  config_.authorizer.allow_without_acl = true;
  EXPECT_EQ(Refusal(), "");
  config_.authorizer = {.enabled = true, .super_users = {"User:alice"}};
  EXPECT_EQ(Refusal(), "");
}

}  // namespace
}  // namespace gneiss::server
