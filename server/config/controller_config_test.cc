// SPDX-License-Identifier: Apache-2.0
#include "server/config/controller_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/config/broker_config_parser.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

class ControllerConfigTest : public ::testing::Test {
 protected:
  static constexpr const char* kVoters = "controller.quorum.voters";
  static constexpr const char* kServers = "controller.quorum.bootstrap.servers";

  // The common file of three combined nodes, with changes; "" removes a setting.
  static Result<ParsedBrokerConfig> Parse(ConfigMap settings) {
    settings.merge(ConfigMap{{"process.roles", "broker,controller"},
                             {"node.id", "2"},
                             {kVoters, "1@a:9093,2@b:19093,3@c:9093"},
                             {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                             {"controller.listener.names", "CONTROLLER"}});
    std::erase_if(settings, [](const auto& setting) { return setting.second.empty(); });
    return ParseBrokerConfig(settings);
  }
  static ControllerConfig Dynamic(const std::string& initial) {
    return Parse({{kVoters, ""}, {kServers, "a:9093,b:9093"}, {kInitialControllersKey, initial}})
        .value()
        .config.controller.value();
  }
};

TEST_F(ControllerConfigTest, InitialControllersMayHaveDirectoryIds) {
  const std::string id = "JEXY6aqzQY-32P5TStzaFg";
  EXPECT_EQ(Dynamic("1@a:9093:" + id + ",2@b:9093").initial_directory_ids,
            (std::map<BrokerId, Uuid>{{BrokerId(1), Uuid::Parse(id).value()}}));
}

TEST_F(ControllerConfigTest, TheCommonFileIsACombinedNode) {
  const auto [config, warnings] = Parse({{"auto.leader.rebalance.enable", "false"},
                                         {kBootstrapFeaturesKey, "metadata.version=25"}})
                                      .value();
  EXPECT_TRUE(warnings.empty());
  ASSERT_TRUE(config.controller && config.quorum && config.has_broker_role);
  EXPECT_EQ(config.listeners.size(), 1u);
  EXPECT_EQ(config.quorum->servers.size(), 3u);
  EXPECT_EQ(config.controller->listeners.at(0).port, 9093);
  EXPECT_EQ(config.controller->advertised_listeners.at(0).host, "b");
  EXPECT_EQ(config.controller->advertised_listeners.at(0).port, 19093);
  EXPECT_FALSE(config.controller->auto_leader_rebalance);
  EXPECT_EQ(config.controller->bootstrap_features.at("metadata.version"), 25);
}

TEST_F(ControllerConfigTest, ACombinedNodeThatIsTheOnlyVoterIsStandalone) {
  EXPECT_FALSE(
      Parse({{kVoters, "2@b:9093"}, {kInitialControllersKey, "none"}}).value().config.quorum);
  EXPECT_FALSE(Parse({{kVoters, ""}, {kServers, "b:9093"}}).value().config.quorum);
  EXPECT_FALSE(
      Parse({{kVoters, ""}, {kInitialControllersKey, "2@b:9093:x"}}).value().config.quorum);
}

// Compose files give controllers the settings of their brokers.
TEST_F(ControllerConfigTest, AControllerOnlyNodeIgnoresTheListenersOfBrokers) {
  const BrokerConfig config = Parse({{"process.roles", "controller"},
                                     {kVoters, "2@b:9093"},
                                     {"listeners", "CONTROLLER://:9093"},
                                     {"inter.broker.listener.name", "PLAINTEXT"}})
                                  .value()
                                  .config;
  EXPECT_TRUE(config.controller);
  EXPECT_FALSE(config.has_broker_role);
  EXPECT_TRUE(config.listeners.empty());
}

TEST_F(ControllerConfigTest, WithoutStaticVotersTheInitialControllersDecide) {
  EXPECT_EQ(Dynamic("").initial_voters, InitialVoters::kBootstrapServers);
  EXPECT_EQ(Dynamic("none").initial_voters, InitialVoters::kNone);
  EXPECT_EQ(Dynamic("1@a:9093").initial_voters, InitialVoters::kNone);
  EXPECT_EQ(Dynamic("standalone").voters.size(), 1u);
  EXPECT_EQ(
      Dynamic("1@[::1]:9093:MvDxzVmcRsaTz33bUuRU6A,2@b:9094").voters,
      (std::map<BrokerId, HostPort>{{BrokerId(1), {"::1", 9093}}, {BrokerId(2), {"b", 9094}}}));
}

TEST_F(ControllerConfigTest, WrongConfigurationsAreRefusedWithTheReason) {
  const std::pair<const char*, ConfigMap> cases[] = {
      {"lacks this controller", {{"node.id", "4"}}},
      {"needs a unique id", {{"node.id", ""}}},
      {"an id of its own", {{kVoters, "2@a:1,2@b:1"}}},
      {"an address of its own", {{kVoters, "1@a:1,2@a:1"}}},
      {"ID@HOST:PORT", {{kVoters, "-1@a:1,2@b:1"}}},
      {"ID@HOST:PORT", {{kVoters, ""}, {kInitialControllersKey, "a,b"}}},
      {"a listener of its own", {{"controller.listener.names", ""}}},
      {"lacks the controller listener", {{"listeners", "PLAINTEXT://:9092"}}},
      {"has this port", {{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9092"}}},
      {"has no protocol", {{"listeners", "SSL://:9092,CONTROLLER://:9093"}}},
      {"must be in controller.listener.names", {{"process.roles", "controller"}}},
      {"process.roles=controller needs it",
       {{"process.roles", "controller"}, {"listeners", "CONTROLLER://:1"}, {kVoters, ""}}},
      {"above 0", {{"unclean.leader.election.interval.ms", "soon"}}},
      {"NAME=LEVEL", {{kBootstrapFeaturesKey, "25"}}},
      {"User:ANONYMOUS",
       {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
        {"super.users", "User:admin"}}},
  };
  for (const auto& [reason, changes] : cases) {
    const Result<ParsedBrokerConfig> parsed = Parse(changes);
    EXPECT_THAT(parsed ? "accepted" : parsed.error().detail, HasSubstr(reason));
  }
}

}  // namespace

}  // namespace gneiss::server
