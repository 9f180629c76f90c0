// SPDX-License-Identifier: Apache-2.0
#include "server/config/quorum_config.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// A member's settings, with some of them changed; "" takes one away.
Result<BrokerConfig> Read(const ConfigMap& changes) {
  ConfigMap values{{"process.roles", "broker"},
                   {"node.id", "7"},
                   {"controller.quorum.bootstrap.servers", "c1:9093,c2:9094"}};
  for (const auto& [name, value] : changes) {
    values[name] = value;
    if (value.empty()) values.erase(name);
  }
  BrokerConfig config;
  config.node_id = BrokerId(7);
  GNEISS_RETURN_IF_ERROR(ReadQuorum(Properties(values), config));
  return config;
}

std::string RefusalOfQuorum(const ConfigMap& changes) {
  const Result<BrokerConfig> read = Read(changes);
  return read ? "accepted" : read.error().detail;
}

TEST(QuorumConfigTest, ABrokerAloneIsItsOwnController) {
  EXPECT_FALSE(Read({{"process.roles", "broker,controller"},
                     {"controller.quorum.bootstrap.servers", "c1:9093"}})
                   .value()
                   .quorum);
  EXPECT_FALSE(
      Read({{"process.roles", ""}, {"controller.quorum.bootstrap.servers", ""}}).value().quorum);
}

TEST(QuorumConfigTest, AMemberKnowsItsControllers) {
  const BrokerConfig config = *Read({{"controller.listener.names", "ctl"},
                                     {"listener.security.protocol.map", "CTL:SSL,X:PLAINTEXT"},
                                     {"broker.heartbeat.interval.ms", "500"},
                                     {"initial.broker.registration.timeout.ms", "1234"}});
  ASSERT_TRUE(config.quorum);
  EXPECT_THAT(config.quorum->servers, ElementsAre(HostPort{"c1", 9093}, HostPort{"c2", 9094}));
  EXPECT_EQ(config.quorum->listener_name, "CTL");
  EXPECT_EQ(config.quorum->protocol, SecurityProtocol::kSsl);
  EXPECT_EQ(config.quorum->heartbeat_interval.count(), 500);
  EXPECT_EQ(config.quorum->session_timeout.count(), 9000);
  EXPECT_EQ(config.quorum->registration_timeout.count(), 1234);
  EXPECT_EQ(config.inter_broker_listener, "PLAINTEXT");
}

TEST(QuorumConfigTest, VotersAreFoundWithoutServers) {
  const BrokerConfig config = *Read({{"controller.quorum.bootstrap.servers", ""},
                                     {"controller.quorum.voters", "3000@[::1]:9093,3001@c2:9093"}});
  EXPECT_THAT(config.quorum->servers, ElementsAre(HostPort{"::1", 9093}, HostPort{"c2", 9093}));
}

TEST(QuorumConfigTest, WhatCannotWorkIsRefusedWithAReason) {
  EXPECT_THAT(RefusalOfQuorum({{"controller.quorum.bootstrap.servers", ""}}),
              HasSubstr("to find its controllers"));
  EXPECT_THAT(RefusalOfQuorum({{"controller.quorum.bootstrap.servers", "c1"}}),
              HasSubstr("HOST:PORT"));
  EXPECT_THAT(RefusalOfQuorum({{"controller.quorum.bootstrap.servers", "c1:0"}}),
              HasSubstr("HOST:PORT"));
  EXPECT_THAT(RefusalOfQuorum({{"controller.quorum.voters", "c1:9093"}}),
              HasSubstr("ID@HOST:PORT"));
  EXPECT_THAT(RefusalOfQuorum({{"controller.quorum.voters", "7@c1:9093"}}),
              HasSubstr("another node.id"));
  EXPECT_THAT(RefusalOfQuorum({{"node.id", ""}}), HasSubstr("needs a unique id"));
  EXPECT_THAT(RefusalOfQuorum({{"inter.broker.listener.name", "INTERNAL"}}),
              HasSubstr("no such listener"));
  EXPECT_THAT(RefusalOfQuorum({{"broker.heartbeat.interval.ms", "5000"}}),
              HasSubstr("at most half"));
  EXPECT_THAT(RefusalOfQuorum({{"controller.listener.names", "CTL"},
                               {"listener.security.protocol.map", "X:PLAINTEXT"}}),
              HasSubstr("has no protocol for it"));
}

}  // namespace
}  // namespace gneiss::server
