// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/broker_protections.h"

#include <gtest/gtest.h>

#include "server/cluster/controller/replication/node_registration.h"
#include "server/config/broker_config_parser.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

class BrokerProtectionsTest : public ::testing::Test {
 protected:
  static BrokerConfig Parse(ConfigMap own, ConfigMap usual) {
    own.merge(usual);
    own.insert({{"controller.listener.names", "CONTROLLER"},
                {"controller.quorum.voters", "9@127.0.0.1:9093"}});
    return ParseBrokerConfig(own).value().config;
  }
  void SetController(const ConfigMap& settings) {
    controller_ = Parse(settings, {{"node.id", "9"},
                                   {"process.roles", "controller"},
                                   {"listeners", "CONTROLLER://127.0.0.1:9093"}});
  }
  // It is unfenced if the controller admits it.
  ErrorCode Register(int id, const ConfigMap& settings) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    for (const Feature& feature : ProtectionFeatures(
             Parse(settings, {{"node.id", std::to_string(id)}, {"process.roles", "broker"}})))
      request.features.push_back({std::string(feature.name), feature.min, feature.max});
    const ErrorCode code = CheckProtections(*image_, controller_, request);
    if (code != ErrorCode::kNone) return code;
    auto record = NodeRegistrationRecord<protocol::RegisterBrokerRecord>(request);
    record.broker_id = id;
    record.fenced = false;
    MetadataFold fold(*image_);
    EXPECT_TRUE(fold.Apply(image_->offset() + 1, record));
    image_ = fold.Publish();
    return code;
  }

  const ConfigMap denies_{{"authorizer.class.name", "StandardAuthorizer"}};
  const ConfigMap allows_{{"authorizer.class.name", "StandardAuthorizer"},
                          {"allow.everyone.if.no.acl.found", "true"}};
  BrokerConfig controller_;
  MetadataImagePtr image_ = std::make_shared<const MetadataImage>();
};

TEST_F(BrokerProtectionsTest, BrokersOfANewClusterAgreeWhicheverComesFirst) {
  EXPECT_EQ(Register(1, denies_), ErrorCode::kNone);
  EXPECT_EQ(Register(2, {}), ErrorCode::kSecurityDisabled);
  image_ = std::make_shared<const MetadataImage>();
  EXPECT_EQ(Register(2, {}), ErrorCode::kNone);
  EXPECT_EQ(Register(1, denies_), ErrorCode::kSecurityDisabled);
}

TEST_F(BrokerProtectionsTest, ARollingRestartAddsTheAuthorizerBeforeTheFirstAcl) {
  for (const int id : {1, 2}) EXPECT_EQ(Register(id, {}), ErrorCode::kNone);
  SetController(allows_);
  EXPECT_EQ(Register(1, allows_), ErrorCode::kNone);
  EXPECT_EQ(Register(2, {}), ErrorCode::kNone);
  EXPECT_EQ(FindBrokerThatSkipsAcls(*image_), BrokerId(2));
  EXPECT_EQ(Register(2, allows_), ErrorCode::kNone);
  EXPECT_EQ(FindBrokerThatSkipsAcls(*image_), std::nullopt);
}

TEST_F(BrokerProtectionsTest, AnOpenControllerRefusesABrokerWithALogin) {
  ConfigMap secured{{"listeners", "SASL_SSL://:9092"}, {"inter.broker.listener.name", "SASL_SSL"}};
  SetController({});
  EXPECT_EQ(Register(1, secured), ErrorCode::kNone);
  SetController({{"listeners", "CONTROLLER://:9093"}});
  EXPECT_EQ(Register(1, secured), ErrorCode::kPolicyViolation);
  EXPECT_EQ(Register(2, {}), ErrorCode::kNone);
  secured["gneiss.open.listeners"] = "controller";
  EXPECT_EQ(Register(1, secured), ErrorCode::kNone);
}

}  // namespace
}  // namespace gneiss::server
