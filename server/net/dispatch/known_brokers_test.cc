// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/known_brokers.h"

#include <gtest/gtest.h>

#include "protocol/messages/produce.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

class KnownBrokersTest : public ::testing::Test {
 protected:
  KnownBrokersTest() {
    config_.node_id = BrokerId(1);
    config_.quorum.emplace();
    connection_.listener = "PLAINTEXT";
    connection_.advertised = {"here", 9092};
    for (const int id : {1, 2, 3}) metadata_.AddBroker(id, static_cast<std::uint16_t>(9000 + id));
    protocol::FenceBrokerRecord fence;
    fence.id = 3;
    fence.epoch = metadata_.image()->brokers().at(BrokerId(3)).epoch;
    metadata_.Apply({fence});
  }
  KnownBrokers Make() const { return KnownBrokers(config_, connection_, *metadata_.image()); }

  BrokerConfig config_;
  ConnectionInfo connection_;
  testing::FakeMetadata metadata_;
};

TEST_F(KnownBrokersTest, AreThoseOfTheListenerByWhichTheClientCame) {
  const KnownBrokers brokers = Make();
  ASSERT_EQ(brokers.all().size(), 3U);
  EXPECT_EQ(brokers.Find(BrokerId(2))->endpoint.port, 9002);
  EXPECT_TRUE(brokers.IsLive(BrokerId(2)));
  EXPECT_FALSE(brokers.IsLive(BrokerId(3)));
  EXPECT_EQ(brokers.Find(BrokerId(4)), nullptr);
  connection_.listener = "OTHER";
  EXPECT_TRUE(Make().all().empty());
  EXPECT_EQ(Make().ForController(), BrokerId(-1));
}

TEST_F(KnownBrokersTest, ABrokerThatRunsAloneIsFoundWhereItWasFound) {
  config_.quorum.reset();
  const KnownBrokers brokers = Make();
  ASSERT_EQ(brokers.all().size(), 1U);
  EXPECT_EQ(brokers.all().front().endpoint.host, "here");
  EXPECT_EQ(brokers.ForController(), BrokerId(1));
}

TEST_F(KnownBrokersTest, TheOneThatAnswersTakesRequestsForTheControllerUnlessItIsFenced) {
  for (const int self : {1, 2}) {
    config_.node_id = BrokerId(self);
    EXPECT_EQ(Make().ForController(), BrokerId(self));
  }
  config_.node_id = BrokerId(3);
  EXPECT_EQ(Make().ForController(), BrokerId(1));
}

TEST_F(KnownBrokersTest, TheOneThatAnswersIsNamedAlsoWhileItIsFenced) {
  EXPECT_FALSE(Make().IsNamed(*Make().Find(BrokerId(3))));
  config_.node_id = BrokerId(3);
  EXPECT_TRUE(Make().IsNamed(*Make().Find(BrokerId(3))));
}

TEST_F(KnownBrokersTest, ALeaderIsNamedOnceAndOnlyWhileItLives) {
  std::vector<protocol::ProduceResponse::NodeEndpoint> nodes;
  for (const int leader : {2, 3, 2, -1}) AddNodeEndpoint(Make(), leader, nodes);
  ASSERT_EQ(nodes.size(), 1U);
  EXPECT_EQ(nodes.front().port, 9002);
}

}  // namespace
}  // namespace gneiss::server
