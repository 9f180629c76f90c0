// SPDX-License-Identifier: Apache-2.0
#include "server/security/authorizer/access_rules.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

constexpr auto kTopic = AclResourceType::kTopic;
constexpr auto kLiteral = AclPatternType::kLiteral;
constexpr auto kPrefixed = AclPatternType::kPrefixed;

class AccessRulesTest : public ::testing::Test {
 protected:
  Uuid Add(AclPatternType pattern, const std::string& name, AclOperation operation,
           AclPermission permission = AclPermission::kAllow,
           const std::string& principal = "User:alice", const std::string& host = "*") {
    const Uuid id = Uuid::Random();
    acls_.Add(id, {kTopic, pattern, name}, {principal, host, operation, permission});
    return id;
  }
  bool May(AclOperation operation, std::string_view name, const std::string& who = "User:alice",
           const std::string& host = "10.0.0.7") const {
    return AccessRules(config_, &acls_, {who, host}).May(operation, kTopic, name);
  }
  bool MayWithAny(AclOperation operation) const {
    return AccessRules(config_, &acls_, {"User:alice", "10.0.0.7"}).MayWithAny(operation, kTopic);
  }

  AuthorizerConfig config_{.enabled = true, .super_users = {"User:root"}};
  AclTable acls_;
};

TEST_F(AccessRulesTest, WhoIsNotNamedMayNothing) {
  EXPECT_FALSE(May(AclOperation::kRead, "orders"));
  Add(kLiteral, "orders", AclOperation::kRead);
  EXPECT_TRUE(May(AclOperation::kRead, "orders"));
  EXPECT_FALSE(May(AclOperation::kWrite, "orders"));
  EXPECT_FALSE(May(AclOperation::kRead, "order"));
  EXPECT_FALSE(May(AclOperation::kRead, "orders", "User:bob"));
  EXPECT_TRUE(May(AclOperation::kWrite, "orders", "User:root"));
}

TEST_F(AccessRulesTest, WithoutAnAuthorizerEverybodyMayDoEverything) {
  config_.enabled = false;
  EXPECT_TRUE(May(AclOperation::kDelete, "orders", "User:ANONYMOUS"));
}

TEST_F(AccessRulesTest, APrefixAndAStarHoldForManyNames) {
  Add(kPrefixed, "or", AclOperation::kRead);
  Add(kPrefixed, "order", AclOperation::kWrite);
  EXPECT_TRUE(May(AclOperation::kRead, "orders"));
  EXPECT_TRUE(May(AclOperation::kWrite, "orders"));
  EXPECT_FALSE(May(AclOperation::kWrite, "ord"));
  EXPECT_FALSE(May(AclOperation::kRead, "o"));
  Add(kLiteral, "*", AclOperation::kDescribe);
  EXPECT_TRUE(May(AclOperation::kDescribe, "payments"));
}

TEST_F(AccessRulesTest, ADenialBeatsWhatIsAllowed) {
  Add(kLiteral, "*", AclOperation::kAll);
  const Uuid denial =
      Add(kPrefixed, "secret-", AclOperation::kRead, AclPermission::kDeny, "User:*");
  EXPECT_FALSE(May(AclOperation::kRead, "secret-plans"));
  EXPECT_TRUE(May(AclOperation::kDescribe, "secret-plans"));  // not implied by a denial
  EXPECT_TRUE(May(AclOperation::kRead, "plans"));
  EXPECT_TRUE(acls_.Remove(denial));
  EXPECT_FALSE(acls_.Remove(denial));
  EXPECT_TRUE(May(AclOperation::kRead, "secret-plans"));
}

TEST_F(AccessRulesTest, WhoMayChangeSomethingMayLookAtIt) {
  Add(kLiteral, "orders", AclOperation::kDelete);
  EXPECT_TRUE(May(AclOperation::kDescribe, "orders"));
  EXPECT_FALSE(May(AclOperation::kDescribeConfigs, "orders"));
  Add(kLiteral, "orders", AclOperation::kAlterConfigs);
  EXPECT_TRUE(May(AclOperation::kDescribeConfigs, "orders"));
}

TEST_F(AccessRulesTest, ARuleMayHoldForSomeHostsOnly) {
  Add(kLiteral, "a", AclOperation::kRead, AclPermission::kAllow, "User:alice", "10.0.0.7");
  Add(kLiteral, "b", AclOperation::kRead, AclPermission::kAllow, "User:alice", "10.0.0.0/29");
  Add(kLiteral, "c", AclOperation::kRead, AclPermission::kAllow, "User:alice", "2001:db8::/32");
  EXPECT_TRUE(May(AclOperation::kRead, "a"));
  EXPECT_FALSE(May(AclOperation::kRead, "a", "User:alice", "10.0.0.8"));
  EXPECT_TRUE(May(AclOperation::kRead, "b"));
  EXPECT_FALSE(May(AclOperation::kRead, "b", "User:alice", "10.0.0.8"));
  EXPECT_FALSE(May(AclOperation::kRead, "c"));
  EXPECT_TRUE(May(AclOperation::kRead, "c", "User:alice", "2001:db8:1::2"));
}

// Kafka's clients and those of the HTTP port.
TEST_F(AccessRulesTest, AnAddressMayBeWrittenInTwoWaysByWhoAsks) {
  Add(kLiteral, "*", AclOperation::kAll);
  Add(kLiteral, "a", AclOperation::kRead, AclPermission::kDeny, "User:alice", "0:0:0:0:0:0:0:1");
  for (const char* host : {"0:0:0:0:0:0:0:1", "::1"}) {
    EXPECT_FALSE(May(AclOperation::kRead, "a", "User:alice", host)) << host;
  }
  EXPECT_TRUE(May(AclOperation::kRead, "a", "User:alice", "::2"));
}

TEST_F(AccessRulesTest, OnlyResourcesWithoutAnyRuleAreOpenToAllIfSoConfigured) {
  config_.allow_without_acl = true;
  EXPECT_TRUE(May(AclOperation::kWrite, "orders"));
  Add(kLiteral, "orders", AclOperation::kRead, AclPermission::kAllow, "User:bob");
  EXPECT_FALSE(May(AclOperation::kWrite, "orders"));
  EXPECT_TRUE(May(AclOperation::kWrite, "payments"));
}

TEST_F(AccessRulesTest, RulesForEverybodyHoldBesideTheOwn) {
  Add(kLiteral, "orders", AclOperation::kRead);
  const Uuid denial =
      Add(kLiteral, "orders", AclOperation::kRead, AclPermission::kDeny, "User:*", "10.0.0.7");
  EXPECT_FALSE(May(AclOperation::kRead, "orders"));
  EXPECT_TRUE(May(AclOperation::kRead, "orders", "User:alice", "10.0.0.8"));
  EXPECT_TRUE(acls_.Remove(denial));
  Add(kPrefixed, "pay", AclOperation::kWrite, AclPermission::kAllow, "User:*");
  EXPECT_TRUE(May(AclOperation::kWrite, "payments"));
  EXPECT_TRUE(May(AclOperation::kWrite, "payments", "User:bob"));
  EXPECT_FALSE(May(AclOperation::kRead, "orders", "User:bob"));
  EXPECT_EQ(acls_.size(), 2U);
}

TEST_F(AccessRulesTest, InternalDeadLettersHaveThePermissionsOfTheirSource) {
  config_.allow_without_acl = true;
  Add(kLiteral, "orders", AclOperation::kRead);
  Add(kPrefixed, "__", AclOperation::kAll, AclPermission::kAllow, "User:bob");
  acls_.Add(Uuid::Random(), {AclResourceType::kCluster, kLiteral, std::string(kClusterResource)},
            {"User:broker", "*", AclOperation::kClusterAction, AclPermission::kAllow});
  EXPECT_TRUE(May(AclOperation::kRead, "__dead_letters.orders"));
  EXPECT_FALSE(May(AclOperation::kWrite, "__dead_letters.orders"));
  EXPECT_FALSE(May(AclOperation::kDescribe, "__dead_letters.orders", "User:bob"));
  EXPECT_FALSE(May(AclOperation::kRead, "__dead_letters-shortened", "User:bob"));
  EXPECT_TRUE(May(AclOperation::kWrite, "__dead_letters.orders", "User:broker"));
  EXPECT_FALSE(May(AclOperation::kRead, "__dead_letters.orders", "User:broker"));
  Add(kPrefixed, "__dead", AclOperation::kRead, AclPermission::kDeny);
  EXPECT_FALSE(May(AclOperation::kRead, "__dead_letters.orders"));
}

TEST_F(AccessRulesTest, SomeResourceIsEnoughForAny) {
  EXPECT_FALSE(MayWithAny(AclOperation::kWrite));
  Add(kLiteral, "orders", AclOperation::kWrite);
  EXPECT_TRUE(MayWithAny(AclOperation::kWrite));
  Add(kPrefixed, "ord", AclOperation::kWrite, AclPermission::kDeny);
  EXPECT_FALSE(MayWithAny(AclOperation::kWrite));
  Add(kPrefixed, "pay", AclOperation::kWrite);
  EXPECT_TRUE(MayWithAny(AclOperation::kWrite));
  Add(kLiteral, "*", AclOperation::kWrite, AclPermission::kDeny);
  EXPECT_FALSE(MayWithAny(AclOperation::kWrite));
}

}  // namespace
}  // namespace gneiss::server
