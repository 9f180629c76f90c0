// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/peer_settings.h"

#include <gtest/gtest.h>

#include "server/config/effective_config.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

class PeerSettingsTest : public ::testing::Test {
 protected:
  PeerSettingsTest() { EXPECT_TRUE(ExpectPeerSettings(log_)); }

  // Returns what it has adopted for `name`.
  std::string Start(const char* name = "log.retention.ms") {
    BrokerConfig config;
    config.node_id = BrokerId(11);
    config.static_values = given_;
    const auto describe = [this](const MetadataImage&, BrokerId id) -> Result<ConfigMap> {
      if (!peers_.contains(id.value())) return Fail(Errc::kStorage, "it is down");
      return peers_.at(id.value());
    };
    EXPECT_TRUE(AdoptPeerSettings(config, *metadata_.image(), log_, describe));
    return std::string(config.adopted->Find(name).value_or("nothing"));
  }
  void AddKafka(std::int32_t id, ConfigMap settings) {
    metadata_.RegisterWithNewDisk(id);
    peers_[id] = std::move(settings);
  }

  testing::FakeMetadata metadata_;
  testing::MemoryMetadataLog log_;
  std::map<std::int32_t, ConfigMap> peers_;
  ConfigMap given_;
};

TEST_F(PeerSettingsTest, WithoutKafkaBrokersTheDefaultsHold) { EXPECT_EQ(Start(), "nothing"); }

TEST_F(PeerSettingsTest, TheLongestRetentionOutlastsTheKafkaBrokers) {
  AddKafka(1, {{"log.retention.hours", "1000"}});
  AddKafka(2, {{"log.retention.hours", "168"}, {"log.retention.minutes", "100000"}});
  EXPECT_EQ(Start(), "6000000000");
  peers_.clear();
  EXPECT_EQ(Start(), "6000000000");
}

TEST_F(PeerSettingsTest, OnlyWhatProtectsMoreIsAdopted) {
  AddKafka(1, {{"log.retention.hours", "1"},
               {"log.cleanup.policy", "compact"},
               {"offsets.retention.minutes", "many"}});
  EXPECT_EQ(Start(), "nothing");
  EXPECT_EQ(Start("offsets.retention.minutes"), "nothing");
  EXPECT_EQ(Start("log.cleanup.policy"), "compact");
}

TEST_F(PeerSettingsTest, ASettingOfTheOperatorHoldsInAnyUnit) {
  AddKafka(1, {{"log.retention.ms", "-1"}});
  EXPECT_EQ(Start(), "-1");
  given_ = {{"log.retention.hours", "168"}};
  EXPECT_EQ(Start(), "nothing");
}

TEST_F(PeerSettingsTest, AKafkaBrokerThatComesLaterAndDoesNotRespondChangesNothing) {
  Start();
  metadata_.RegisterWithNewDisk(1);
  EXPECT_EQ(Start(), "nothing");
}

TEST_F(PeerSettingsTest, NothingExpiresUntilAKafkaBrokerHasResponded) {
  metadata_.RegisterWithNewDisk(1);
  EXPECT_EQ(Start(), "-1");
  EXPECT_EQ(Start(), "-1");
  peers_[1] = {{"log.retention.hours", "168"}};
  EXPECT_EQ(Start(), "nothing");
}

}  // namespace
}  // namespace gneiss::server
